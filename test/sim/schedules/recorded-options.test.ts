/**
 * Mesh options change while some of the old peers still run, and the voters have state files (rule
 * 7.8). `runSim` gives all nodes one list of voters, so these tests put their hosts into a world.
 */

import { describe, expect, test } from 'vitest';
import type { Lock, Peer, PeerOptions } from '../../../src/peer/index.ts';
import { type Host, urlOf } from '../../../src/sim/world/host.ts';
import { World } from '../../../src/sim/world/world.ts';

/** Mesh options. Each letter of `voters` is an id. */
type Options = Omit<PeerOptions, 'voters'> & { readonly voters: string };

/** What happens to the lock that `holder` has before the change. */
interface Change {
  readonly before: Options;
  readonly after: Options;
  readonly holder: string;
  /** Whether a partition hides the peers that keep the old options. */
  readonly isHidden?: boolean;
  readonly hasDisks?: boolean;
}

const members = { voters: 'abc', members: true };
const five = { voters: 'abcde' };
const three = { voters: 'abc' };

const covered: Readonly<Record<string, Change>> = {
  'five voters become three': { before: five, after: three, holder: 'd' },
  'members is turned off': { before: members, after: three, holder: 'm' },
  'members is turned off, and the lease is shorter': {
    before: members,
    after: { ...three, lease: 500 },
    holder: 'm',
  },
  'three voters become one, and the other two stop': {
    before: members,
    after: { voters: 'a' },
    holder: 'm',
  },
  'a single voter loses its members': {
    before: { voters: 'a', members: true },
    after: { voters: 'a' },
    holder: 'm',
  },
  'new voters with empty disks are a quorum': {
    before: { voters: 'a', members: true },
    after: three,
    holder: 'm',
  },
};

/** The removed voters are enough to keep a lock (rule 6.6), for as long as they run. */
const kept: Readonly<Record<string, Change>> = {
  'five voters with a quorum of four become three': {
    before: { ...five, quorum: 4 },
    after: three,
    holder: 'd',
  },
  'a unanimous mesh loses a voter': {
    before: { voters: 'abcd', quorum: 'unanimous' },
    after: three,
    holder: 'd',
  },
  'four voters become two': { before: { voters: 'abcd' }, after: { voters: 'ab' }, holder: 'd' },
  'three voters become one': { before: three, after: { voters: 'a' }, holder: 'c' },
  'a group of three loses two voters': {
    before: { ...five, replicas: 3 },
    after: three,
    holder: 'd',
  },
};

describe.each(Object.entries(covered))('%s', (_, change) => {
  test('a hidden holder loses its lock before the next grant', async () => {
    expect(await outcomeOf({ ...change, isHidden: true })).toBe('handed over');
  });

  test('a holder that reaches the new voters is the only holder', async () => {
    expect(await outcomeOf(change)).not.toBe('two holders');
  });

  test('not covered: the same without state files', async () => {
    expect(await outcomeOf({ ...change, isHidden: true, hasDisks: false })).toBe('two holders');
  });
});

describe.each(Object.entries(kept))('%s', (_, change) => {
  test('the removed voters dial the waiting voters, which then give way', async () => {
    expect(await outcomeOf(change)).toBe('not granted');
  });

  test('not covered: the removed voters are hidden', async () => {
    expect(await outcomeOf({ ...change, isHidden: true })).toBe('two holders');
  });
});

test.each<[string, Change]>([
  [
    'the new voters are a quorum, and the lease is shorter',
    {
      before: { voters: 'a', members: true },
      after: { ...three, lease: 500 },
      holder: 'm',
      isHidden: true,
    },
  ],
  [
    'the wait ends before the removed voter dials again',
    {
      before: { voters: 'ab', lease: 100 },
      after: { voters: 'a', lease: 100 },
      holder: 'b',
    },
  ],
])('not covered: %s', async (_, change) => {
  expect(await outcomeOf(change)).toBe('two holders');
});

async function outcomeOf(change: Change): Promise<string> {
  const { before, after, holder, isHidden = false, hasDisks = true } = change;
  const world = new World({ seed: 1, latency: { kind: 'constant', us: 1_000 } });
  const start = (id: string, options: Options): Promise<Peer> => {
    const peer = peerOptionsOf(id, options);
    const clock = { offsetMs: 0, driftPpm: 0 };
    const host = world.hosts.get(id) ?? world.add({ name: id, clock, hasDisk: hasDisks, peer });
    host.options = peer;
    return host.start();
  };
  return await play(world, async () => {
    const old = await Promise.all(
      [...new Set(before.voters + holder)].map((id) => start(id, before)),
    );
    await Promise.all(old.map((peer) => peer.ready()));
    const names = [...'stuvwxyz'];
    const holding = world.hosts.get(holder)?.peer;
    const locks = await Promise.all(names.map((name) => holding?.acquire(name)));
    // Removed voters run on if the holder is one of them.
    const stays = ({ id }: Host): boolean => {
      return id === holder || (before.voters.includes(holder) && !after.voters.includes(id));
    };
    const hosts = [...world.hosts.values()];
    await Promise.all(hosts.filter((host) => !stays(host)).map((host) => host.stop()));
    await sleep(world, 3_000);
    for (const { id } of isHidden ? hosts.filter(stays) : []) {
      for (const voter of after.voters) world.network.link(id, voter).refuse();
    }
    const next = await Promise.all([...after.voters].map((id) => start(id, after)));
    const take = async (name: string, earlier: Lock | undefined): Promise<string> => {
      const lock = await next[0]?.acquire(name, { timeout: 60_000 }).catch(() => null);
      if (lock === null) return 'not granted';
      return earlier?.held ? 'two holders' : 'handed over';
    };
    const outcomes = await Promise.all(names.map((name, at) => take(name, locks[at])));
    return outcomes.includes('two holders') ? 'two holders' : [...new Set(outcomes)].join();
  });
}

function peerOptionsOf(id: string, { voters, ...options }: Options): PeerOptions {
  return {
    ...{ id, insecure: true, ...options },
    listen: voters.includes(id) ? { port: 7400 } : undefined,
    voters: Object.fromEntries([...voters].map((voter) => [voter, urlOf(voter)])),
  };
}

function sleep({ kernel }: World, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const run = (): void => {
      kernel.noteMicrotasks();
      resolve();
    };
    kernel.after(ms * 1_000, { kind: 'sleep', actor: null, detail: '', run });
  });
}

/** Lets a world live until `scenario` has ended. */
async function play<Result>({ kernel }: World, scenario: () => Promise<Result>): Promise<Result> {
  let isOver = false;
  kernel.noteMicrotasks();
  const played = scenario().finally(() => {
    isOver = true;
  });
  played.catch(() => {});
  expect(await kernel.run(() => isOver, 600_000_000)).toBe(null);
  return await played;
}
