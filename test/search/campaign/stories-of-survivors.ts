/**
 * Stories in which processes exit in single-host mode. The survivors must neither lose a lock nor
 * wait for a lease to expire. Times are in seconds.
 */

import type { Lock, Peer } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import type { DeployedRun, DeployedStory, Plot } from './deployed-run.ts';
import { Holders } from './holders.ts';
import { hasQuorum, meshOf, startFirstInLine } from './stories-of-bootstrap.ts';
import { exit, kill, othersThan, quiet, take, takeEachKind } from './stories-of-takeover.ts';
import { type Goal, withGoals } from './story-goals.ts';

type Call = (peer: Peer, name: string, work: () => Promise<void>) => Promise<unknown>;

const withLock: Call = (peer, name, work) => peer.locks.request(name, work);
const once: Call = (peer, name, work) => peer.runOnce(name, work, { keep: 0 });

/** Each script makes one call, and ends. Until all are done, one is done in each second. */
function scripts(call: Call, closingShare: number): Plot {
  const play = async (run: DeployedRun): Promise<void> => {
    const { deployment, sim } = run;
    const { random } = sim;
    const spread = random.pick([0.05, 0.5, 1.2]);
    const names = random.pick([['p'], ['p', 'q', 'r']]);
    const script = async (): Promise<void> => {
      const node = deployment.add({ boot: run.ms(0, spread) });
      await run.at(() => node.isUp, 2);
      const work = (): Promise<void> => sim.sleep(random.between(0, 6));
      await run.promptly(call(node.peer, random.pick(names), work));
      if (random.chance(closingShare)) await run.within(2.5, node.stop());
      else if (random.chance(0.5)) await sim.sleep(1);
      exit(run, node);
    };
    await Promise.all(Array.from({ length: random.pick([3, 6, 6, 12]) }, script));
    deployment.add({ boot: 0 });
  };
  return { ...quiet, play };
}

/** Scripts start and exit all through a bootstrap, and one holder is slow to answer. */
async function streamScripts(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const holders = await Holders.start(run, 4);
  holders.killQuorum();
  const founder = startFirstInLine(run, 1);
  const busy = sim.random.pick(othersThan(run, founder));
  const isOpen = (): boolean => founder.isUp && hasQuorum(founder);
  const script = async (): Promise<void> => {
    const node = deployment.add({ boot: run.ms(0, 0.2) });
    await run.pass(0.5, 0.7);
    if (!isOpen()) kill(run, node);
  };
  const started: Promise<void>[] = [];
  for (let turn = 0; turn < 25 && !isOpen(); turn++) {
    started.push(script(), script());
    busy.pause(200);
    await sim.sleep(201);
  }
  run.check('gap', isOpen(), 'Short scripts delay a bootstrap for 5 s');
  await Promise.all(started);
  await holders.judge();
}

/** Scripts share one bootstrap. The peer that runs it goes last, as its exit stops the mesh. */
async function serveFounderLast(run: DeployedRun): Promise<void> {
  const nodes = [0, 20].map((boot) => run.deployment.add({ boot }));
  await run.at(() => nodes.every(({ isUp }) => isUp), 1);
  const served: SimNode[] = [];
  const script = async (node: SimNode): Promise<void> => {
    const { locks } = node.peer;
    await Promise.all([
      locks.request('p', () => served.push(node)),
      // The check `answers` sees to the order of these two.
      locks.request(node.id, { ifAvailable: true }, () => {}),
      locks.request(node.id, () => {}),
    ]);
  };
  await run.within(1, Promise.all(nodes.map(script)));
  run.check('gap', served[1] === run.pick('voter'), 'The bootstrapping peer served itself first');
}

/** Scripts start together, and exit after their turns. One bootstrap serves them all. */
async function serveCrowd(run: DeployedRun): Promise<void> {
  const meshes = new Set<unknown>();
  const script = async (): Promise<void> => {
    const node = run.deployment.add({ boot: run.ms(0, 0.1) });
    await run.at(() => node.isUp, 1);
    await node.peer.locks.request('p', () => run.pass(0.02, 0.08));
    meshes.add(meshOf(node));
    await run.sim.sleep(2);
    exit(run, node);
  };
  await run.within(5, Promise.all(Array.from({ length: 10 }, script)));
  run.check('gap', meshes.size === 1, `Ten scripts have needed ${meshes.size} meshes`);
  run.deployment.add({ boot: 0 });
}

