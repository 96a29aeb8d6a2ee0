/**
 * What singleton calls do when the mesh is replaced (rules 15.35 and 15.36). The cases do not use
 * Vitest, so that the mutation runner can run them too.
 */

import { deepStrictEqual, equal, ok } from 'node:assert';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { Fire, SingletonOptions } from '../../../src/peer/api/singleton.ts';
import { codeOf } from '../../../src/peer/api/thrown-values.ts';
import type { Directory } from '../../../src/peer/runtime/runtime.ts';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { runFilesOf } from '../../search/campaign/saved-run-check.ts';
import { failureIn } from '../../search/mutation/search.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

type Cases = Readonly<Record<string, () => Promise<void>>>;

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
  options: Omit<SingletonOptions, 'per'> = {};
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
    const options = { per: 'fire', ...this.options } as const;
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

function story(
  source: 'folder' | 'dns',
  nodes: number,
  run: (service: Service) => Promise<void>,
): () => Promise<void> {
  const discovery = source === 'folder' ? { source } : {};
  const options = { nodes, discovery, startTime: due, seeds: [1], shrink: false };
  return async () => {
    await runSim({ ...options, timeout: 50 * day }, async (sim) => {
      const service = new Service(sim);
      // Only new processes get the wrapped directory.
      await (source === 'folder' ? service.restart() : sim.sleep(3 * minute));
      await run(service);
    });
  };
}

const saving: Cases = {
  'a singleton remembers a due time and an ID across a restart': story('folder', 1, async (it) => {
    it.options = { remember: minute };
    for (const how of ['stop', 'crash'] as const) {
      const fires = [how === 'stop' ? due : due - day, `message of ${how}`];
      for (const fire of fires) equal(await it.call(fire), 'ran');
      await it.restart(how);
      for (const fire of fires) equal(await it.call(fire), 'skipped');
    }
    equal(await it.call(due + 1_000), 'ran');
    equal(await it.call(due, it.voter, 'refunds'), 'ran');
    ok(![...it.files.values()].join().includes('message'));
  }),

  'a peer reads the saved occurrences again in each new mesh': story('folder', 4, async (it) => {
    const voters = it.sim.deployment.voters;
    const [member] = it.sim.nodes.filter((node) => !voters.includes(node));
    equal(await it.call(due, member), 'ran');
    equal(await it.call(due + 1_000), 'ran');
    for (const voter of voters) voter.crash();
    await it.sim.sleep(minute);
    equal(await it.call(due + 1_000, member), 'skipped');
  }),

  'a saved ID expires after remember, and a due time after a day': story(
    'folder',
    1,
    async (it) => {
      for (const fire of [due, 'message']) await it.call(fire);
      await it.restart('stop', 11_000);
      deepStrictEqual([await it.call(due), await it.call('message')], ['skipped', 'ran']);
      await it.restart('stop', day);
      equal(await it.call(due), 'ran');
    },
  ),

  'the files of expired occurrences are deleted': story('folder', 1, async (it) => {
    it.options = { remember: Infinity };
    for (let order = 0; order < 200; order++) await it.call(`${order}`, it.voter, `job ${order}`);
    equal(it.files.size, 16);
    await it.restart('stop', 45 * day);
    await it.call('order');
    await it.sim.sleep(1_000);
    equal(it.files.size, 1);
  }),

  'a call without a due time or ID, and runOnce, save nothing': story('folder', 1, async (it) => {
    equal(await it.call(), 'ran');
    await withPeer(it.voter, (peer) => peer.runOnce('token', () => 'secret', { keep: minute }));
    equal(runFilesOf(it.sim)?.contents.size, 0);
  }),

  'a batch of saved occurrences starts in order': story('folder', 1, async (it) => {
    const ids = Array.from({ length: 40 }, (_, at) => `${at}`);
    for (const id of ids.slice(0, 20)) await it.call(`earlier ${id}`);
    await it.restart();
    const started: string[] = [];
    await withPeer(it.voter, (peer) => {
      const call = (id: string) => peer.singleton(id, () => started.push(id), { per: 'fire' })(id);
      return Promise.all(ids.map(call));
    });
    deepStrictEqual(started, ids);
  }),

  'a truncated line hides no other saved occurrence': story('folder', 1, async (it) => {
    await it.call(due);
    for (const [name, text] of it.files) it.files.set(name, `${text}${text.slice(0, -3)}`);
    await it.call(due + 1_000);
    await it.restart();
    deepStrictEqual([await it.call(due), await it.call(due + 1_000)], ['skipped', 'skipped']);
  }),

  'an ID that was saved by a clock far ahead runs again': story('folder', 1, async (it) => {
    await it.call('nightly');
    for (const [name, text] of it.files)
      it.files.set(name, text.replace(/\d+(?= \d+;)/, `${due + day}`));
    await it.restart();
    equal(await it.call('nightly'), 'ran');
  }),
};

