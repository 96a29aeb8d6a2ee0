/** The steps of a swarm's `requests` and `resets` options. A user's plan cannot contain them. */

import type { Host } from '../world/host.ts';
import type { FaultStep, When } from './fault.ts';

type AtPoint = Exclude<When, { readonly atMs: number }>;

/** A write's index among its occurrence's kinds of writes, and among its attempt's writes. */
export interface WritePosition {
  readonly kinds: number;
  readonly writes: number;
}

type Aim =
  /** Waits for the host's `nth` request. */
  | { readonly aim: 'request' }
  /** Waits for the `nth` kind of write. The fault goes to whichever host makes that write. */
  | { readonly aim: 'write'; readonly afterMs: number };

interface JobAim {
  /** Waits for a job's write with the index `nth`, or for the success of a job that has none. */
  readonly aim: 'job write' | 'job end';
  readonly counts: keyof WritePosition;
}

/** What a fault has hit. `write` is the kind of write, which a job's success does not have. */
export type Hit =
  | { readonly aim: 'hit'; readonly write: string }
  | {
      readonly aim: 'job hit';
      readonly job: string;
      readonly attempt: number;
      readonly write: string | undefined;
    };

export interface RequestStep extends FaultStep {
  readonly when: AtPoint & (Aim | JobAim | Hit);
}

/** A step that can hit each job once. */
export interface JobStep extends RequestStep {
  readonly when: AtPoint & JobAim;
}

/** Injects a step's fault at a host. Returns a function that ends it, or `null` if skipped. */
export type Inject = (host: Host, hit?: Hit) => (() => void) | null;

export function isRequestStep(step: FaultStep): step is RequestStep {
  return 'aim' in step.when;
}

export function isJobStep(step: FaultStep): step is JobStep {
  return isRequestStep(step) && (step.when.aim === 'job write' || step.when.aim === 'job end');
}
