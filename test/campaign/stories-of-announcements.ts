/**
 * Schedules around the announcement of a founder in a folder. A held link stands for a process that
 * is slow to read. Times are in seconds.
 */

import type { SimNode } from '../../src/sim/index.ts';
import type { DeployedRun, DeployedStory } from './deployed-run.ts';
import { cut, startFirstInLine, waitOf } from './stories-of-founding.ts';

const quiet = { discovery: { source: 'folder' }, holdsNothing: true, isBrief: true } as const;

/** Delays what a node sends to others. @returns what ends that */
function delay({ sim }: DeployedRun, from: SimNode, others: readonly SimNode[]): () => void {
  const links = others.map(({ id }) => sim.link(from.id, id));
  for (const link of links) link.hold();
  return () => {
    for (const link of links) link.release();
  };
}

/** A member answers the founder, and then reads an old report. Two voters have not left yet. */
async function readReportLate(run: DeployedRun): Promise<void> {
  const { voters } = run.deployment;
  const member = run.pick('member');
  const reporter = run.pick('voter');
  const slow = voters.filter((voter) => voter !== reporter);
  const reachVoters = cut(run, member, slow);
  await run.pass(1.5);
  const readReport = delay(run, reporter, [member]);
  await run.pass(0.3);
  for (const [at, voter] of voters.entries()) cut(run, voter, voters.slice(at + 1));
  const founder = startFirstInLine(run, 1);
  await run.at(() => founder.isUp && waitOf(founder) === 'discovery-delay', 4);
  await run.pass(0.245);
  const readAnnouncement = delay(run, founder, slow);
  await run.pass(0.01, 0.25);
  delay(run, member, [founder]);
  delay(run, founder, [member]);
  reachVoters();
  readReport();
  const calls = [member, founder].map(({ peer }) =>
    peer.acquire('y').then(async (lock) => {
      await run.pass(2);
      await lock.release();
    }),
  );
  await run.pass(0.05, 0.3);
  readAnnouncement();
  await run.pass(1);
  run.sim.heal();
  await run.within(25, Promise.all(calls));
}

export const storiesOfAnnouncements: Readonly<Record<string, DeployedStory>> = {
  'folder-late-report': { ...quiet, warm: 4, play: readReportLate },
};
