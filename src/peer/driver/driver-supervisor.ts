/**
 * Keeps one core running. Replaces the core with a newer incarnation if other peers know a later
 * start of this peer, if the hybrid clock is too far ahead (rule 7.6), after a wait for the old
 * process (succession.ts), or if discovery moves the peer to another mesh.
 */

import { olderBy } from '../../protocol/links/record-ages.ts';
import { stampAt } from '../../protocol/model/clock.ts';
import type { MeshState } from '../../protocol/model/configuration.ts';
import {
  type Incarnation,
  incarnation,
  type PeerId,
  type Stamp,
  wallMs,
} from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { RecordSlot } from '../../protocol/model/record.ts';
import { ConfigError } from '../api/errors.ts';
import type { PeerWarning } from '../api/events.ts';
import { messageOf } from '../api/words.ts';
import { Succession } from '../connections/succession.ts';
import { setBackWarning, staleWarning } from '../events/warnings.ts';
import { oldProcessMsMax } from '../options/limits.ts';
import { type CoreContext, crashError } from './core-context.ts';
import { Driver, type DriverStart } from './driver.ts';
import { DurableState } from './durable-state.ts';

/** More than a hybrid clock can advance, by new tokens alone, before the end of a turn. */
const turnMs = 60_000;

/** What a peer brings to its next mesh. */
export interface Move {
  /** Where the hybrid clock of the new core starts at least. */
  readonly clock: Stamp;
  /** Only for a mesh whose founder gathers the locks (rule 13.17). */
  readonly keepsLocks?: boolean;
  /** The peers that may bring records to a founder. */
  readonly survivors?: readonly PeerId[];
}

type Restart = Partial<DriverStart> & Pick<Move, 'keepsLocks'>;

export class DriverSupervisor {
  readonly #context: CoreContext;
  driver: Driver;
  /** The latest start or restart. Never rejects. */
  #starting: Promise<void> = Promise.resolve();
  #closing: Promise<void> | undefined;