/** Any of the holders end. One more may end, close or pause while the others recover. */
async function killSubset(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { random } = sim;
  const count = random.between(2, 6);
  const holders = await Holders.start(run, count);
  // A random subset rarely leaves several survivors without a quorum.
  if (count > 3 && random.chance(0.6)) holders.killQuorum();
  else {
    const victims = random.shuffled(deployment.instances).slice(random.between(1, count - 1));
    for (const node of victims) kill(run, node);
  }
  if (deployment.instances.length > 1 && random.chance(0.8)) {
    await run.pass(random.pick([0, 0.25]), random.pick([0.26, 0.4]));
    const mishap = random.pick(['crash', 'crash', 'close', 'short pause', 'long pause'] as const);
    await holders.suffer(random.pick(deployment.instances), mishap);
  }
  await holders.judge();
}

/** Each process has locks of every kind. Some carry them through two bootstraps. */
async function keepEachKind(run: DeployedRun): Promise<void> {
  const holders = await Holders.start(run, 5, async ({ id, peer }) => [
    ...(await takeEachKind(peer, `${id} `)),
    await peer.semaphore(`pool of ${id}`, 1).acquire(),
  ]);
  const { instances } = run.deployment;
  const shares = await Promise.all(
    instances.map(({ peer }) => peer.acquire('all', { mode: 'shared' })),
  );
  holders.killQuorum();
  if (run.sim.random.chance(0.5)) {
    await run.pass(0.6, 1);
    holders.killQuorum();
  }
  const writer = take(run.sim.random.pick(run.deployment.instances), 'all');
  await holders.judge();
  for (const [at, lock] of shares.entries()) if (instances[at]?.isUp) await lock.release();
  await run.within(1, writer);
}

/** Each survivor leads an election and runs two jobs. No term ends, and no job runs again. */
async function keepWork(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const killed = sim.random.shuffled(deployment.voters).slice(sim.random.pick([0, 1]));
  const survivors = deployment.instances.filter((node) => !killed.includes(node));
  const started: string[] = [];
  const work = (lock: Lock): Promise<void> => {
    started.push(lock.name);
    return sim.sleep(sim.random.pick([0, 0, 100, 300, 1_000]));
  };
  const callJobs = ({ peer }: SimNode, { id }: SimNode): Promise<unknown> => {
    const fire = peer.singleton(`report ${id}`, work, { per: 'id', remember: 60_000 });
    return Promise.all([fire('today'), peer.runOnce(`migration ${id}`, work, { keep: 60_000 })]);
  };
  const lead = async (node: SimNode): Promise<void> => {
    const other = sim.random.pick(survivors.filter((each) => each !== node));
    await using election = node.peer.elect(`boss ${node.id}`);
    await using observer = other.peer.elect(`boss ${node.id}`);
    await election.run(async ({ signal, token }) => {
      await run.pass(12);
      const isSeen = observer.current?.token === token;
      run.check('kept', isSeen && !signal.aborted, `The term of ${node.id} has ended`);
    });
  };
  const terms = Promise.all(survivors.map(lead));
  await run.pass(0.1);
  const jobs = Promise.all(survivors.map((node) => callJobs(node, node)));
  // A message takes 1 ms in this story, so all calls have their locks by then.
  await sim.sleep(sim.random.between(5, 14));
  for (const node of killed) kill(run, node);
  await run.within(2, jobs);
  await run.within(1, Promise.all(survivors.map((it) => callJobs(sim.random.pick(survivors), it))));
  run.check('jobs', started.length === 2 * survivors.length, `These jobs ran: ${started}`);
  await terms;
}

/** A voter closes, and another process crashes at some step of the change that follows. */
async function killSuccessor(run: DeployedRun): Promise<void> {
  const { random } = run.sim;
  const holders = await Holders.start(run, random.pick([3, 3, 3, 4]));
  const closer = run.pick('voter');
  const others = othersThan(run, closer);
  if (random.chance(0.5)) await runJob(closer);
  const closed = holders.suffer(closer, 'close');
  const isInTarget = ({ peer }: SimNode): boolean => {
    return [closer, ...others].some((it) => it.peer.status().change?.voters.includes(peer.id));
  };
  await run.at(() => others.some(isInTarget), 1);
  const successor = random.pick(others.filter(isInTarget));
  await run.sim.sleep(random.between(0, random.pick([2, 8])) + 0.5);
  kill(run, successor);
  await closed;
  await holders.judge();
}

