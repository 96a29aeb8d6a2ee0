/**
 * The warnings of a peer. Unauthenticated clients cannot fill the log, because `RefusalReports` or
 * `Warner` limits the rate of the warnings that they cause.
 */

import type { PeerWarning } from '../api/events.ts';
import { printable } from '../api/printable.ts';
import { cureOfRefusal } from '../api/rollout-text.ts';
import { describeNames, messageOf } from '../api/words.ts';
import type { Refusal } from '../connections/refusal-reports.ts';
import { folderLine } from '../options/cluster-worker.ts';
import { RateLimit } from '../runtime/rate-limit.ts';
import type { OtherLonePeer } from '../runtime/runtime.ts';
import type { Emitter } from './emitter.ts';
import type { Log } from './log.ts';
import type { VoterView } from './missing-quorum.ts';

/** At most one warning of a kind about a peer in this time. */
const intervalMs = 10_000;

/** Logs and emits warnings. */
export class Warner {
  readonly #log: Log;
  readonly #emitter: Emitter;
  readonly #monotonic: () => number;
  readonly #limit = new RateLimit(intervalMs);

  constructor(log: Log, emitter: Emitter, monotonic: () => number) {
    this.#log = log;
    this.#emitter = emitter;
    this.#monotonic = monotonic;
  }

  warn(warning: PeerWarning, level: 'warn' | 'error' = 'warn'): void {
    const { type, message, peer, cause, job, due, attempt } = warning;
    const fields = {
      type,
      ...(peer && { other: peer }),
      ...(job !== undefined && { job }),
      ...(due && { due: due.toISOString() }),
      ...(attempt && { attempt }),
      ...(cause !== undefined && { err: cause }),
    };
    this.#log.write(level, message, fields);
    if (type === 'singleton' || type === 'job-failed') this.#log.onCaught?.(cause, 'work');
    this.#emitter.emit('warning', { ...warning, message: printable(message) });
  }

  /** Like `warn`, with a rate limit for each pair of the warning's type and `about`. */
  warnSeldom(warning: PeerWarning, about: string = warning.peer ?? ''): void {
    const suppressed = this.#limit.pass(`${warning.type} ${about}`, this.#monotonic());
    if (suppressed === null) return;
    this.warn({ ...warning, message: withSuppressed(warning.message, suppressed) });
  }
}

export function refusedWarning(refusal: Refusal): PeerWarning {
  const { byUs, cause, code, detail, peer, remote, suppressed } = refusal;
  const who = peer === null ? remote : `${peer} at ${remote}`;
  const act = byUs ? `Refused ${who}` : `Was refused by ${who}`;
  const cure = cause.option && cureOfRefusal(cause.option);
  const message = withSuppressed(
    `${act}: ${detail} (${code})${cure ? `. ${cure}` : ''}`,
    suppressed,
  );
  const type = byUs && code === 'malformed' ? 'malformed' : 'refused';
  return { type, message, ...(peer !== null && { peer }) };
}

/** By how much a clock is ahead, and by how much it may be. */
export interface Lead {
  readonly aheadMs: number;
  readonly allowedMs: number;
}

export function clockAheadWarning(peer: string, { aheadMs, allowedMs }: Lead): PeerWarning {
  const message =
    `Closed the link to ${peer}: the clock for its tokens is ${aheadMs} ms ahead of the wall ` +
    `clock of this machine. maxClockAhead allows ${allowedMs} ms. Check the wall clocks of both ` +
    `machines. If both are right and ${peer} does not return, set maxClockAhead above ` +
    `${aheadMs} ms on all peers.`;
  return { type: 'clock-ahead', message, peer };
}

export interface MissingVoters {
  readonly why: string;
  readonly voters: readonly VoterView[];
  /** How many votes decide on a name. */
  readonly quorum: number;
  /** Whether the peer has never been ready. */
  readonly isFirst: boolean;
}

export function noQuorumWarning({ why, voters, quorum, isFirst }: MissingVoters): PeerWarning {
  const others = voters.filter(({ self }) => !self);
  const isVoter = others.length < voters.length;
  const isAlone = others.length > 0 && others.every(isNotStarted);
  // A voter gets this advice from `givesWayWarning`.
  const isOdd = !isVoter && others.some(({ fault }) => fault === 'mesh');
  const advice = isOdd ? howToChange : isFirst && isVoter && isAlone ? startTogether : null;
  const hint = advice === null ? '' : ` ${advice}`;
  // With `replicas`, the remaining voters can be a quorum for some names.
  const isPartial = voters.filter(({ state }) => state === 'voting').length >= quorum;
  const effect = isPartial ? 'Some locks cannot be granted' : 'No lock can be granted';
  return { type: 'no-quorum', message: `${effect}: ${why}.${hint}` };
}

/** Whether a dial failed because the listener, the host or its name does not exist yet. */
function isNotStarted({ fault }: VoterView): boolean {
  return fault === 'connection-refused' || fault === 'no-route' || fault === 'unresolved';
}

const howToChange =
  'Restart each changed peer with the old options. The warning of the type refused says how to ' +
  'change them.';

const startTogether =
  'If an orchestrator starts each instance only after the one before is ready, let it start all ' +
  'at once. For a Kubernetes StatefulSet, set podManagementPolicy: Parallel, and ' +
  'publishNotReadyAddresses: true on its Service.';

/** A call that waits, and a lock that its caller holds. */
export interface NestedCall {
  readonly wanted: string;
  readonly held: readonly string[];
  /** The places of the waiting call and of the call that got the lock; `null` if unknown. */
  readonly inner: string | null;
  readonly outer: string | null;
  /** Whether the call waits for that very lock. */
  readonly isOwn: boolean;
}

