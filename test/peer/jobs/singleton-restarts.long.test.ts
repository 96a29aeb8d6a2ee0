/** What singleton calls do when the mesh is replaced (rules 15.35 and 15.36). */

import { describe, expect, test } from 'vitest';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { Fire, SingletonOptions } from '../../../src/peer/api/singleton.ts';
import { codeOf } from '../../../src/peer/api/thrown-values.ts';
import type { Directory } from '../../../src/peer/runtime/runtime.ts';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { runFilesOf } from '../../search/campaign/saved-run-check.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { byId } from './job-world.ts';

const due = Date.UTC(2026, 1, 1, 3);
const minute = 60_000;
const day = 24 * 60 * minute;

/** Runs `action` in the node's current process. Unlike `node.run`, a restart does not repeat it. */
function withPeer(node: SimNode, action: (peer: Peer) => Promise<unknown>): Promise<unknown> {
  const actions = [action];
  return new Promise((resolve, reject) => {
    void node.run(({ peer }) => actions.pop()?.(peer).then(resolve, reject));
  });
}

class Service {
  readonly sim: Sim;
  readonly warnings: PeerWarning[] = [];
  options: Partial<SingletonOptions> = {};
  /** Wraps each append to a file of occurrences. */
  onAppend = (append: () => Promise<void>): Promise<void> => append();
  /** Calls the exit hook of the instance that started last. */
  exit = (): void => {};

  constructor(sim: Sim) {
    this.sim = sim;
    const files = runFilesOf(sim);
    if (files === undefined) return;
    const directoryOf = files.directoryOf.bind(files);
    files.directoryOf = (actor): Directory => {
      const directory = directoryOf(actor);
      const atExit = (hook: (exit: { isIdle: boolean }) => void) => {
        this.exit = () => hook({ isIdle: true });
        return () => {};
      };
      Object.assign(actor, { atExit });
      const append: Directory['append'] = (name, text) =>
        name.startsWith('occurrences/')
          ? this.onAppend(() => directory.append(name, text))
          : directory.append(name, text);
      return { ...directory, append };
    };
  }

  get files(): Map<string, string> {
    return runFilesOf(this.sim)?.contents.get('occurrences') ?? new Map();
  }

  get voter(): SimNode {
    return this.sim.deployment.voters[0] ?? this.sim.node('a');
  }

  get member(): SimNode {
    return this.sim.node(this.voter.id === 'a' ? 'b' : 'a');
  }

  /** @returns `ran`, `skipped` or the code of the error */
  async call(fire?: Fire, node: SimNode = this.voter, name = 'invoices'): Promise<unknown> {
    const options = { ...(fire === undefined ? { per: 1_000 } : byId), ...this.options };
    const calling = withPeer(node, (peer) => peer.singleton(name, () => 'ran', options)(fire));
    return (await calling.catch((error) => codeOf(error) ?? error)) ?? 'skipped';
  }

  /** Stops or crashes all instances, and starts them again. */
  async restart(how: 'stop' | 'crash' = 'stop', downMs = 0): Promise<void> {
    await Promise.all(this.sim.nodes.map((node) => node.isUp && node[how]()));
    await this.sim.sleep(downMs);
    await Promise.all(this.sim.nodes.map((node) => node.restart()));
    for (const node of this.sim.nodes) {
      await withPeer(node, (peer) => {
        peer.on('warning', (warning) => this.warnings.push(warning));
        return peer.ready();
      });
    }
  }
}

async function simulate(
  source: 'folder' | 'dns',
  nodes: number,
  run: (service: Service) => Promise<void>,
): Promise<void> {
  const discovery = source === 'folder' ? { source } : {};
  const options = { nodes, discovery, startTime: due, seeds: [1], shrink: false };
  await runSim({ ...options, timeout: 50 * day }, async (sim) => {
    const service = new Service(sim);
    // Only new processes get the wrapped directory.
    await (source === 'folder' ? service.restart() : sim.sleep(3 * minute));
    await run(service);
  });
}

