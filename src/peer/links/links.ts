/**
 * Keeps one link to every other peer that it can: accepts, dials, authenticates, redials, replaces.
 * It knows nothing of locks, and holds no timer: its driver calls `wake` at the moment
 * `nextWakeMs`.
 *
 * One link per pair. A peer is dialled when there is no link to it; when both dial at once, the
 * connection that the smaller id dialled stays (admission.ts). Whether a peer is waited for,
 * dialled or linked is the state of its remote (way.ts). Accepted connections are inbound'
 * (strangers.ts), and dialled ones the dials' (dials.ts), until both ends have proved who they are.
 */

import type { Incarnation, PeerId } from '../../protocol/model/ids.ts';
import type { OptionsDiffer } from '../../protocol/model/input.ts';
import type { Precedence } from '../../protocol/model/precedence.ts';
import { protocolVersions } from '../../protocol/wire/version.ts';
import { markAddresses } from '../handshake/address-marks.ts';
import { nonceBytes } from '../handshake/authentication.ts';
import {
  type HandshakeOptions,
  ListenerHandshake,
  type PeerIdentity,
} from '../handshake/handshake.ts';
import type { Objection } from '../handshake/handshake-messages.ts';
import type { Refused } from '../handshake/handshake-refusals.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection, Listener } from '../runtime/transport.ts';
import { type Applicant, findObjection } from './admission.ts';
import { refusedRedialMsMax, type Setback } from './backoff.ts';
import { Inbound } from './inbound.ts';
import { Outbound } from './outbound.ts';
import type { Refusal } from './refusal-reports.ts';
import { RefusalReports } from './refusal-reports.ts';
import type { LinkStatus, Remote } from './remote.ts';
import { Remotes, type RemotesOptions } from './remotes.ts';
import { TrackedTransport } from './tracked-transport.ts';

export interface LinksOptions extends RemotesOptions {
  /** Greater than that of every earlier start of this peer. */
  readonly incarnation: Incarnation;
  /** Whether this peer votes now; `null` if it is no voter. */
  precedence(): Precedence | null;
  /** Whether to accept connections, where the runtime's transport listens. */
  readonly listens: boolean;
  /** The mesh's secrets: each proves and is taken as proof, for rotation. At most 4; none: `[]`. */
  readonly secrets: readonly string[];
}

/**
 * What happens to the links. Called from the transport's callbacks and from `wake`, and never from
 * within `send`, `drop`, `status` or `close`; never after `close`. For each peer `onUp` and
 * `onDown` (or a `drop`) alternate.
 */
export interface LinksEvents {
  /** A link stands and both ends have proved who they are. */
  onUp(peer: PeerId, incarnation: Incarnation): void;
  /** It broke or was replaced. Not called for one that `drop` or `refuse` closed. */
  onDown(peer: PeerId, reason: string): void;
  /** The bytes are the receiver's until it returns. */
  onMessage(peer: PeerId, bytes: Uint8Array): void;
  /** A handshake failed or a peer sent nonsense; for the log, already limited in rate. */
  onRefused(refusal: Refusal): void;
  /** A peer of this mesh was refused, or refused this one, because its mesh options differ. */
  onDissenter(dissenter: Omit<OptionsDiffer, 'type'>, detail: string): void;
  /**
   * Another live process has our id: a peer has refused us for half a lease on end, and that
   * process may have a quorum. Fatal.
   */
  onDuplicate(detail: string): void;
  /** A peer has heard of a newer incarnation of us, so our wall clock was set back. */
  onStale(newest: Incarnation): void;
  /** A link that was full takes messages again. */
  onDrained(): void;
  /** `nextWakeMs` may have become sooner. */
  onScheduled(): void;
}

/**
 * A link with more bytes than this waiting to leave is full: the core keeps further messages until
 * they have left, so that what is sent is fresh, and the operating system always has enough to do.
 */
const fullBytes = 64 * 1024;

/** The least that a handshake may take: a loaded machine needs some time for it. */
const handshakeMsMin = 250;

/**
 * A connection that is silent in its handshake is given up after half a lease. Otherwise it would
 * keep two peers apart for many short leases.
 */