  constructor(context: CoreContext) {
    this.#context = context;
    this.driver = this.#createDriver(firstIncarnation(context), {
      succession: this.#createSuccession(),
    });
  }

  /**
   * Saves the incarnation before other peers can see it.
   *
   * @throws {ConfigError} when it cannot listen, or the state file cannot be written
   */
  async start(): Promise<void> {
    const started = this.#begin(this.driver);
    this.#starting = started.catch(() => {});
    await started;
  }

  /** Sends the waiting messages, and closes all links and the port. Never rejects. */
  close(): Promise<void> {
    this.#closing ??= this.#starting.then(async () => {
      const { options, port, runtime } = this.#context;
      this.driver.close();
      // The next process with a fixed id waits for the port. But a founder takes a closed port for
      // an ended process, so the last messages must leave before (rule 13.2).
      if (options.discovery === null) await port.close();
      await port.drain(runtime);
      await port.close();
    });
    return this.#closing;
  }

  /** Replaces the core with one in this mesh, or in none. It is a member, or the founder. */
  moveTo(state: MeshState | null, { clock, keepsLocks = false, survivors = [] }: Move): void {
    const isFounder = state?.configuration.voters.includes(this.#context.options.id) ?? false;
    const kept = state === null ? undefined : { state, promised: 0, isBound: false };
    const entry = {
      clock,
      isFounder,
      survivors,
      ...(keepsLocks && (isFounder ? { gathers: true } : { follows: true })),
    };
    this.#restart(this.driver.incarnation, null, { kept, entry, keepsLocks });
    // A founder must report its quorum before it answers another founder (rule 13.4).
    this.driver.tell({ type: 'wake' });
  }

  #createDriver(of: Incarnation, start: Partial<DriverStart>): Driver {
    return new Driver(this.#context, {
      ...start,
      incarnation: of,
      onStale: (newest) => this.#restart(newest, staleWarning(this.#context.options.id)),
      onClockAhead: (aheadMs) => this.#onClockAhead(aheadMs),
    });
  }

  #createSuccession(): Succession | undefined {
    const { log, options, runtime } = this.#context;
    const { id, listen, mesh } = options;
    if (options.discovery !== null) return undefined;
    // This process has the port, so the other process is not the old one of this instance.
    if (listen !== null && !('server' in listen)) return undefined;
    // Such a voter needs no link to grant locks, so it must close before its recovery ends.
    if (mesh.quorum === 1 && mesh.voters.includes(id)) return undefined;
    const message =
      `Another process is using the id ${id}. Waiting up to ${oldProcessMsMax / 1_000} s for ` +
      'it to exit. This is normal during a restart. If the other process is a separate ' +
      'instance, set the "id" option to a unique value on each instance.';
    return new Succession(runtime.monotonic(), mesh.leaseMs, {
      onWait: () => log.write('warn', message),
      onSucceeded: () => {
        this.#starting = this.#succeed();
      },
    });
  }

  /** Reads the state file again, because the old process has written it since this start. */
  async #succeed(): Promise<void> {
    const { durable, options, runtime } = this.#context;
    try {
      const { incarnation: last, kept, mark } = await DurableState.load(runtime.storage, options);
      durable.kept = kept;
      if (mark !== null && mark > (durable.mark ?? 0)) await durable.raise(mark);
      this.#restart(incarnation(Math.max(last, this.driver.incarnation)), null, {});
    } catch (error) {
      this.#context.onFatal(stateFileError(error));
    }
  }

  /** A hybrid clock never goes back, so a new core must start at the wall clock (rule 7.6). */
  #onClockAhead(aheadMs: number): void {
    const { durable, runtime } = this.#context;
    const old = this.driver;
    // This step may have more outputs, which must not count as outputs of the new core.
    runtime.endOfTurn(() => {
      if (this.driver !== old) return;
      durable.setBack(stampAt(wallMs(Math.floor(runtime.wall()) + aheadMs + turnMs)));
      this.#restart(old.incarnation, setBackWarning(aheadMs));
    });
  }

  #restart(newest: Incarnation, warning: PeerWarning | null, start?: Restart): void {
    if (this.#closing !== undefined) return;
    const old = this.driver;
    if (warning !== null) this.#context.warner.warn(warning);
    const keepsLocks = start?.keepsLocks === true;
    this.#context.onRestarting(keepsLocks);
    // The last step of the old core reports the locks that are no longer valid.
    old.close();
    const carry = keepsLocks ? old.node.carry : null;
    const inheritedInputs: Input[] = carry && carry.locks.length > 0 ? [carry] : [];
    this.driver = this.#createDriver(incarnation(newest + 1), start ?? { kept: old.node.kept });
    // This process may be the only one that still has a record (rule 14.7).
    const slots = recordsOf(old, this.driver.time.now);
    if (slots.length > 0) inheritedInputs.push({ type: 'inherit', slots });
    this.#starting = this.#beginNext(this.driver);
    this.#context.onRestarted(inheritedInputs);
  }

  async #beginNext(next: Driver): Promise<void> {
    const { options, port, runtime } = this.#context;
    // A peer that still has the old link would report a fixed id as a duplicate.
    if (options.discovery === null) await port.drain(runtime);
    try {
      if (this.#closing === undefined) await this.#begin(next);
    } catch (error) {
      this.#context.onFatal(error instanceof ConfigError ? error : crashError(error));
    }
  }

  async #begin(driver: Driver): Promise<void> {
    const { durable } = this.#context;
    await durable.begin(driver.incarnation).catch((error: unknown) => {
      throw stateFileError(error);
    });
    if (this.#closing === undefined) await driver.start();
  }
}

/** The old core has not seen the pause that may have ended it. */
function recordsOf(old: Driver, now: number): RecordSlot[] {
  const sinceMs = now - old.time.now;
  return old.node.records.all().map((slot) => olderBy(slot, sinceMs));
}

/**
 * A number greater than that of every earlier start. A state file guarantees this. Without one, the
 * wall clock decides, plus a random part for starts within one millisecond.
 */
function firstIncarnation({ durable, runtime }: CoreContext): Incarnation {
  const byClock =
    stampAt(wallMs(Math.floor(runtime.wall()))) + Math.floor(runtime.random() * 4_096);
  return incarnation(Math.max(byClock, durable.incarnation + 1));
}

function stateFileError(cause: unknown): ConfigError {
  if (cause instanceof ConfigError) return cause;
  return new ConfigError(`Cannot start peer: ${messageOf(cause)}`, { field: 'stateFile', cause });
}
