/**
 * Runs the core of one incarnation: gives it inputs, carries out its outputs, and owns the timer.
 *
 *     links, calls, timer ──▶ tell ──▶ node.step ──▶ outputs, in order ──▶ links, state file, peer
 *
 * The messages of one turn of the event loop are sent at its end, in one frame for each peer, or
 * earlier by early-frames.ts. A bug in the core ends only this driver, which then calls `onFatal`
 * once.
 */

import { noStamp } from '../../protocol/model/clock.ts';
import {
  type ClaimId,
  type Incarnation,
  type PeerId,
  timeMs,
  wallMs,
} from '../../protocol/model/ids.ts';
import type { Input, Time } from '../../protocol/model/input.ts';
import type { DiscoveryStart, FixedIdsOptions, NodeOptions } from '../../protocol/model/options.ts';
import type { ClockAhead, Output, VoterState } from '../../protocol/model/output.ts';
import type { Precedence } from '../../protocol/model/precedence.ts';
import { resultPrefix } from '../../protocol/model/record.ts';
import { Node, type NodeSizes } from '../../protocol/node.ts';
import { addressBytesMax } from '../../protocol/wire/state.ts';
import { ConfigError } from '../api/errors.ts';
import { encodeFrame, parseFrame } from '../codec/frame-codec.ts';
import type { ConnectionsEvents } from '../connections/connections.ts';
import { Connections } from '../connections/connections.ts';
import type { LinkStatus } from '../connections/remote.ts';
import type { Succession } from '../connections/succession.ts';
import {
  clockAheadWarning,
  givesWayWarning,
  otherMeshWarning,
  refusedWarning,
  stateFileWarning,
} from '../events/warnings.ts';
import { defaultId, type ResolvedOptions } from '../options/resolve-options.ts';
import { Alarm } from '../runtime/alarm.ts';
import type { Runtime, WatchedCore } from '../runtime/runtime.ts';
import { type CoreContext, crashError, noteMark } from './core-context.ts';
import { Departures } from './departures.ts';
import type { Unsaved } from './durable-state.ts';
import { EarlyFrames } from './early-frames.ts';
import { type Interruption, Interruptions } from './interruptions.ts';

/** What a new core takes over, and how it asks to be replaced. */
export interface DriverStart {
  readonly incarnation: Incarnation;
  /** Set if this core may have to wait for the old process with its id. */
  readonly succession?: Succession | undefined;
  /** What the last core knew of changes of the mesh, so that it keeps its promises (rule 12.16). */
  readonly kept?: Node['kept'];
  /** Set for the first core in a mesh that discovery has found. */
  readonly entry?: DiscoveryStart;
  /** Other peers know a newer incarnation of this peer. */
  onStale(newest: Incarnation): void;
  /** The hybrid clock of this peer is too far ahead of its wall clock. */
  onClockAhead(aheadMs: number): void;
}

/** What other parts of the peer may read of the core. To change the core, they call `tell`. */
export type NodeView = Readonly<
  Pick<
    Node,
    | 'awaited'
    | 'carry'
    | 'clock'
    | 'gathered'
    | 'hasEntriesOf'
    | 'hasOldPeer'
    | 'kept'
    | 'records'
    | 'tables'
    | 'voters'
    | 'wishView'
  >
>;

const flush = { type: 'flush' } as const;

export class Driver implements WatchedCore {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  /** By the monotonic clock. */
  readonly startedMs: number;
  readonly #context: CoreContext;
  readonly #runtime: Runtime;
  readonly #start: DriverStart;
  readonly #unsaved: Unsaved;
  readonly #node: Node;
  readonly #links: Connections;
  readonly #alarm: Alarm;
  /** The outputs of steps that listeners caused while earlier outputs were carried out. */
  readonly #laterOutputs: Output[] = [];
  #isCarryingOut = false;
  /** The time of the latest step. */
  #lastTime: Time;
  readonly #interruptions: Interruptions;
  /** When this driver should run next, unless something happens before. */
  #expectedAt = Number.POSITIVE_INFINITY;
  #isTurnOpen = false;
  readonly #early = new EarlyFrames();
  readonly #departures: Departures;
  /** Whether messages of earlier turns wait, because a frame or a link was full. */
  #isBehind = false;
  #announced: Promise<void> | null = null;
  #hasEnded = false;
  #stepping: Input | null = null;

