/**
 * Routine events in a small service. The faults target the critical moments and timeouts of
 * discovery, and continue while the run is being checked. Every story runs with each discovery
 * source.
 */

import type { SimNode, SimStopOptions } from '../../../src/sim/index.ts';
import { drainOf } from './chaos.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { withGoals } from './story-goals.ts';

/** Just below and above the constants of discovery. A mild pause is under 7.5 s. */
const mildMs = [900, 1_100, 2_900, 3_100, 4_900, 5_100, 6_500, 7_400];
const anyMs = [...mildMs, 7_900, 8_100, 29_000, 31_000];

const exactList = { cache: 0, lag: 0 };

const plots = {
  'roll-by-kill-with-surge': mild([2, 2, 3], async (run) => {
    for (const { id } of shuffled(run)) {
      await ready(run, run.deployment.add());
      run.deployment.kill(id);
    }
  }),
  'roll-by-kill': mild([3], async (run) => {
    for (const { id } of shuffled(run)) {
      run.deployment.kill(id);
      await ready(run, run.deployment.add());
    }
  }),
  'busy-successor': mild([1, 1, 1, 2], (run) => {
    return replace(run, (next) => next.pause(run.sim.random.pick(mildMs)));
  }),
  'successor-not-linked': {
    ...mild([1], async (run) => {
      const [old, next] = [run.pick('voter'), run.deployment.add()];
      await run.sim.until(() => next.isUp);
      // A successor that is silent for 5 s counts as none (rule 13.12).
      next.pause(run.sim.random.pick([0, ...mildMs.filter((ms) => ms < 4_000)]));
      await close(run, old);
    }),
    discovery: exactList,
  },
  'all-close-one-drains': mild([2, 2, 3], drainAlone),
  'mild-faults': mild([1, 2, 2, 3], async (run) => {
    for (let step = 0; step < 3; step += 1) await mildFault(run);
  }),
  'long-pause': {
    severity: 'minor',
    async play(run) {
      await run.warm(run.sim.random.pick([1, 2]));
      // In Kubernetes, a peer already resigns after a pause of one lease (rule 13.9).
      const longestMs = run.story.discovery?.source === 'kubernetes' ? 8_900 : 28_900;
      const ms = run.sim.random.pick([7_900, 8_100, longestMs]);
      run.pick('voter').pause(ms);
      await run.sim.sleep(ms);
    },
  },
  'close-beside-silent-voter': {
    severity: 'minor',
    async play(run) {
      const { deployment, sim } = run;
      await run.warm(sim.random.pick([3, 3, 4, 5]));
      const silent = run.pick('voter');
      const others = deployment.voters.filter((node) => node !== silent);
      const closing = sim.random.pick(others);
      const lock = await others.find((node) => node !== closing)?.peer.acquire('kept');
      silent.pause(40_000);
      await run.pass(0, sim.random.pick([0, 0, 3, 9]));
      await Promise.all([close(run, closing), sim.sleep(40_000)]);
      run.check('kept', lock?.held === true, 'The third voter has lost its lock');
      await lock?.release();
    },
  },
  'cold-with-pauses': { play: startWithPauses },
  'cold-beside-crash-loop': { discovery: exactList, play: startBesideCrashLoop },
  'fault-in-an-update': {
    async play(run) {
      await run.warm(run.sim.random.pick([1, 1, 2]));
      await replace(run, () => anyFault(run));
    },
  },
} satisfies Record<string, Plot>;

const stories: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'roll-by-kill-with-surge': [['newcomer joins', 'voter crashes', 'dead voter loses its vote']],
  'roll-by-kill': [['voter crashes', 'newcomer joins', 'dead voter loses its vote']],
  'busy-successor': [['only voter closes', 'member resumes', 'closing voter loses its vote']],
  'successor-not-linked': [['only voter closes', 'newcomer joins', 'closing voter loses its vote']],
  'all-close-one-drains': [['closing member exits', 'lone holder gets a list', 'lone voter exits']],
  'mild-faults': [['voter pauses'], ['closing voter loses its vote'], ['voter crashes']],
  'long-pause': [['only voter pauses', 'only voter resumes', 'only voter gets a lock']],
  'close-beside-silent-voter': [['voter pauses', 'voter closes', 'voter resumes after a lease']],
  'cold-with-pauses': [['newcomer pauses', 'newcomer resumes', 'newcomer bootstraps']],
  'cold-beside-crash-loop': [['newcomer crashes', 'newcomer bootstraps']],
  'fault-in-an-update': [
    ['voter closes', 'restarted peer starts'],
    ['voter closes', 'peer resumes'],
  ],
});

export const storiesOfOrdinaryDays: Readonly<Record<string, DeployedStory>> = Object.fromEntries(
  Object.entries(stories).flatMap(([title, story]): [string, DeployedStory][] => [
    [`day-dns-${title}`, { ...story, isBrief: true }],
    [`day-folder-${title}`, { ...story, isBrief: true, discovery: { source: 'folder' } }],
    [`day-kubernetes-${title}`, { ...story, isBrief: true, discovery: podsOf(story), share: 1 }],
  ]),
);

function podsOf({ discovery }: Plot): Plot['discovery'] {
  return { source: 'kubernetes', lag: discovery?.lag };
}

/** A story that begins at the moment at which one of these numbers of instances are ready. */
function mild(counts: readonly number[], action: Plot['play']): Plot {
  const play = async (run: DeployedRun): Promise<void> => {
    await run.warm(run.sim.random.pick(counts));
    await action(run);
    // A lock that has lost its votes still lasts for a lease.
    await run.pass(10);
  };
  return { severity: 'mild', play };
}