function handshakeTimeoutOf({ limits, mesh }: LinksOptions): number {
  return Math.min(limits.handshakeTimeoutMs, Math.max(handshakeMsMin, mesh.leaseMs / 2));
}

/** How long `close` lets what was sent leave before it cuts the connections. */
const closeMs = 1_000;

export class Links {
  readonly #options: LinksOptions;
  readonly #runtime: Runtime;
  readonly #events: LinksEvents;
  readonly #transport: TrackedTransport;
  readonly #remotes: Remotes;
  readonly #inbound: Inbound;
  readonly #outbound: Outbound;
  readonly #addressMarks: Uint8Array;
  readonly #reports = new RefusalReports();
  /** Peers whose links are full. */
  readonly #full = new Set<PeerId>();
  #listener: Listener | undefined;
  /** When `close` cuts what is left; `undefined` before `close`. */
  #cutAtMs: number | undefined;
  #toldDuplicate = false;
  #toldStale = false;

  constructor(options: LinksOptions, runtime: Runtime, events: LinksEvents) {
    this.#options = options;
    this.#runtime = runtime;
    this.#events = events;
    this.#transport = new TrackedTransport(runtime.transport);
    this.#addressMarks = markAddresses(options.mesh.voters, options.addresses);
    this.#remotes = new Remotes(options, runtime);
    this.#inbound = new Inbound(options.limits.strangersMax, {
      onLinked: (connection, peer) => this.#onLinked(connection, peer),
      onRefused: (connection, refused) => this.#onInboundRefused(connection, refused),
    });
    this.#outbound = new Outbound({
      transport: this.#transport,
      handshakeTimeoutMs: handshakeTimeoutOf(options),
      now: () => runtime.monotonic(),
      handshakeOptions: (connection) => this.#handshakeOptions(connection, 'us'),
      onLinked: (connection, peer) => this.#onLinked(connection, peer),
      onRefused: (remote, connection, refused) => this.#onDialRefused(remote, connection, refused),
      onFailed: (remote, reason) => this.#onDialFailed(remote, reason),
    });
  }

  /** Where peers may dial this one; `null` while it does not listen. */
  get url(): string | null {
    return this.#listener?.url ?? null;
  }

  /**
   * Listens, if so configured, and dials the voters.
   *
   * @throws {ConfigError} when the address cannot be listened on
   */
  async start(): Promise<void> {
    if (this.#options.listens) {
      const listener = await this.#transport.listen((connection) => this.#onAccepted(connection));
      if (this.#isClosed) await listener.close();
      else this.#listener = listener;
    }
    this.wake();
  }

  /** Peers whose links take no more messages until `onDrained`. */
  get full(): ReadonlySet<PeerId> {
    return this.#full;
  }

  /**
   * Sends to a peer; lost when there is no link to it. A link that is too slow for what was sent
   * before is closed.
   */
  send(peer: PeerId, bytes: Uint8Array): void {
    const state = this.#remotes.find(peer)?.state;
    if (state?.state !== 'up' || this.#isClosed) return;
    const { connection } = state;
    const most = this.#options.limits.backlogBytesMax;
    if (connection.backlog > most) {
      connection.destroy(`Too slow: more than ${most} bytes were unsent (limits.backlogBytesMax)`);
      return;
    }
    connection.send(bytes);
    if (connection.backlog > Math.min(fullBytes, most)) this.#full.add(peer);
  }

  /** Closes the link to a peer, if there is one, and dials anew after a while. */
  drop(peer: PeerId, reason: string): void {
    this.#drop(peer, 'lost', reason);
  }

  /**
   * The same for a peer that sent what it should not: reported, and dialled after a longer while.
   */
  refuse(peer: PeerId, detail: string): void {
    const address = this.#drop(peer, 'refused', detail);
    if (address !== undefined) this.#reportMalformed(peer, address, detail);
  }

  /** Does what has come due. Early and extra calls are harmless. */
  wake(): void {
    const nowMs = this.#runtime.monotonic();
    if (this.#cutAtMs !== undefined) {
      if (nowMs >= this.#cutAtMs) this.#transport.destroyAll('Peer closed');
      return;
    }
    this.#inbound.wake(nowMs);
    for (const remote of this.#remotes.voters()) {
      if (this.#isClosed || remote.wakeAtMs > nowMs) continue;
      if (remote.state.state === 'dialling') this.#outbound.expire(remote);
      else this.#outbound.start(remote, nowMs);
    }
  }

  /** The moment of the runtime's monotonic clock at which `wake` is next due. */
  nextWakeMs(): number | undefined {
    if (this.#cutAtMs !== undefined) return this.#transport.isIdle ? undefined : this.#cutAtMs;
    const wakeAtMs = Math.min(this.#inbound.wakeAtMs, this.#remotes.wakeAtMs);
    return wakeAtMs === Number.POSITIVE_INFINITY ? undefined : wakeAtMs;
  }

  /** How the remotes to the other voters stand, then those to members. */
  status(): readonly LinkStatus[] {
    return this.#remotes.all().map((remote) => remote.status());
  }

  /**
   * Closes everything, after what was sent has left: at the latest when `wake` is called a second
   * later, or when the transport gives up. No event comes after the call.
   */
  async close(): Promise<void> {
    if (this.#cutAtMs === undefined) {
      this.#cutAtMs = this.#runtime.monotonic() + closeMs;
      for (const remote of this.#remotes.all())
        remote.close('Peer closed', this.#runtime.monotonic());
      this.#inbound.destroy('Peer closed');
    }
    await this.#listener?.close();
    await this.#transport.idle();
  }

  get #isClosed(): boolean {
    return this.#cutAtMs !== undefined;
  }

  #onAccepted(connection: Connection): void {
    if (this.#isClosed) {
      connection.destroy('Peer closed');
      return;
    }
    const handshake = new ListenerHandshake(this.#handshakeOptions(connection, 'them'));
    const deadlineMs = this.#runtime.monotonic() + handshakeTimeoutOf(this.#options);
    this.#inbound.add(connection, handshake, deadlineMs);
    this.#events.onScheduled();
  }

  #onInboundRefused(connection: Connection, refused: Refused): void {
    if (this.#isClosed) return;
    this.#report(connection, refused);
    const remote = refused.peer === null ? undefined : this.#remotes.find(refused.peer);
    if (remote !== undefined) this.#checkOwnIdentity(remote, refused);
  }

  #onDialRefused(remote: Remote, connection: Connection, refused: Refused): void {
    if (this.#isClosed) return;
    remote.refused(refused, this.#runtime.monotonic());
    this.#report(connection, refused);
    this.#checkOwnIdentity(remote, refused);
    this.#events.onScheduled();
  }

  #onDialFailed(remote: Remote, reason: string): void {
    if (this.#isClosed) return;
    remote.ended('failed', reason, this.#runtime.monotonic());
    this.#events.onScheduled();
  }

  #onLinked(connection: Connection, peer: PeerIdentity): void {
    if (this.#isClosed) return;
    const remote = this.#remotes.take(peer.id);
    const before = remote.state;
    remote.linked(connection, peer, this.#runtime.monotonic());
    this.#full.delete(peer.id);
    this.#inbound.supersede(peer.id);
    this.#attach(remote, connection);
    if (before.state === 'dialling' && before.connection !== connection) {
      before.connection.destroy('Both peers dialled at once; the other connection stays');
    } else if (before.state === 'up') {
      const reason = `Replaced by a newer connection, from ${connection.remote}`;
      before.connection.close(reason);
      this.#events.onDown(peer.id, reason);
    }
    // The driver may have closed everything when it heard that the older link is down.
    if (this.#isUp(remote, connection)) this.#events.onUp(peer.id, peer.incarnation);
    this.#events.onScheduled();
  }

  #attach(remote: Remote, connection: Connection): void {
    const { peer } = remote;
    connection.attach({
      onOpen() {},
      onMessage: (bytes) => {
        if (!this.#isUp(remote, connection)) return;
        remote.heard(this.#runtime.monotonic());
        this.#events.onMessage(peer, bytes);
      },
      onDrain: () => {
        if (this.#isUp(remote, connection) && this.#full.delete(peer)) this.#events.onDrained();
      },
      onClose: (reason, misused) => {
        if (!this.#isUp(remote, connection)) return;
        this.#full.delete(peer);
        remote.ended(misused ? 'refused' : 'lost', reason, this.#runtime.monotonic());
        if (misused) this.#reportMalformed(peer, connection.remote, reason);
        this.#events.onDown(peer, reason);
        this.#events.onScheduled();
      },
    });
  }

  /** Whether that is the present link; what a former one still brings is ignored. */
  #isUp({ state }: Remote, connection: Connection): boolean {
    return !this.#isClosed && state.state === 'up' && state.connection === connection;
  }

  /** The other end of the link that it closed; `undefined` when there was none. */
  #drop(peer: PeerId, setback: Setback, reason: string): string | undefined {
    const remote = this.#remotes.find(peer);
    if (remote?.state.state !== 'up' || this.#isClosed) return undefined;
    const { connection } = remote.state;
    this.#full.delete(peer);
    remote.ended(setback, reason, this.#runtime.monotonic());
    connection.close(reason);
    return connection.remote;
  }

  #handshakeOptions(connection: Connection, dialledBy: Applicant['dialledBy']): HandshakeOptions {
    const { id, incarnation, mesh, secrets } = this.#options;
    return {
      id,
      incarnation,
      mesh,
      addresses: this.#addressMarks,
      precedence: this.#options.precedence,
      secrets,
      versions: protocolVersions,
      nonce: this.#runtime.randomBytes(nonceBytes),
      admit: (peer) => this.#admit({ peer, remoteAddress: connection.remote, dialledBy }),
    };
  }

  #admit(applicant: Applicant): Objection | null {
    const remote = this.#remotes.find(applicant.peer.id);
    if (applicant.dialledBy === 'us') remote?.answered(applicant.peer);
    return findObjection(applicant, {
      us: this.#options.id,
      mesh: this.#options.mesh,
      remote,
      hasRoom: this.#remotes.hasRoom,
      nowMs: this.#runtime.monotonic(),
    });
  }

  /** What a peer that we believe holds against us may be about more than this one handshake. */
  #checkOwnIdentity(remote: Remote, { objection, byUs, authenticated }: Refused): void {
    const { code, detail, newest } = objection;
    if (byUs || !authenticated || code === 'crossing') return;
    const isDuplicate = remote.refusedAsDuplicate(code, this.#runtime.monotonic());
    if (isDuplicate && !this.#blocksOtherQuorum && !this.#toldDuplicate) {
      this.#toldDuplicate = true;
      this.#events.onDuplicate(detail);
    }
    if (code !== 'stale-incarnation' || newest === null || this.#toldStale) return;
    this.#toldStale = true;
    this.#events.onStale(newest);
  }

  /** Whether the voters that are not linked are too few for a quorum of another process. */
  get #blocksOtherQuorum(): boolean {
    const { quorum, voters } = this.#options.mesh;
    const linked = [...this.#remotes.voters()].filter(({ state }) => state.state === 'up').length;
    return linked > voters.length - quorum;
  }

  #reportMalformed(peer: PeerId, remote: string, detail: string): void {
    this.#reportLimited({ code: 'malformed', detail, peer, remote, byUs: true }, true);
  }

  #report({ remote }: Connection, refused: Refused): void {
    const { objection, peer, byUs, authenticated, dissenter } = refused;
    const { code, detail } = objection;
    if (dissenter !== undefined) {
      const againInMs = refusedRedialMsMax + 2 * handshakeTimeoutOf(this.#options);
      this.#events.onDissenter({ ...dissenter, againInMs }, detail);
    }
    if (code !== 'crossing')
      this.#reportLimited({ code, detail, peer, remote, byUs }, authenticated);
  }

  #reportLimited(refusal: Omit<Refusal, 'suppressed'>, authenticated: boolean): void {
    const suppressed = this.#reports.take({ ...refusal, authenticated }, this.#runtime.monotonic());
    if (suppressed !== undefined) this.#events.onRefused({ ...refusal, suppressed });
  }
}
