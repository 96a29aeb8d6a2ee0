/**
 * `npm run test:deploys` prints the deploy table for a release and for this version. It exits with
 * 1 if a deploy stalls, or if a row is worse than in the release.
 */

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { projectRoot } from '../../support/project-root.ts';
import { releases } from '../../support/released.ts';
import { readFlags, refuse, select } from '../../support/run-cases.ts';
import { type Setup, setups } from './setups.ts';
import { compileRelease } from './simulator.ts';
import { describeSummary, regressionsOf, type Summary } from './summary.ts';

/** The simulators before 0.4.0 have a different layout. */
const comparable = releases.filter(({ canSaveRuns }) => canSaveRuns);
const commits = comparable.map(({ commit }) => commit);

const flags = readFlags('[--seeds 16] [--release COMMIT]', {
  seeds: { type: 'string', default: '16' },
  release: { type: 'string', default: commits.at(-1) },
});
const seeds = Number(flags.seeds);
if (!Number.isInteger(seeds) || seeds < 1) {
  refuse(`--seeds must be a positive integer, received ${flags.seeds}`);
}
const release =
  comparable.find(({ commit }) => commit === flags.release) ??
  refuse(`--release must be one of ${commits.join(', ')}, received ${flags.release}`);
const selected = select(setups, flags);

const runReleased = startWorker(await compileRelease(release));
const runCurrent = startWorker(projectRoot());

console.log(`Each cell has the runs that lost locks, the longest time without a grant, the mean time
that three or more instances had one voter, and the runs with each type of warning.

| Setup (instances) | ${release.commit} | This version | Result |
| --- | --- | --- | --- |`);
for (const setup of selected) {
  const [released, current] = await Promise.all([runReleased(setup), runCurrent(setup)]);
  const worse = regressionsOf(current, released).join(', ');
  const isAccepted = setup.mayBeWorseThan?.includes(release.commit);
  if (worse && !isAccepted) process.exitCode = 1;
  const result = worse ? `${isAccepted ? 'accepted' : 'WORSE'}: ${worse}` : 'ok';
  const cells = [setup.name, describeSummary(released), describeSummary(current), result];
  console.log(`| ${cells.join(' | ')} |`);
}
process.exit();

function startWorker(directory: string): (setup: Setup) => Promise<Summary> {
  const workerData = { directory, seeds };
  const worker = new Worker(new URL('./worker.js', import.meta.url), { workerData });
  return async (setup) => {
    worker.postMessage(setup);
    const [summary] = await once(worker, 'message').catch((cause) => {
      throw new Error(`The row "${setup.name}" failed in ${directory}`, { cause });
    });
    return summary;
  };
}
