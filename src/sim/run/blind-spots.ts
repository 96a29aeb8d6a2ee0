/** Explains why a swarm's `requests` and `resets` may have missed a bug in a passing test. */

import { describeNames } from '../../peer/api/words.ts';
import { isSwarm } from '../faults/swarm.ts';
import type { JobWrites } from '../faults/unretried-runs.ts';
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
  /** For each job without retries, the most that any seed has seen. */
  readonly #unretried = new Map<string, JobWrites>();

  constructor(sim: ResolvedSim) {
    this.#sim = sim;
  }

  add({ hasSeenRequest, unretriedWrites }: OneRun): void {
    this.#hasSeenRequest ||= hasSeenRequest;
    for (const [job, writes] of unretriedWrites) {
      const known = this.#unretried.get(job) ?? writes;
      this.#unretried.set(job, {
        runs: Math.max(known.runs, writes.runs),
        kindsMax: Math.max(known.kindsMax, writes.kindsMax),
        hasSucceeded: known.hasSucceeded || writes.hasSucceeded,
      });
    }
  }

  /** Returns the notices. Each completes "The simulation passed, but". */
  describe(): readonly string[] {
    const { faults } = this.#sim;
    if (!isSwarm(faults) || !(faults.requests || faults.resets)) return [];
    if (!this.#hasSeenRequest) return [noRequest];
    const jobs = [...this.#unretried].flatMap(([job, it]) =>
      mayHaveUntestedWrites(it) ? job : [],
    );
    return [
      ...(faults.requests && needsAllNodes(this.#sim) ? [noTakeover] : []),
      ...(jobs.length > 0 ? [noRetries(jobs)] : []),
    ];
  }
}

function mayHaveUntestedWrites({ hasSucceeded, kindsMax, runs }: JobWrites): boolean {
  return runs === 1 && kindsMax > (hasSucceeded ? 1 : 0);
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