function shuffled({ deployment, sim }: DeployedRun): readonly SimNode[] {
  return sim.random.shuffled(deployment.instances);
}

/** The instance starts within 5 s, is listed within 32 s, and then waits at most two leases. */
function ready(run: DeployedRun, node: SimNode): Promise<void> {
  return run.at(() => isReady(node), 60);
}

/** Unlike `deployment.remove`, this calls `close()` at once. */
export async function close(
  run: DeployedRun,
  node: SimNode,
  options: SimStopOptions = drainOf(run),
): Promise<void> {
  await Promise.all([node.stop(options), run.deployment.remove(node.id, options)]);
}

/** Replaces a voter in order. The fault begins at `ready`, at `close()` or at the proposal. */
async function replace(run: DeployedRun, fault: (next: SimNode) => unknown): Promise<void> {
  const { deployment, sim } = run;
  const [old, next] = [run.pick('voter'), deployment.add()];
  const point = sim.random.pick(['ready', 'close', 'proposal'] as const);
  await ready(run, next);
  const early = point === 'ready' && fault(next);
  await run.pass(0, sim.random.pick([0, 1, 3]));
  const closed = close(run, old);
  if (point === 'proposal') await sim.until(() => !old.isUp || old.peer.status().change !== null);
  await Promise.all([closed, point === 'ready' ? early : fault(next)]);
}

/** One mild fault, from its beginning to its end. */
async function mildFault(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { random } = sim;
  const pause = async (): Promise<void> => {
    const ms = random.pick(mildMs);
    random.pick(deployment.instances).pause(ms);
    // Without the time to renew a lease in between, two pauses are one.
    await sim.sleep(ms + 2_500);
  };
  const failDns = (): Promise<void> => {
    const ms = random.pick(anyMs);
    deployment.failAnswers({ for: ms });
    return sim.sleep(ms);
  };
  const crash = (): Promise<void> => {
    const node = random.pick(deployment.instances);
    run.crash(node, random.pick(mildMs));
    return ready(run, node);
  };
  const fault = run.isFolder ? pause : random.pick([pause, pause, failDns]);
  const shrink = () => Promise.all([close(run, run.pick('voter')), fault()]);
  const grow = () => ready(run, deployment.add());
  const update = () => replace(run, fault);
  const actions = deployment.instances.length < 3 ? [grow, update, update] : [crash, crash, shrink];
  await random.pick<() => Promise<unknown>>([fault, ...actions])();
}

async function anyFault(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const [node, ms] = [sim.random.pick(deployment.instances), sim.random.pick(anyMs)];
  const ofProcesses = [() => node.pause(ms), () => run.crash(node, ms)];
  const ofMachines = [
    () => run.crash(node, ms, 'silent'),
    () => deployment.isolate([node.id], { for: ms }),
    () => deployment.failAnswers({ for: ms }),
  ];
  sim.random.pick(run.isFolder ? ofProcesses : [...ofProcesses, ...ofMachines])();
  await sim.sleep(ms);
}

/** The last instance needs a voter for as long as its work goes on. */
async function drainAlone(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const slow = sim.random.pick(deployment.instances);
  const lock = await slow.run(({ peer }) => peer.acquire('export'));
  const closed = shuffled(run).map(async (node) => {
    await run.pass(0, sim.random.pick([0, 0.02, 1]));
    await close(run, node, { drain: node === slow ? 30_000 : 0 });
  });
  await run.pass(25);
  run.check('kept', lock.held, `${slow.id} has lost its lock while it drains`);
  await Promise.all([lock.release(), ...closed]);
  run.severity = 'any';
  deployment.add();
}

/** Each instance pauses once in every 30 s. */
async function startWithPauses(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  // With the second between two look-ups, a longer pause can leave a bootstrapping peer blind (rule
  // 13.5).
  const ms = sim.random.pick(mildMs.filter((each) => each < 7_000));
  await deployment.scale(sim.random.pick([1, 2, 3]));
  await whileCold(run, deployment.instances, { every: 30, fault: (node) => node.pause(ms) });
}

/** One of three instances crashes in every 12 s. */
async function startBesideCrashLoop(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const network = run.isFolder
    ? undefined
    : sim.random.pick([undefined, 'silent', 'silent'] as const);
  // In single-host mode, a mesh forms immediately, so the instances must start together.
  const add = (): SimNode => deployment.add(run.isFolder ? { boot: run.ms(0.25, 0.35) } : {});
  const looping = sim.random.pick([add(), add(), add()]);
  const fault = (node: SimNode): void => run.crash(node, sim.random.pick(mildMs), network);
  await whileCold(run, [looping], { every: 12, fault });
}

/** Repeats a fault until a mesh runs. The budget alone might grow with each fault. */
async function whileCold(
  run: DeployedRun,
  nodes: readonly SimNode[],
  { every, fault }: { readonly every: number; fault(node: SimNode): void },
): Promise<void> {
  let isCold = true;
  const repeat = async (node: SimNode): Promise<void> => {
    await run.sim.until(() => node.isUp);
    await run.pass(0, run.isFolder ? 0.25 : every);
    while (isCold) {
      fault(node);
      await run.pass(every);
    }
  };
  for (const node of nodes) void repeat(node);
  await run.until(() => run.deployment.instances.some(isReady), 120);
  isCold = false;
}
