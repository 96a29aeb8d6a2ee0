/** The types of `peer.schedule`. */

/** One attempt at one due time. It is a plain object, so a unit test can make its own. */
export interface ScheduledRun {
  /** When the run was due. It is the same on all instances, and in all attempts. */
  readonly due: Date;
  /** The number of this attempt, from 1. */
  readonly attempt: number;
  /**
   * Aborts when the run loses its lock: after `maxHold`, after a fault, or when the `drain` of a
   * closing peer is over. The attempt has then failed, even if the work returns.
   */
  readonly signal: AbortSignal;
  /** The fencing token of that lock. Each later attempt has a greater token. */
  readonly token: number;
}

/** Options of `peer.schedule`. */
export interface ScheduleOptions {
  /**
   * A starting instance runs the latest due time if it was missed, and is less than so many
   * milliseconds old. After all instances have stopped, the mesh does not know whether that time
   * has run, and runs it again. So does the first deploy of a job. The work must therefore look
   * `due` up in your database.
   *
   * @default 0, a due time from before the call gets no first attempt
   */
  readonly catchUp?: number | undefined;
  /**
   * The longest time of one attempt, in milliseconds from the grant of its lock. Then its `signal`
   * aborts, and the attempt has failed. Without a limit, a run that hangs stops the job.
   *
   * @default no limit
   */
  readonly maxHold?: number | undefined;
  /**
   * How many further attempts follow a run that throws, crashes or loses its lock. The pauses
   * before them are 1 s, 4 s, 16 s, and then a minute. The next due time ends the attempts.
   *
   * The work must be safe to repeat: a run that cannot record its end is repeated too. If instances
   * have different values, the smaller one counts.
   *
   * @default 0, a due time starts at most once
   */
  readonly retries?: number | undefined;
  /**
   * The time zone of a cron text, such as `Europe/Berlin`. A daily time that a change of the clocks
   * skips runs at that change. A daily time that occurs twice runs once.
   *
   * @default 'UTC', and not the zone of the machine, because instances may differ
   */
  readonly timezone?: string | undefined;
}

/** A job that `peer.schedule` runs. It keeps the process alive until its stop. */
export interface Schedule extends AsyncDisposable {
  /** The name of the job, and of its lock. */
  readonly name: string;
  /** The next due time; `null` after `stop()` or `peer.close()`. */
  readonly next: Date | null;
  /**
   * This instance starts no more runs. The other instances go on. A running attempt is not aborted.
   *
   * @returns once the attempt of this instance has ended; at once within that attempt
   * @example
   * ```ts
   * const job = peer.schedule('tidy', 60_000, () => work());
   * await job.stop();
   * console.log(job.next); // => null
   * ```
   */
  stop(): Promise<void>;
}
