/**
 * The voters stop, and restart with different options while some of the old peers are still
 * running. Their state files contain the old configuration (rules 16.7, 16.9).
 */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/index.ts';
import type { SimChangedOptions, SimPeerOptions } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

/** Each letter of `voters` is an ID. */
type Options<Rest> = Omit<Rest, 'voters'> & { readonly voters: string };

/** A configuration change. `holder`, which may be a member, acquires locks before the change. */
interface Change {
  readonly before: Options<SimPeerOptions>;
  readonly after: Options<SimChangedOptions>;
  readonly holder: string;
  /** Whether a partition hides the peers that keep the old options. */
  readonly isHidden?: boolean;
  readonly hasDisks?: boolean;
}

const five = { voters: 'abcde' };
const three = { voters: 'abc' };
const one = { voters: 'a' };

/** The holder cannot keep its locks without the voters that restart. */
const lost: Readonly<Record<string, Change>> = {
  'five voters become three': { before: five, after: three, holder: 'd' },
  'members is turned off': { before: three, after: three, holder: 'm' },
  'members is turned off, and the lease is shorter': {
    before: three,
    after: { ...three, lease: 200 },
    holder: 'm',
  },
  'three voters become one, and the other two stop': { before: three, after: one, holder: 'm' },
  'a single voter loses its members': { before: one, after: one, holder: 'm' },
  'new voters with empty disks are a quorum': { before: one, after: three, holder: 'm' },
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
  'three voters become one': { before: three, after: one, holder: 'c' },
};

describe.each(Object.entries(lost))('%s', (_, change) => {
  test('a hidden holder loses its lock before the next grant', async () => {
    expect(await outcomeOf({ ...change, isHidden: true })).toBe('handed over');
  });

  test('a holder that reaches the new voters is the only holder', async () => {
    expect(await outcomeOf(change)).not.toContain('two holders');
  });
});

describe.each(Object.entries(kept))('%s', (_, change) => {
  test('the removed voters keep their locks', async () => {
    expect(await outcomeOf(change)).toBe('not granted');
  });

  test('not covered by assumption A: the removed voters are hidden', async () => {
    expect(await outcomeOf({ ...change, isHidden: true })).toBe('two holders');
  });
});

test('not covered by assumption A: voters without state files bootstrap too early', async () => {
  const change = { before: { voters: 'abcd' }, after: { voters: 'ab' }, holder: 'd' };
  expect(await outcomeOf({ ...change, hasDisks: false })).toBe('two holders');
});

async function outcomeOf(change: Change): Promise<string> {
  const { before, after, holder, isHidden = false, hasDisks: disk = true } = change;
  const { voters, ...peer } = before;
  const nodes = [...new Set(voters + holder + after.voters)].map((id) => {
    return { id, disk, votes: voters.includes(id), spare: !(voters + holder).includes(id) };
  });
  let outcomes: string[] = [];
  // The checks are off, because the outcome reports whether a lock had two holders.
  await runSim({ nodes, checks: false, peer: { lease: 2_000, ...peer } }, async (sim) => {
    const names = [...'xyz'];
    const locks = await Promise.all(names.map((name) => sim.node(holder).peer.acquire(name)));
    // Removed voters keep running if the holder is one of them.
    const staying = sim.nodes.filter(({ id }) => {
      return id === holder || (voters.includes(holder) && !after.voters.includes(id));
    });
    await Promise.all(sim.nodes.filter((it) => !staying.includes(it)).map((it) => it.remove()));
    if (isHidden) sim.partition([staying.map(({ id }) => id)], { breaks: true });
    const usual = { members: false, quorum: 'majority' } as const;
    const next = { peer: { ...usual, ...after, voters: [...after.voters] } };
    const [first] = await Promise.all([...after.voters].map((id) => sim.node(id).restart(next)));
    const take = async (name: string, earlier: Lock | undefined): Promise<string> => {
      const lock = await first?.acquire(name, { timeout: 10_000 }).catch(() => null);
      if (lock === null) return 'not granted';
      return earlier?.held ? 'two holders' : 'handed over';
    };
    outcomes = await Promise.all(names.map((name, at) => take(name, locks[at])));
  });
  return [...new Set(outcomes)].join();
}