/** A survivor exits soon after a bootstrap. The next job does not wait for its records. */
function endAfterFounding(usesRecords: boolean): Plot {
  const play = async (run: DeployedRun): Promise<void> => {
    const { deployment, sim } = run;
    const { random } = sim;
    const holders = await Holders.start(run, random.pick([4, 4, 5]), async ({ id, peer }) => {
      return random.chance(0.5) ? [await peer.acquire(id)] : [];
    });
    if (usesRecords) await runJob(run.pick('voter'));
    holders.killQuorum();
    await run.pass(0.1);
    await run.at(() => deployment.instances.some(hasQuorum), 1);
    await run.pass(0, random.pick([0, 0.003, 0.5]));
    await holders.suffer(random.pick(deployment.instances), random.pick(['close', 'crash']));
    await run.within(1, runJob(random.pick(deployment.instances)));
    await holders.judge();
  };
  return { ...quiet, play };
}

function runJob({ id, peer }: SimNode): Promise<unknown> {
  return peer.runOnce(`job of ${id}`, () => {}, { keep: 5_000 });
}

const plots = {
  'folder-scripts-exit': scripts(withLock, 0),
  'folder-scripts-close': scripts(withLock, 1),
  'folder-scripts-once-exit': scripts(once, 0),
  'folder-scripts-once-close': scripts(once, 1),
  'folder-scripts-once-mixed': scripts(once, 0.5),
  'folder-stream-of-scripts': { ...quiet, share: 1 / 2, network: 1, play: streamScripts },
  'folder-founder-comes-last': { ...quiet, share: 1 / 2, play: serveFounderLast },
  'folder-crowd-needs-one-mesh': { ...quiet, share: 1 / 2, network: 1, play: serveCrowd },
  'folder-any-holders-end': { ...quiet, share: 2, play: killSubset },
  'folder-all-keep-each-kind': { ...quiet, share: 1 / 2, play: keepEachKind },
  'folder-all-keep-their-work': { ...quiet, share: 1 / 2, network: 1, warm: 5, play: keepWork },
  'folder-successor-crashes': { ...quiet, network: 1, play: killSuccessor },
  'folder-end-before-first-job': endAfterFounding(false),
  'folder-end-between-jobs': endAfterFounding(true),
} satisfies Record<string, Plot>;

const scriptExits: Goal = ['voter crashes', 'peer bootstraps', 'peer gets a lock'];
const scriptCloses: Goal = ['closing member exits', 'peer gets a lock', 'voter closes'];

export const storiesOfSurvivors: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'folder-scripts-exit': [scriptExits],
  'folder-scripts-close': [scriptCloses],
  'folder-scripts-once-exit': [['peer writes a record', ...scriptExits]],
  'folder-scripts-once-close': [['peer writes a record', ...scriptCloses]],
  'folder-scripts-once-mixed': [['peer writes a record', ...scriptExits], scriptCloses],
  'folder-stream-of-scripts': [['holder pauses', 'newcomer crashes', 'newcomer bootstraps']],
  'folder-founder-comes-last': [['newcomer follows', 'member gets a lock', 'voter gets a lock']],
  'folder-crowd-needs-one-mesh': [['newcomer bootstraps', 'mesh size is 10', 'member crashes']],
  'folder-any-holders-end': [
    ['holder crashes', 'holder carries a lock', 'peer takes over a lock'],
    ['holder crashes', 'survivor crashes'],
  ],
  'folder-all-keep-each-kind': [
    [
      'holder carries a shared lock',
      'peer bootstraps',
      'voter crashes',
      'holder carries a shared lock',
    ],
  ],
  'folder-all-keep-their-work': [
    ['peer reads a record', 'voter crashes', 'leader follows', 'peer writes a record'],
  ],
  'folder-successor-crashes': [['voter closes', 'successor crashes']],
  'folder-end-before-first-job': [['survivor bootstraps', 'peer crashes', 'peer writes a record']],
  'folder-end-between-jobs': [
    ['peer writes a record', 'survivor bootstraps', 'peer crashes', 'peer reads a record'],
  ],
});