describe('saved occurrences', () => {
  test('a singleton remembers a due time and an ID across a restart', () =>
    simulate('folder', 1, async (it) => {
      it.options = { remember: minute };
      for (const how of ['stop', 'crash'] as const) {
        const fires = [how === 'stop' ? due : due - day, `message of ${how}`];
        for (const fire of fires) expect(await it.call(fire)).toBe('ran');
        await it.restart(how);
        for (const fire of fires) expect(await it.call(fire)).toBe('skipped');
      }
      expect(await it.call(due + 1_000)).toBe('ran');
      expect(await it.call(due, it.voter, 'refunds')).toBe('ran');
      expect([...it.files.values()].join()).not.toContain('message');
    }));

  test('a peer reads the saved occurrences again in each new mesh', () =>
    simulate('folder', 4, async (it) => {
      const voters = it.sim.deployment.voters;
      const [member] = it.sim.nodes.filter((node) => !voters.includes(node));
      expect(await it.call(due, member)).toBe('ran');
      expect(await it.call(due + 1_000)).toBe('ran');
      for (const voter of voters) voter.crash();
      await it.sim.sleep(minute);
      expect(await it.call(due + 1_000, member)).toBe('skipped');
    }));

  test('a saved ID expires after remember, and a due time after a day', () =>
    simulate('folder', 1, async (it) => {
      for (const fire of [due, 'message']) await it.call(fire);
      await it.restart('stop', 11_000);
      expect([await it.call(due), await it.call('message')]).toEqual(['skipped', 'ran']);
      await it.restart('stop', day);
      expect(await it.call(due)).toBe('ran');
    }));

  test('the files of expired occurrences are deleted', () =>
    simulate('folder', 1, async (it) => {
      it.options = { remember: Infinity };
      for (let order = 0; order < 200; order++) await it.call(`${order}`, it.voter, `job ${order}`);
      expect(it.files.size).toBe(16);
      await it.restart('stop', 45 * day);
      await it.call('order');
      await it.sim.sleep(1_000);
      expect(it.files.size).toBe(1);
    }));

  test('a call without an argument saves its due time', () =>
    simulate('folder', 1, async (it) => {
      it.options = { per: day };
      expect(await it.call()).toBe('ran');
      await it.restart();
      expect(await it.call()).toBe('skipped');
    }));

  test('runOnce saves nothing', () =>
    simulate('folder', 1, async (it) => {
      await withPeer(it.voter, (peer) => peer.runOnce('token', () => 'secret', { keep: minute }));
      expect(runFilesOf(it.sim)?.contents.size).toBe(0);
    }));

  test('a batch of saved occurrences starts in order', () =>
    simulate('folder', 1, async (it) => {
      const ids = Array.from({ length: 40 }, (_, at) => `${at}`);
      for (const id of ids.slice(0, 20)) await it.call(`earlier ${id}`);
      await it.restart();
      const started: string[] = [];
      await withPeer(it.voter, (peer) => {
        const call = (id: string) => peer.singleton(id, () => started.push(id), byId)(id);
        return Promise.all(ids.map(call));
      });
      expect(started).toEqual(ids);
    }));

  test('a truncated line hides no other saved occurrence', () =>
    simulate('folder', 1, async (it) => {
      await it.call(due);
      for (const [name, text] of it.files) it.files.set(name, `${text}${text.slice(0, -3)}`);
      await it.call(due + 1_000);
      await it.restart();
      expect([await it.call(due), await it.call(due + 1_000)]).toEqual(['skipped', 'skipped']);
    }));

  test('an ID that was saved by a clock far ahead runs again', () =>
    simulate('folder', 1, async (it) => {
      await it.call('nightly');
      for (const [name, text] of it.files)
        it.files.set(name, text.replace(/\d+(?= \d+;)/, `${due + day}`));
      await it.restart();
      expect(await it.call('nightly')).toBe('ran');
    }));
});

describe('occurrences that were saved but have not started', () => {
  test('a closing peer withdraws a saved occurrence that has not started', () =>
    simulate('folder', 1, async (it) => {
      const { peer } = it.voter;
      it.onAppend = (append) => append().then(() => void peer.close({ drain: 0 }));
      expect(await it.call(due)).toBe('ERR_PEER_CLOSED');
      it.onAppend = (append) => append();
      await it.restart();
      expect(await it.call(due)).toBe('ran');
    }));

  test('an exit withdraws a saved occurrence even ahead of its line', () =>
    simulate('folder', 1, async (it) => {
      it.onAppend = async (append) => {
        it.exit();
        await append();
        await new Promise(() => {});
      };
      void it.call(due).catch(() => {});
      await it.sim.sleep(50);
      it.onAppend = (append) => append();
      await it.restart('crash');
      expect(await it.call(due)).toBe('ran');
      it.exit();
      await it.restart('crash');
      expect(await it.call(due)).toBe('skipped');
    }));

  test('a different instance runs an occurrence that was saved but not recorded', () =>
    simulate('folder', 2, async (it) => {
      it.onAppend = (append) => append().then(() => new Promise(() => {}));
      void it.call(due, it.member).catch(() => {});
      await it.sim.sleep(50);
      expect(it.files.size).toBe(1);
      it.member.crash();
      it.onAppend = (append) => append();
      expect(await it.call(due)).toBe('ran');
    }));
});

