/**
 * Decides whether the order of two grants is known. Frames order the events of different processes.
 * If a voter's records are missing, some grants are ordered only by imprecise wall clocks.
 */

import type { TimedEvent } from './replayed-core.ts';

export class GrantOrder {
  /** The clock skew to allow for. */
  readonly skewMs: number;
  /** The entries for the report's `unjudged` list. */
  readonly unjudged: readonly string[] = [];
  /** The event that is being replayed. */
  current: TimedEvent | undefined;
  readonly #lacksVoter: boolean;
  /** Each grant's position among the events of its process, by process and time. */
  readonly #positions = new Map<string, number>();

  /**
   * @param logs the events of each process
   * @param isPartial whether more is missing than the last moments of a killed process
   */
  constructor(
    logs: ReadonlyMap<string, readonly TimedEvent[]>,
    skewMs: number,
    isPartial: boolean,
  ) {
    this.skewMs = skewMs;
    this.#lacksVoter = [...logs.values()].some((log) => log.some(isUnrecordedVote));
    if (!isPartial || !this.#lacksVoter) return;
    // After a clock has been set, nothing shows which of its readings the other clocks agree with.
    const stepMs = Math.ceil(Math.max(...[...logs.values()].map(clockStepOf)));
    if (stepMs <= skewMs) return;
    this.skewMs += stepMs;
    this.unjudged = [
      `overlaps of less than ${this.skewMs} ms. A wall clock moved by ${stepMs} ms, and the ` +
        'records that would order the processes are missing',
    ];
  }

  onGrant(): void {
    if (!this.#lacksVoter || this.current === undefined) return;
    const { at, clock, process } = this.current;
    this.#positions.set(`${process} ${Math.round(at * 1_000)}`, clock[process] ?? 0);
  }

  /** Whether the current event may have happened before the grant that `process` made at `atUs`. */
  mayPrecede(process: string, atUs: number): boolean {
    if (!this.#lacksVoter || this.current === undefined) return false;
    const { at, clock } = this.current;
    // A carried-over lock has no position.
    const position = this.#positions.get(`${process} ${atUs}`) ?? Infinity;
    const follows = process === this.current.process || (clock[process] ?? 0) >= position;
    return !follows && Math.abs(at - atUs / 1_000) < this.skewMs;
  }
}

function isUnrecordedVote(event: TimedEvent): boolean {
  if (event.type !== 'step' || event.input.type !== 'frame' || event.cause !== null) return false;
  return event.input.frame.messages.some(({ type }) => type === 'vote');
}

/** Returns how far a process's wall clock has moved relative to its monotonic clock. */
function clockStepOf(log: readonly TimedEvent[]): number {
  const leads = Float64Array.from(log, ({ now, wall }) => wall - now).sort();
  return (leads.at(-1) ?? 0) - (leads[0] ?? 0);
}
