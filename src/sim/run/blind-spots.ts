/** Explains why a swarm's `requests` and `resets` may have missed a bug in a passing test. */

import { describeNames } from '../../peer/api/words.ts';
import { isSwarm } from '../faults/swarm.ts';
import type { ResolvedSim } from '../options/resolve-sim.ts';
import type { OneRun } from './run-seed.ts';

const noRequest =
  'no node made a request, so the "requests" and "resets" options of swarm() had nothing to hit. ' +
  'Pass the calls of your mock or embedded database through sim.request().';

const noTakeover =
  'every node must vote for a lock, so none can take over from a paused node, and no write is ' +
  'ever late. Use three nodes with a majority quorum, or the "discovery" option.';

export class BlindSpots {
  readonly #sim: ResolvedSim;
  #hasSeenRequest = false;
  /** For each job without retries, the most runs with a write that any seed has had. */
  readonly #writingRunsMax = new Map<string, number>();

  constructor(sim: ResolvedSim) {
    this.#sim = sim;
  }

  add({ hasSeenRequest, writingRuns }: OneRun): void {
    this.#hasSeenRequest ||= hasSeenRequest;
    for (const [job, count] of writingRuns) {
      this.#writingRunsMax.set(job, Math.max(count, this.#writingRunsMax.get(job) ?? 0));
    }
  }

  /** Returns the notices. Each completes "The simulation passed, but". */
  describe(): readonly string[] {
    const { faults } = this.#sim;
    if (!isSwarm(faults) || !(faults.requests || faults.resets)) return [];
    if (!this.#hasSeenRequest) return [noRequest];
    const jobs = [...this.#writingRunsMax].flatMap(([job, count]) => (count === 1 ? job : []));
    return [
      ...(faults.requests && needsAllNodes(this.#sim) ? [noTakeover] : []),
      ...(jobs.length > 0 ? [noRetries(jobs)] : []),
    ];
  }
}

function needsAllNodes({ discovery, nodes }: ResolvedSim): boolean {
  const started = nodes.filter(({ isSpare }) => !isSpare);
  if (discovery !== null || started.length < 2) return false;
  return started.every(({ resolved }) => resolved.mesh.quorum === started.length);
}

function noRetries(jobs: readonly string[]): string {
  return (
    `${describeNames(jobs)} ran only once and without "retries", so a fault could end the run at ` +
    'its first write, and leave its other writes untested. Give the job at least four retries in ' +
    'this test, or let it run many times.'
  );
}
