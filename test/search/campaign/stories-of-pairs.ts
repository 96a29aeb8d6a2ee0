/**
 * Stories of two instances around a due time. An outage may separate them, and one may exit in the
 * meantime. Only one of them votes, so its exit loses the mesh. paired-jobs.ts checks the runs.
 */

import type { SimNode } from '../../../src/sim/index.ts';
import { type DeployedRun, type DeployedStory, isReady } from './deployed-run.ts';
import { crashWindowMs } from './job-terms.ts';
import { PairedJobs } from './paired-jobs.ts';
import { close } from './stories-of-ordinary-days.ts';
import type { Goals } from './story-goals.ts';

interface Pair {
  readonly voter: SimNode;
  readonly member: SimNode;
}

interface Outage {
  /** Whether the member cannot see when the voter exits. */
  readonly hidesVoter?: true;
  readonly needsHosts?: true;
  /** `sim.heal()` ends the outage. */
  begin(run: DeployedRun, pair: Pair): unknown;
}

interface Exit {
  readonly of: keyof Pair;
  readonly kind: 'graceful' | 'crash' | 'silent';
  play(run: DeployedRun, node: SimNode): unknown;
}

/** What has happened. Times count from the due time. */
interface Incident {
  readonly outage: Outage;
  readonly outageMs: number;
  readonly exit: Exit;
  readonly exitMs: number;
  /** Whether the voter was paused, and whether it resumed before its exit. */
  readonly hangs: boolean;
  readonly wakes: boolean;
}

/** Longer than any run. */
const drain = 5_000;

/** Time for a member to notice a timeout, and to connect to the hung voter (rule 13.8). */
const hangCheckMs = 2_000;

const outages: Readonly<Record<string, Outage>> = {
  'no outage': { begin() {} },
  'a paused voter': { begin: (_, { voter }) => voter.pause() },
  'a paused member': { hidesVoter: true, begin: (_, { member }) => member.pause() },
  'a partition': {
    hidesVoter: true,
    needsHosts: true,
    begin: ({ deployment }, { voter }) => deployment.isolate([voter.id]),
  },
  // The new member never meets the voter.
  'a deploy in a partition': {
    hidesVoter: true,
    needsHosts: true,
    async begin(run, { member, voter }) {
      run.deployment.isolate([voter.id]);
      const next = run.deployment.add();
      await run.until(() => next.isUp, 10);
      await close(run, member, { drain });
    },
  },
};

const exits: Readonly<Record<string, Exit>> = {
  'the voter crashes': { of: 'voter', kind: 'crash', play: (run, node) => run.crash(node) },
  'the voter is killed': { of: 'voter', kind: 'crash', play: kill },
  'the voter is replaced': { of: 'voter', kind: 'graceful', play: replace },
  "the voter's host fails": { of: 'voter', kind: 'silent', play: failHost },
  'the member crashes': { of: 'member', kind: 'crash', play: (run, node) => run.crash(node) },
  'nobody exits': { of: 'member', kind: 'graceful', play() {} },
};

const story = { holdsNothing: true, isBrief: true, play, warm: 2 } as const;
const goals: Goals = [['only voter crashes', 'a run of a lost voter was not repeated']];

export const storiesOfPairs: Readonly<Record<string, DeployedStory>> = {
  'schedule-pair-with-dns': { ...story, goals, share: 2 },
  'schedule-pair-in-kubernetes': { ...story, goals, discovery: { source: 'kubernetes' }, share: 2 },
  'schedule-pair-on-one-host': {
    ...story,
    discovery: { source: 'folder' },
    goals: [['only voter crashes', 'survivor bootstraps', 'peer starts a run']],
  },
};

async function play(run: DeployedRun): Promise<void> {
  const { deployment, isFolder, sim } = run;
  const { random } = sim;
  const [outageName, outage] = random.pick(
    Object.entries(outages).filter(([, { needsHosts }]) => !(isFolder && needsHosts)),
  );
  const [exitName, exit] = random.pick(
    Object.entries(exits).filter(([, { kind }]) => !(isFolder && kind === 'silent')),
  );
  const jobs = new PairedJobs(run, `${outageName}, and ${exitName}`);
  await jobs.at(random.pick([-run.ms(0, 45), -run.ms(0, 12), run.ms(0, 0.02) - 5, run.ms(0, 3)]));
  const pair = { voter: run.pick('voter'), member: run.pick('member') };
  const outageMs = jobs.offsetMs;
  await outage.begin(run, pair);
  await run.pass(0, random.pick([0, 3, 15, 100, 100]));
  // A voter that wakes may start the run just before it exits.
  const hangs = pair.voter.isPaused;
  let wakes = hangs && random.chance(0.3);
  if (wakes) {
    pair.voter.resume();
    await run.pass(0, random.pick([0.005, 0.5, 5]));
  }
  const exitMs = jobs.offsetMs;
  const exited = deployment.instances.includes(pair[exit.of]) && exit.play(run, pair[exit.of]);
  await run.pass(0, random.pick([0, 15, 60]));
  // A paused voter that has not been killed yet handles its shutdown signal when it wakes.
  wakes ||= hangs && exit.kind === 'graceful' && pair.voter.isUp;
  sim.heal();
  await exited;
  jobs.onFaultsEnded();
  if (random.chance(0.3)) {
    await run.until(() => deployment.instances.every(isReady), 120);
    await run.pass(0, 15);
    await deployment.roll({ drain });
  }
  const doubt = doubtOf(run, { exit, exitMs, hangs, outage, outageMs, wakes });
  run.outcome = doubt ?? 'no run in doubt';
  const mayBeInterrupted = outageName !== 'no outage' && Math.abs(outageMs) < crashWindowMs;
  await jobs.check({ isInDoubt: doubt !== null, mayBeInterrupted });
}

/** Returns why a default job may report its run instead of starting it, or `null` if it may not. */
function doubtOf({ isFolder, sim }: DeployedRun, incident: Incident): string | null {
  const { exit, exitMs, hangs, outage, outageMs, wakes } = incident;
  if (exit.kind === 'crash' && Math.abs(exitMs) < crashWindowMs) return 'a crash at the due time';
  // On a single host, the job's file shows what the voter has started.
  if (isFolder || exit.of === 'member') return null;
  if (exit.kind === 'silent') return 'a silent host failure';
  if (outage.hidesVoter) return 'an exit that the member cannot see';
  // The member may have no new link yet, so it misses what the voter does after the pause.
  if (wakes) return 'an exit just after a pause';
  // A hang shows only once the link has timed out. Before that, it looks like a lost record.
  const isHangKnown = outageMs < -sim.mesh.lease - hangCheckMs;
  return hangs && !isHangKnown && exitMs > 0 ? 'a hang that begins near the due time' : null;
}

function kill({ deployment }: DeployedRun, { id }: SimNode): void {
  deployment.kill(id);
  deployment.add();
}

function failHost(run: DeployedRun, { id }: SimNode): void {
  run.deployment.kill(id, { lag: run.ms(0, 40), network: 'silent' });
  run.deployment.add();
}

async function replace(run: DeployedRun, node: SimNode): Promise<void> {
  await close(run, node, { drain });
  run.deployment.add();
}
