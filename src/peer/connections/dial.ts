/**
 * The handshake of an observer or a seeker, which asks questions and makes no link. A probe ends
 * after the answer of the listener. A listener of any version then forgets it without a warning.
 */

import { incarnation, peerId } from '../../protocol/model/ids.ts';
import { protocolVersions } from '../../protocol/wire/version.ts';
import {
  hasProof,
  makeProofs,
  nonceBytes,
  provenSecrets,
  transcript,
} from '../handshake/authentication.ts';
import {
  type Envelope,
  encodeEnvelope,
  encodeGreeting,
  parseEnvelope,
  parseGreeting,
  parseObjection,
} from '../handshake/handshake-messages.ts';
import { lackOfSecret } from '../handshake/handshake-refusals.ts';
import { agreeOnSeal, type Seal } from '../handshake/seal.ts';
import type { Cause, FaultCode, FaultFacts } from '../runtime/cause.ts';
import { readCause, readFacts } from '../runtime/foreign-text.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection } from '../runtime/transport.ts';
import { withSeal } from './sealed-connection.ts';

export interface DialOptions {
  readonly runtime: Runtime;
  readonly secrets: readonly string[];
  readonly timeoutMs: number;
  readonly role?: 'observer' | 'seeker';
}

export class DialError extends Error {
  readonly code: FaultCode;
  readonly facts: FaultFacts;

  constructor({ code, ...facts }: Cause) {
    super(facts.detail.replaceAll(/\p{Cc}+/gu, ' ').trim());
    this.code = code;
    this.facts = facts;
  }
}

const notLockmesh: Cause = {
  code: 'other-service',
  detail: 'the other side does not speak the lockmesh protocol',
};

export class Dial {
  /** `prove` replaces it with a sealed connection, if it needs a seal. */
  connection: Connection;
  /** The id that the listener gave. */
  peer: string | null = null;
  /** Whether the listener has the option `discover`. */
  discovers = false;
  readonly #options: DialOptions;
  readonly #deadlineMs: number;
  /** The greetings, as they went over the wire. */
  readonly #bodies: Uint8Array[] = [];
  #seal: Seal | null = null;

  /** Call `greet` at once. The caller ends the connection, also after an error. */
  constructor(url: string, options: DialOptions) {
    this.#options = options;
    this.#deadlineMs = options.runtime.monotonic() + options.timeoutMs;
    this.connection = options.runtime.transport.dial(url);
  }

  /**
   * Authenticates the listener.
   *
   * @returns whether the listener answers observers
   * @throws {DialError}
   */
  async greet(): Promise<boolean> {
    const { role = 'observer', runtime, secrets } = this.#options;
    const body = encodeGreeting({
      versions: protocolVersions,
      id: peerId(`lockmesh.${role}`),
      incarnation: incarnation(1),
      nonce: runtime.randomBytes(nonceBytes),
      role,
      isExposed: this.connection.isExposed,
    });
    const answer = await this.#next('answer', () => {
      this.connection.send(encodeEnvelope({ kind: 'greet', body, proofs: [] }));
    });
    const theirs = parseGreeting(answer.body);
    if (theirs === undefined) throw new DialError(notLockmesh);
    this.peer = theirs.id;
    this.discovers = theirs.founded !== undefined;
    this.#bodies.push(body, answer.body);
    const heard = transcript('listener', this.#bodies);
    const shared = provenSecrets(secrets, heard, answer.proofs);
    this.#seal = agreeOnSeal('dialler', shared, [body, answer.body]);
    if (hasProof(secrets, heard, answer.proofs)) return theirs.role === 'reporter';
    if (secrets.length === 0) throw new DialError(lackOfSecret('here', theirs.id));
    if (hasProof([], heard, answer.proofs)) throw new DialError(lackOfSecret('there', theirs.id));
    throw new DialError({ code: 'secret', detail: `${theirs.id} has another secret` });
  }

  /** Authenticates this side. @throws {DialError} */
  async prove(): Promise<void> {
    const body = new Uint8Array(0);
    const heard = transcript('dialler', [...this.#bodies, body]);
    const proofs = makeProofs(this.#options.secrets, heard);
    this.connection.send(encodeEnvelope({ kind: 'prove', body, proofs }));
    this.connection = withSeal(this.connection, this.#seal);
    await this.#next('welcome', () => {});
  }

  #next(kind: Envelope['kind'], onOpen: () => void): Promise<Envelope> {
    const { runtime, timeoutMs } = this.#options;
    let late: Cause | undefined;
    const timer = runtime.setTimer(Math.max(0, this.#deadlineMs - runtime.monotonic()), () => {
      const detail = `the other side did not answer within ${Math.round(timeoutMs)} ms`;
      late = { code: 'timeout', detail };
      this.connection.destroy(detail);
    });
    return new Promise<Envelope>((resolve, reject) => {
      this.connection.attach({
        onOpen,
        onMessage: (bytes) => {
          const envelope = parseEnvelope(Buffer.from(bytes));
          if (envelope?.kind === kind) resolve(envelope);
          else reject(errorOf(envelope));
        },
        onClose: (reason, misused, cause = readCause(reason)) => {
          reject(
            new DialError(misused ? { code: 'other-service', detail: reason } : (late ?? cause)),
          );
        },
      });
    }).finally(() => timer.cancel());
  }
}

function errorOf(envelope: Envelope | undefined): DialError {
  const objection = envelope?.kind === 'refuse' ? parseObjection(envelope.body) : undefined;
  if (objection?.code !== 'version' && objection?.code !== 'crowded')
    return new DialError(notLockmesh);
  return new DialError({ ...readFacts(objection.detail, null), code: objection.code });
}