export function nestedWarning({ wanted, held, inner, outer, isOwn }: NestedCall): PeerWarning {
  const problem = isOwn
    ? 'waits within a callback that holds this lock. If the callback waits for the call, the ' +
      'call fails after a lease: use the lock object of the callback instead.'
    : `waits while its caller holds ${describeNames(held)}, which other calls wait for. If all ` +
      'holders wait for each other, none of them goes on: release first, or set a timeout.';
  const message =
    `A call for ${wanted} ${problem} If the holder does not wait for the call, set holding: []. ` +
    `The call is at ${inner ?? 'an unknown place'}. ` +
    `The held lock was requested at ${outer ?? 'an unknown place'}.`;
  return { type: 'reentrant', message };
}

export function singletonWarning(name: string, cause: unknown): PeerWarning {
  const why = messageOf(cause);
  const message = `Singleton ${JSON.stringify(name)} failed, and will run again soon: ${why}`;
  return { type: 'singleton', message, cause, job: name };
}

export function stateFileWarning(cause: unknown): PeerWarning {
  const effect = 'This voter retries every second, and casts no new votes until a write succeeds.';
  return { type: 'state-file', message: `${messageOf(cause)}. ${effect}`, cause };
}

export function traceWarning(cause: unknown): PeerWarning {
  const why = messageOf(cause);
  return { type: 'trace', message: `The trace of this peer is not complete: ${why}`, cause };
}

export function setBackWarning(aheadMs: number): PeerWarning {
  const message =
    `Restarted this peer within its process: the clock for its tokens was ${aheadMs} ms ahead of ` +
    'the wall clock of this machine. The locks that it held are lost. It votes again once enough ' +
    'other voters have answered.';
  return { type: 'restarted', message };
}

export function staleWarning(id: string): PeerWarning {
  const message =
    `Peer ${id} restarts within its process, and loses its locks: other peers know of a newer ` +
    `start of ${id}. Check that no other process uses this id. If the clock of this machine was ` +
    'set back, set stateFile.';
  return { type: 'restarted', message };
}

export function givesWayWarning(detail: string): PeerWarning {
  const message =
    `This voter does not vote, because a running voter has other mesh options: ${detail}. ` +
    howToChange;
  return { type: 'mesh-options', message };
}

export function otherMeshWarning(peer: string): PeerWarning {
  const message =
    `Closed the link to ${peer}: it runs in another mesh, with other voters. Both meshes can ` +
    'grant the same lock. If they are one service, stop the peers of one mesh. Otherwise, give ' +
    'each service its own mesh name, and check the urls in voters.';
  return { type: 'refused', message, peer };
}

export function certificateWarning(): PeerWarning {
  const message =
    'Other peers refuse the certificate in tls.cert when this peer connects to them, because its ' +
    'extended key usage allows servers only. Use a certificate that also allows client ' +
    'authentication. With a certificate of a public authority, leave out tls.ca and set a secret.';
  return { type: 'certificate', message };
}

export function unsettledWarning(voters: readonly string[]): PeerWarning {
  const message =
    'This peer is ready, but the next crash may end its mesh: for two leases, the mesh has ' +
    `lacked a voter, or a link to one. Its voters are ${voters.join(', ')}. Check that all ` +
    'instances reach the ports of each other: npx lockmesh doctor';
  return { type: 'unsettled', message };
}

export function twoVotersWarning(): PeerWarning {
  const message =
    'With two voters, no lock is granted while one voter is down. Use three voters, or one.';
  return { type: 'two-voters', message };
}

export function lonePeersWarning(other: OtherLonePeer): PeerWarning {
  if (other === 'worker') {
    const message =
      'This peer runs in a worker of node:cluster or PM2, and has neither discover nor voters. ' +
      `So all workers can hold the same lock at once. Use ${folderLine} in each worker. If the ` +
      "workers must not share locks, set id: 'local' and voters: { local: '' }.";
    return { type: 'no-voters', message };
  }
  const where = other === 'this-thread' ? 'Another peer' : 'A peer in another thread';
  const act =
    other === 'this-thread'
      ? 'Create one peer, and use it for all calls of this process. If a bundler or a test ' +
        `runner loads your module twice, use ${folderLine}.`
      : `Use ${folderLine} in each thread.`;
  const message =
    `${where} of this process has no voters either, so both can hold the same lock at once. ` +
    `${act} If the two peers must not share locks, set mesh to another name on one of them.`;
  return { type: 'no-voters', message };
}

/** @param where the lock was acquired; `null` if that is unknown */
export function unreleasedWarning(names: readonly string[], where: string | null): PeerWarning {
  const place =
    where === null
      ? 'From now on, this peer records where locks are acquired, and later warnings say it.'
      : `It was acquired at ${where}.`;
  const message =
    `No code can release ${describeNames(names)} any more, because its lock object was ` +
    'garbage-collected. ' +
    'The lock stays held until this peer closes, or for its maxHold, because the protected ' +
    'work may still run. ' +
    `${place} Call release() in a finally block, or use locks.request().`;
  return { type: 'unreleased', message };
}

function withSuppressed(message: string, suppressed: number): string {
  if (suppressed === 0) return message;
  const more = `${suppressed} more like it`;
  return message.endsWith('.') ? `${message} There were ${more}.` : `${message}, and ${more}`;
}

export function authorityWarning(): PeerWarning {
  const message =
    'All or part of tls.ca is unreadable, and Node ignores that part. So this peer may refuse ' +
    'valid certificates of other peers. Pass complete certificates in PEM, with real line breaks ' +
    'instead of \\n, and no indentation.';
  return { type: 'certificate', message };
}
