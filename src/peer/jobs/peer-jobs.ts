/** Builds the parts of one peer that run work on only one instance. */

import type { Recorded } from '../../protocol/model/output.ts';
import type { RunCoordinator, RunCoordinatorOptions } from '../api/singleton.ts';
import type { Pauses } from '../events/journal.ts';
import { Jobs } from './jobs.ts';
import { KeptResults } from './kept-results.ts';
import { RecordAccess, type RecordHost } from './record-access.ts';
import { createRunCoordinator } from './run-coordinator.ts';
import { RunOnce } from './run-once.ts';
import { Singletons } from './singleton.ts';

export interface PeerJobs {
  readonly singletons: Singletons;
  readonly runOnce: RunOnce;
  readonly kept: KeptResults;
  runCoordinator(options: RunCoordinatorOptions | undefined): RunCoordinator;
  onRecorded(result: Recorded): void;
  onRestarted(): void;
}

export function createJobs(ofPeer: RecordHost, pauses: Pauses): PeerJobs {
  const records = new RecordAccess(ofPeer);
  const host = { ...ofPeer, records, pauses };
  const jobs = new Jobs(host);
  const kept = new KeptResults(host);
  return {
    singletons: new Singletons(host, jobs),
    runOnce: new RunOnce(host, kept),
    kept,
    runCoordinator: (options) => createRunCoordinator(host, jobs, options),
    onRecorded: (result) => records.onRecorded(result),
    onRestarted: () => records.askAgain(),
  };
}
