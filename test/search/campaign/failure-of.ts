/** Reports which check a run fails, if any. */

import { SimFailure, Violation } from '../../../src/sim/index.ts';
import { playRun } from './scenario.ts';

export interface Failure {
  readonly check: string;
  readonly message: string;
}

export function failureOf(name: string): Promise<Failure | null> {
  return playRun(name, { shrink: false }).then(() => null, asFailure);
}

/** @throws the error, unless it is the failure of a run */
export function asFailure(error: unknown): Failure {
  if (!(error instanceof SimFailure)) throw error;
  const { cause, source } = error;
  return { check: cause instanceof Violation ? cause.check : source, message: String(cause) };
}