const unstarted: Cases = {
  'a closing peer withdraws a saved occurrence that has not started': story(
    'folder',
    1,
    async (it) => {
      const { peer } = it.voter;
      it.onAppend = (append) => append().then(() => void peer.close({ drain: 0 }));
      equal(await it.call(due), 'ERR_PEER_CLOSED');
      it.onAppend = (append) => append();
      await it.restart();
      equal(await it.call(due), 'ran');
    },
  ),

  'an exit withdraws a saved occurrence even ahead of its line': story('folder', 1, async (it) => {
    it.onAppend = async (append) => {
      it.exit();
      await append();
      await new Promise(() => {});
    };
    void it.call(due).catch(() => {});
    await it.sim.sleep(50);
    it.onAppend = (append) => append();
    await it.restart('crash');
    equal(await it.call(due), 'ran');
    it.exit();
    await it.restart('crash');
    equal(await it.call(due), 'skipped');
  }),

  'a different instance runs an occurrence that was saved but not recorded': story(
    'folder',
    2,
    async (it) => {
      it.onAppend = (append) => append().then(() => new Promise(() => {}));
      void it.call(due, it.member).catch(() => {});
      await it.sim.sleep(50);
      equal(it.files.size, 1);
      it.member.crash();
      it.onAppend = (append) => append();
      equal(await it.call(due), 'ran');
    },
  ),
};

const diskFaults: Cases = {
  'a singleton runs with a warning if its save fails': story('folder', 1, async (it) => {
    it.onAppend = () => Promise.reject(new Error('ENOSPC'));
    deepStrictEqual([await it.call(due), await it.call(due)], ['ran', 'skipped']);
    ok(it.warnings.some(({ message }) => /occurrences of job "invoices".*ENOSPC/.test(message)));
  }),

  'a stalled disk does not use up maxHold': story('folder', 1, async (it) => {
    it.options = { maxHold: 400 };
    it.onAppend = () => new Promise(() => {});
    equal(await it.call(due), 'ran');
  }),

  'a stalled disk delays only the first singleton call': story('folder', 1, async (it) => {
    it.onAppend = () => new Promise(() => {});
    const startedAt = Date.now();
    for (let order = 0; order < 20; order++) equal(await it.call(`${order}`), 'ran');
    ok(Date.now() - startedAt < 2_000);
    ok(it.warnings.some(({ message }) => /did not respond in time/.test(message)));
  }),
};

/** Crashes the only voter, and restarts it. The next bootstrap takes four leases. */
async function replaceVoter({ sim, voter }: Service): Promise<void> {
  voter.crash({ network: 'reset' });
  await sim.sleep(1_000);
  await voter.restart();
  await sim.sleep(4_000);
}

const waiting: Cases = {
  'a singleton call outlasts a bootstrap': story('dns', 2, async (it) => {
    it.options = { remember: 10 * minute };
    await replaceVoter(it);
    const outcomes = [due, 'message', undefined].map((fire, at) =>
      Promise.all(it.sim.nodes.map((node) => it.call(fire, node, `job ${at}`))),
    );
    for (const outcome of outcomes) deepStrictEqual((await outcome).sort(), ['ran', 'skipped']);
  }),

  'a call with an ID waits no longer than its record lasts': story('dns', 2, async (it) => {
    const { member, sim, voter } = it;
    sim.partition([[voter.id], [member.id]]);
    const waitingCall = it.call('message', member);
    equal(await it.call('message', voter), 'ran');
    await sim.sleep(40_000);
    sim.heal();
    equal(await waitingCall, 'ERR_NO_QUORUM');
  }),

  'a record outlasts the wait of a duplicate that came just in time': story(
    'dns',
    2,
    async (it) => {
      const { member, sim, voter } = it;
      it.options = { remember: 10 * minute };
      sim.partition([[voter.id], [member.id]]);
      equal(await it.call('message', voter), 'ran');
      await sim.sleep(10 * minute - 1_000);
      const waitingCall = it.call('message', member);
      await sim.sleep(40_000);
      sim.heal();
      equal(await waitingCall, 'skipped');
      equal(await it.call('message', member), 'ran');
    },
  ),

  'calls without a due time do not pile up while an instance is cut off': story(
    'dns',
    2,
    async (it) => {
      const { member, sim, voter } = it;
      sim.partition([[voter.id], [member.id]]);
      const calls = [];
      for (let second = 0; second < 50; second++) {
        calls.push(it.call(undefined, member));
        equal(await it.call(undefined, voter), 'ran');
        await sim.sleep(1_000);
      }
      sim.heal();
      deepStrictEqual(new Set(await Promise.all(calls)), new Set(['ERR_NO_QUORUM', 'skipped']));
    },
  ),

  'a waiting call does not repeat the run of a lost voter': story('dns', 2, async (it) => {
    const { member, sim, voter } = it;
    await withPeer(member, async (peer) => peer.on('warning', (each) => it.warnings.push(each)));
    sim.partition([[voter.id], [member.id]]);
    await sim.sleep(20_000);
    const now = Math.ceil(Date.now() / 1_000) * 1_000;
    const times = [now - 1_000, now];
    const waitingCalls = times.map((time) => it.call(time, member));
    for (const time of times) equal(await it.call(time, voter), 'ran');
    await voter.stop();
    sim.heal();
    deepStrictEqual(await Promise.all(waitingCalls), ['skipped', 'skipped']);
    const reported = it.warnings.filter(({ type }) => type === 'job-skipped');
    deepStrictEqual(
      reported.map((warning) => Number(warning.due)),
      times,
    );
  }),

  'a singleton call fails if no bootstrap follows': story('dns', 2, async (it) => {
    const { member, sim, voter } = it;
    sim.partition([[voter.id], [member.id]]);
    equal(await it.call(due, member), 'ERR_NO_QUORUM');
  }),
};

export const singletonRestartCases: Cases = { ...saving, ...unstarted, ...diskFaults, ...waiting };

export const failureOf: ReturnType<typeof failureIn> = failureIn(singletonRestartCases);