  constructor(context: CoreContext, start: DriverStart) {
    const { incarnation, succession } = start;
    const { options, runtime, warner } = context;
    this.#context = context;
    this.peer = options.id;
    this.incarnation = incarnation;
    this.startedMs = runtime.monotonic();
    this.#runtime = runtime;
    this.#start = start;
    this.#departures = new Departures(runtime);
    this.#unsaved = {
      clock: runtime,
      onSaved: (input) => this.tell(input),
      onFailed: (error) =>
        this.#guard(() => {
          warner.warnSeldom(stateFileWarning(error));
          this.#openTurn();
        }),
    };
    this.#alarm = new Alarm(runtime, () => this.#onAlarm());
    this.#lastTime = this.#time();
    this.#interruptions = new Interruptions(context.mesh, this.#lastTime, context.journal);
    const core = { options: nodeOptionsOf(context, start), time: this.#lastTime };
    this.#node = new Node(core.options, core.time);
    runtime.watcher?.onStart?.(this, core);
    context.mesh.adopt(this.#node.mesh);
    const { id, secrets, linkLimits: limits } = options;
    const { mesh, observers, port } = context;
    const precedence = (): Precedence | null => this.#node.precedence;
    this.#links = new Connections(
      { id, incarnation, limits, mesh, observers, port, precedence, secrets, succession },
      runtime,
      this.#linksEvents(),
    );
  }

  /** Whether this voter waits for voters with other mesh options (rule 7.7). */
  get givesWay(): boolean {
    return this.#node.precedence === 'gives-way';
  }

  /**
   * Starts to listen and to dial.
   *
   * @throws {ConfigError} when it cannot listen
   */
  async start(): Promise<void> {
    this.tell({ type: 'wake' });
    const { options, port } = this.#context;
    // The old process may still have the port, and no dial must take its links. Discovery has
    // unique ids, and opens the port when it can.
    if (options.listen !== null && options.discovery === null) await port.open();
    this.#links.start();
    this.#openTurn();
  }

  /**
   * Gives one input to the core, and carries out its outputs.
   *
   * @param maySend whether a frame may leave within this call. Not if a signal has yet to abort
   */
  tell(input: Input, maySend = true): void {
    if (!this.#tryToEnter()) return;
    try {
      const hasOutputs = this.#step(input);
      // The application must get all outputs of a step, such as losses, before a frame leaves.
      const mayLeave = maySend && !hasOutputs && !this.#isCarryingOut && this.#node.unsent;
      if (mayLeave && this.#early.countInput(input, this.#links)) this.#flush();
      this.#openTurn(this.#lastTime);
    } catch (error) {
      this.#crash(error);
    }
    if (input.type !== 'release' || this.#hasEnded || !this.#node.unsent) return;
    this.#departures.add(this.#isBehind);
  }

  /** Resolves once the releases of this turn have been sent. One promise serves all of them. */
  sent(): Promise<void> {
    return this.#departures.sent;
  }

  /** Resolves once the news of the latest grants has left; `null` if it has (rule 5.11). */
  get announced(): Promise<void> | null {
    return this.#announced;
  }

  get time(): Time {
    return this.#lastTime;
  }

  /** A recent pause or clock jump that may have ended leases. */
  get interruption(): Interruption | null {
    return this.#interruptions.recent();
  }

  /** Notes a pause that has just ended, and from now on each one of twice `everyMs` or more. */
  checkPauses(everyMs: number): void {
    const { pauses } = this.#context.journal;
    this.#interruptions.note(this.#time(), this.#expectedAt);
    if (everyMs >= pauses.checkEveryMs) return;
    pauses.checkEveryMs = everyMs;
    this.#openTurn();
  }

  holds(claim: ClaimId): boolean {
    return this.#mayHold && this.#node.holds(claim, this.#time());
  }

  get sizes(): NodeSizes {
    return this.#node.sizes;
  }

  /** How long the claim stays held if no voter renews it; 0 if the claim is not held. */
  validForMs(claim: ClaimId): number {
    return this.#mayHold ? this.#node.validForMs(claim, this.#time()) : 0;
  }

  voterState(voter: PeerId): VoterState {
    return this.#hasEnded ? 'unlinked' : this.#node.voterState(voter);
  }

  get node(): NodeView {
    return this.#node;
  }

  /** For the messages of observers and discovery, which do not pass through the core. */
  get links(): Pick<Connections, 'toReporter' | 'write' | 'send'> {
    return this.#links;
  }

  linkStatus(): readonly LinkStatus[] {
    return this.#links.status();
  }

  /** Releases the cached locks, and sends all waiting messages now. */
  retire(): void {
    this.tell({ type: 'retire' });
    this.#guard(() => {
      while (this.#node.unsent) this.#step(flush);
    });
  }

  /** Sends the waiting messages, and closes all links. */
  close(): void {
    this.retire();
    this.#end(null);
    this.#links.close();
  }

  #linksEvents(): ConnectionsEvents {
    const { discoveryHooks, journal, log, options, warner } = this.#context;
    return {
      onSeeker: (connection) => discoveryHooks()?.onSeeker(connection),
      onUp: (peer, of, version) =>
        this.#guard(() => {
          log.write('debug', 'Linked', { other: peer });
          discoveryHooks()?.onLinkUp(peer);
          this.tell({ type: 'link-up', peer, incarnation: of, version });
        }),
      onDown: (peer, reason) =>
        this.#guard(() => {
          log.write('debug', `Connection lost: ${reason}`, { other: peer });
          this.tell({ type: 'link-down', peer });
        }),
      onMessage: (peer, bytes, remote) => this.#guard(() => this.#receive(peer, bytes, remote)),
      onRefused: (refusal) =>
        this.#guard(() => {
          // With discovery, voters end and addresses are reused all the time.
          if (options.discovery && ['wrong-peer', 'mesh'].includes(refusal.code)) return;
          journal.noteRefusal(refusal);
          warner.warn(refusedWarning(refusal));
        }),
      onOptionsMismatch: (mismatch, detail) =>
        this.#guard(() => {
          const before = this.givesWay;
          this.tell({ type: 'options-differ', ...mismatch });
          if (this.givesWay && !before) warner.warn(givesWayWarning(detail));
        }),
      onDuplicate: (detail) =>
        this.#guard(() => {
          // With discovery, only an older core of this process can have this id.
          if (options.discovery !== null) return;
          this.#context.onFatal(new ConfigError(`Closed this peer: ${detail}`, { field: 'id' }));
        }),
      onStale: (newest) => this.#guard(() => this.#start.onStale(newest)),
      onDrained: () => this.#guard(() => this.#openTurn()),
      onScheduled: () =>
        this.#guard(() => {
          this.#openTurn();
          if (this.#context.mesh.founded !== 0) discoveryHooks()?.onNews();
        }),
    };
  }

  #receive(peer: PeerId, bytes: Uint8Array, remote: string): void {
    const isNote = bytes[0] === noteMark;
    if (isNote && this.#context.discoveryHooks()?.onNote(peer, bytes, remote)) return;
    const parsed = parseFrame(bytes);
    if (parsed.ok) {
      this.tell({ type: 'frame', peer, frame: parsed.frame });
      return;
    }
    this.#links.refuse(peer, parsed.error);
    this.tell({ type: 'link-down', peer });
  }

  /** @returns whether the step had outputs */
  #step(input: Input): boolean {
    const time = this.#time();
    this.#lastTime = time;
    this.#interruptions.note(time, this.#expectedAt);
    this.#stepping = input;
    const outputs = this.#node.step(input, time);
    this.#stepping = null;
    this.#runtime.watcher?.onStep(this, { input, time, outputs });
    this.#runtime.meter?.onStep(input, outputs);
    if (outputs.length === 0) return false;
    if (announcesGrant(outputs) && this.#links.hasBacklog) this.#announceNextTurn();
    this.#carryOut(outputs);
    return true;
  }

  /** Behind a backlog, a TLS socket keeps the frame for one turn, which a holder may block. */
  #announceNextTurn(): void {
    const announced = new Promise<void>((resolve) => {
      this.#runtime.endOfTurn(() => {
        if (this.#announced === announced) this.#announced = null;
        resolve();
        this.#runtime.watcher?.onSent?.();
      });
    });
    this.#announced = announced;
  }

  /** Keeps the outputs in order, although a listener may call `tell` again. */
  #carryOut(outputs: readonly Output[]): void {
    if (this.#isCarryingOut) {
      for (const output of outputs) this.#laterOutputs.push(output);
      return;
    }
    this.#isCarryingOut = true;
    try {
      for (const output of outputs) this.#perform(output);
      // The array may grow during this loop. `shift` would move all its items each time.
      for (const output of this.#laterOutputs) this.#perform(output);
    } finally {
      if (this.#laterOutputs.length > 0) this.#laterOutputs.length = 0;
      this.#isCarryingOut = false;
    }
  }

  #perform(output: Output): void {
    if (this.#hasEnded) return;
    // The old process still votes, and owns the state file.
    const isOfVoter =
      output.type === 'persist' || output.type === 'save' || output.type === 'voter';
    if (isOfVoter && this.#start.succession?.hasWaited) return;
    switch (output.type) {
      case 'configuration': {
        const { type: _, ...state } = output;
        this.#context.mesh.adopt({ ...state, origin: this.#node.mesh.origin });
        this.#links.onMeshChanged();
        return this.#context.onOutput(output);
      }
      case 'frame':
        return this.#links.send(output.to, encodeFrame(output.frame));
      case 'unlink':
        this.#context.log.write('debug', `Connection closed: ${output.reason}`, {
          other: output.peer,
        });
        if (output.reason === 'mesh' && this.#context.mesh.hasFixedIds) {
          this.#context.warner.warnSeldom(otherMeshWarning(output.peer));
        }
        return this.#links.drop(output.peer, output.reason);
      case 'clock-ahead':
        return this.#onClockAhead(output);
      case 'persist':
      case 'save':
        return this.#context.durable.save(output, this.#unsaved);
      default:
        return this.#context.onOutput(output);
    }
  }

  /** Closes the link before the core's `unlink` does, so that the reason names the difference. */
  #onClockAhead({ peer, aheadMs }: ClockAhead): void {
    if (peer === this.peer) return this.#start.onClockAhead(aheadMs);
    const detail = `clock of ${peer} is ${aheadMs} ms ahead of the wall clock of ${this.peer}`;
    this.#links.drop(peer, { code: 'clock-ahead', detail, aheadMs });
    const { options, warner } = this.#context;
    warner.warnSeldom(clockAheadWarning(peer, { aheadMs, allowedMs: options.maxClockAheadMs }));
  }

  /**
   * Sends the waiting messages and sets the timer, at the end of this turn.
   *
   * @param begun when the turn began. The idle time before it must not count as a pause
   */
  #openTurn(begun: Time = this.#time()): void {
    if (this.#isTurnOpen || this.#hasEnded) return;
    this.#isTurnOpen = true;
    this.#expectedAt = Math.min(this.#expectedAt, begun.now);
    this.#runtime.endOfTurn(() => this.#guard(() => this.#endTurn()));
  }

  /** @returns whether a frame has left */
  #flush(): boolean {
    if (!this.#node.unsent) return false;
    const { full } = this.#links;
    return this.#step(full.size === 0 ? flush : { ...flush, full: [...full] });
  }

  #endTurn(): void {
    this.#context.onTurnEnding();
    if (this.#hasEnded) return;
    this.#isTurnOpen = false;
    this.#early.endTurn();
    const hadBacklog = this.#departures.isOpen && this.#links.hasBacklog;
    const hasSent = this.#flush();
    this.#isBehind = this.#node.unsent;
    // Later turns send the remaining messages. Full links must drain first.
    const goesOn = hasSent && this.#isBehind;
    if (goesOn) this.#openTurn();
    // A TLS socket takes one frame in a turn. An exit would lose this frame, or its own releases.
    if (this.#departures.isOpen && (!goesOn || this.#departures.isBehind))
      this.#departures.depart(hadBacklog || this.#links.hasBacklog ? 'next-turn' : 'now');
    const wakeAt = this.#nextWakeAt();
    this.#expectedAt = wakeAt ?? Number.POSITIVE_INFINITY;
    if (!this.#hasEnded) this.#alarm.set(wakeAt);
  }

  #onAlarm(): void {
    this.#guard(() => {
      this.#links.wake();
      this.#context.durable.retry(this.#unsaved);
    });
    this.tell({ type: 'wake' });
  }

  #nextWakeAt(): number | undefined {
    const nodeWake = this.#node.nextWake();
    const never = Number.POSITIVE_INFINITY;
    const at = Math.min(
      // The core's clock runs up to 1 ms ahead of the runtime's: see #time.
      nodeWake === undefined ? never : nodeWake - 1,
      this.#links.nextWakeMs() ?? never,
      this.#unsaved.retryAtMs ?? never,
    );
    if (at === never) return undefined;
    return Math.min(at, this.#lastTime.now + this.#context.journal.pauses.checkEveryMs);
  }

  /** In whole milliseconds, and never 0, which means "none" in a frame. */
  #time(): Time {
    return {
      now: timeMs(Math.floor(this.#runtime.monotonic()) + 1),
      wall: wallMs(Math.floor(this.#runtime.wall())),
    };
  }

  /** A read of `lock.held` must call no listener, so this does not end the driver. */
  get #mayHold(): boolean {
    return !this.#hasEnded && this.#context.discoveryHooks()?.hasSlept() !== true;
  }

  /** After a long pause, discovery ends this driver before it can grant a lock (rule 13.9). */
  #tryToEnter(): boolean {
    if (!this.#hasEnded) this.#context.discoveryHooks()?.checkPause();
    return !this.#hasEnded;
  }

  /** An exception in `act` is a bug in lockmesh. It ends this driver, and not the process. */
  #guard(act: () => void): void {
    if (!this.#tryToEnter()) return;
    try {
      act();
    } catch (error) {
      this.#crash(error);
    }
  }

  #crash(error: unknown): void {
    this.#end(error);
    this.#context.onFatal(crashError(error));
  }

  #end(error: unknown): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#alarm.cancel();
    this.#departures.depart('next-turn');
    this.#runtime.watcher?.onEnd?.(this, { time: this.#time(), error, input: this.#stepping });
  }
}