describe('disk faults', () => {
  test('a singleton runs with a warning if its save fails', () =>
    simulate('folder', 1, async (it) => {
      it.onAppend = () => Promise.reject(new Error('ENOSPC'));
      expect([await it.call(due), await it.call(due)]).toEqual(['ran', 'skipped']);
      expect(
        it.warnings.some(({ message }) => /occurrences of job "invoices".*ENOSPC/.test(message)),
      ).toBe(true);
    }));

  test('a stalled disk does not use up maxHold', () =>
    simulate('folder', 1, async (it) => {
      it.options = { maxHold: 400 };
      it.onAppend = () => new Promise(() => {});
      expect(await it.call(due)).toBe('ran');
    }));

  test('a stalled disk delays only the first singleton call', () =>
    simulate('folder', 1, async (it) => {
      it.onAppend = () => new Promise(() => {});
      const startedAt = Date.now();
      for (let order = 0; order < 20; order++) expect(await it.call(`${order}`)).toBe('ran');
      expect(Date.now() - startedAt).toBeLessThan(2_000);
      expect(it.warnings.some(({ message }) => /did not respond in time/.test(message))).toBe(true);
    }));
});

/** Crashes the only voter, and restarts it. The next bootstrap takes four leases. */
async function replaceVoter({ sim, voter }: Service): Promise<void> {
  voter.crash({ network: 'reset' });
  await sim.sleep(1_000);
  await voter.restart();
  await sim.sleep(4_000);
}

describe('calls that wait for a quorum', () => {
  test('a singleton call outlasts a bootstrap', () =>
    simulate('dns', 2, async (it) => {
      it.options = { remember: 10 * minute };
      await replaceVoter(it);
      const outcomes = [due, 'message', undefined].map((fire, at) =>
        Promise.all(it.sim.nodes.map((node) => it.call(fire, node, `job ${at}`))),
      );
      for (const outcome of outcomes) expect((await outcome).sort()).toEqual(['ran', 'skipped']);
    }));

  test('a call with an ID waits no longer than its record lasts', () =>
    simulate('dns', 2, async (it) => {
      const { member, sim, voter } = it;
      sim.partition([[voter.id], [member.id]]);
      const waitingCall = it.call('message', member);
      expect(await it.call('message', voter)).toBe('ran');
      await sim.sleep(40_000);
      sim.heal();
      expect(await waitingCall).toBe('ERR_NO_QUORUM');
    }));

  test('a record outlasts the wait of a duplicate that came just in time', () =>
    simulate('dns', 2, async (it) => {
      const { member, sim, voter } = it;
      it.options = { remember: 10 * minute };
      sim.partition([[voter.id], [member.id]]);
      expect(await it.call('message', voter)).toBe('ran');
      await sim.sleep(10 * minute - 1_000);
      const waitingCall = it.call('message', member);
      await sim.sleep(40_000);
      sim.heal();
      expect(await waitingCall).toBe('skipped');
      expect(await it.call('message', member)).toBe('ran');
    }));

  test('calls without a due time do not pile up while an instance is cut off', () =>
    simulate('dns', 2, async (it) => {
      const { member, sim, voter } = it;
      sim.partition([[voter.id], [member.id]]);
      // Each call waits for about a minute, in case a bootstrap follows.
      const calls = [];
      for (let second = 0; second < 90; second++) {
        calls.push(it.call(undefined, member));
        expect(await it.call(undefined, voter)).toBe('ran');
        await sim.sleep(1_000);
      }
      sim.heal();
      expect(new Set(await Promise.all(calls))).toEqual(new Set(['ERR_NO_QUORUM', 'skipped']));
    }));

  test('a waiting call does not repeat the run of a lost voter', () =>
    simulate('dns', 2, async (it) => {
      const { member, sim, voter } = it;
      await withPeer(member, async (peer) => peer.on('warning', (each) => it.warnings.push(each)));
      sim.partition([[voter.id], [member.id]]);
      await sim.sleep(20_000);
      const now = Math.ceil(Date.now() / 1_000) * 1_000;
      const times = [now - 1_000, now];
      const waitingCalls = times.map((time) => it.call(time, member));
      for (const time of times) expect(await it.call(time, voter)).toBe('ran');
      await voter.stop();
      sim.heal();
      expect(await Promise.all(waitingCalls)).toEqual(['skipped', 'skipped']);
      const reported = it.warnings.filter(({ type }) => type === 'job-skipped');
      expect(reported.map((warning) => Number(warning.due))).toEqual(times);
    }));

  test('a singleton call fails if no bootstrap follows', () =>
    simulate('dns', 2, async (it) => {
      const { member, sim, voter } = it;
      sim.partition([[voter.id], [member.id]]);
      expect(await it.call(due, member)).toBe('ERR_NO_QUORUM');
    }));
});