/** Such frames are the last outputs of their step. */
function announcesGrant(outputs: readonly Output[]): boolean {
  return outputs.at(-1)?.type === 'frame' && outputs.some(({ type }) => type === 'granted');
}

/** The options of one core: those of its peer, and what earlier cores have left. */
function nodeOptionsOf(
  { durable, mesh: { hasFixedIds }, options }: CoreContext,
  { entry, incarnation, kept = hasFixedIds ? durable.kept : undefined }: DriverStart,
): NodeOptions {
  const { id, mesh, prepareTimeoutMs, deadlockProbeMs, maxClockAheadMs, limits } = options;
  const { mark: durableMark, setBackFrom } = durable;
  return {
    ...mesh,
    id,
    incarnation,
    prepareTimeoutMs,
    deadlockProbeMs,
    maxClockAheadMs,
    limits,
    durableMark,
    resultPrefix,
    // A founder has no other voter to recover from. It has merged the clocks of all reports.
    ...(setBackFrom !== undefined && entry === undefined && { setBackFrom }),
    ...(hasFixedIds && { fixedIds: fixedIdsOf(options) }),
    ...(kept !== undefined && { kept }),
    ...(options.discovery !== null && { discovery: entry ?? { clock: noStamp, isFounder: false } }),
  };
}

function fixedIdsOf({ addresses, id, listen, mesh, ownUrl }: ResolvedOptions): FixedIdsOptions {
  // Only other peers dial a voter's own url, and they cannot use one that means "this machine".
  const isOwnUsable = !meansThisMachine(ownUrl) || [...addresses.values()].every(meansThisMachine);
  const urls = mesh.voters.map((voter) => addresses.get(voter) ?? (isOwnUsable ? ownUrl : ''));
  // A peer without `id` and `voters` listens for observers, and expects no other voter (rule 16.6).
  const listens = listen !== null && (id !== defaultId || ownUrl !== '');
  return { addresses: urls.map((url) => (isShareable(url) ? url : '')), listens };
}

/** Unlike `isLoopback`, this takes a url, and is true for `0.0.0.0` and `[::]`, too. */
function meansThisMachine(url: string): boolean {
  return /^wss?:\/\/(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])(?![\w.-])/i.test(url);
}

/** A password or a token in a url must reach no other peer, trace or state file. */
function isShareable(url: string): boolean {
  return !/[@?]/.test(url) && Buffer.byteLength(url) <= addressBytesMax;
}
