/**
 * An observer that asks one peer over a connection of its own.
 */

import { printable } from '../peer/api/printable.ts';
import { Dial, DialError, type DialOptions } from '../peer/connections/dial.ts';
import { lockName, nameOf } from '../peer/options/call-checks.ts';
import { isAmount, type Shape } from '../peer/options/shapes.ts';
import { Channel, messageBytesMax, type NoAnswer } from './channel.ts';
import {
  type LocksOptions,
  type Observer,
  ObserverError,
  type ObserverErrorCode,
  type ReportOptions,
} from './observer.ts';
import { locksQuestionOf, meshQuestionOf, type Question, waitWithin } from './questions.ts';
import type { FaultCode, LocksReport, MeshReport, StealReport } from './report.ts';
import { isLocksReport, isMeshReport, isStealReport } from './report-shapes.ts';

export interface ObserverSetup extends DialOptions {
  readonly urls: readonly string[];
}

const advice: Readonly<Record<ObserverErrorCode, string>> = {
  unreachable: 'Check the url, or ask another voter',
  secret: 'Use the secret that the peers have',
  'other-service': 'Use the url of a voter',
  'too-old': 'Upgrade that peer, or ask another voter',
  version: 'Use the version of lockmesh that the peers have',
  busy: 'Try later, or ask another voter',
  timeout: 'Set a longer timeout, or ask another voter',
  closed: 'Create a new observer',
};

function adviceFor(cause: DialError | undefined): string | undefined {
  if (cause?.facts.withoutSecret === 'there') return 'Check the url, or leave out the secret';
  if (cause?.facts.clientCertificate) return `Set tls.cert and tls.key to ${clientCertificate}`;
  return cause?.code === 'tls' ? 'Check the url, and the option tls' : undefined;
}

/** What a peer with `tls.ca` needs from a client. */
export const clientCertificate: string =
  'a valid certificate that allows client authentication, from the authority of the peers';

const codeByFault: Partial<Record<FaultCode, ObserverErrorCode>> = {
  secret: 'secret',
  'other-service': 'other-service',
  version: 'version',
  crowded: 'busy',
};

const failures: Readonly<Record<NoAnswer, readonly [ObserverErrorCode, string]>> = {
  declined: ['busy', 'the peer has too many questions, or the answer is too large'],
  timeout: ['timeout', 'the peer did not answer in time'],
  malformed: ['version', 'the answer is unreadable'],
  closed: ['unreachable', 'the connection broke'],
};

export class RemoteObserver implements Observer {
  url = '';
  readonly #setup: ObserverSetup;
  #dial: Dial | undefined;
  /** `undefined` while the observer neither has nor makes a connection. */
  #channel: Promise<Channel> | undefined;
  #isClosed = false;

  private constructor(setup: ObserverSetup) {
    this.#setup = setup;
  }

  static async open(setup: ObserverSetup): Promise<RemoteObserver> {
    const observer = new RemoteObserver(setup);
    await observer.#connected();
    return observer;
  }

  async report(options?: ReportOptions): Promise<MeshReport> {
    return await this.#ask(meshQuestionOf(options, this.#setup.timeoutMs), isMeshReport);
  }

  async locks(options?: LocksOptions): Promise<LocksReport> {
    return await this.#ask(locksQuestionOf(options, this.#setup.timeoutMs), isLocksReport);
  }

  async steal(name: string): Promise<StealReport> {
    nameOf(name, { ...lockName, act: 'steal' });
    const extraMs = await this.#ask({ type: 'steal-time' }, isAmount);
    const waitMs = waitWithin(this.#setup.timeoutMs);
    return await this.#ask({ type: 'steal', name, waitMs }, isStealReport, extraMs);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#dial?.connection.destroy('The observer was closed');
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #ask<T>(question: Question, shape: Shape<T>, extraMs = 0): Promise<T> {
    this.#requireOpen();
    const channel = await this.#connected();
    const dial = this.#dial;
    const answer = await channel.ask(question, shape, this.#setup.timeoutMs + extraMs);
    if (typeof answer === 'object') return answer.value;
    this.#requireOpen();
    // The host may be gone without a sign. The next call tries the next url.
    if (answer === 'timeout') this.#drop(dial);
    throw this.#error(...failures[answer]);
  }

  #connected(): Promise<Channel> {
    this.#channel ??= this.#connect().catch((error: unknown) => {
      this.#channel = undefined;
      throw error;
    });
    return this.#channel;
  }

  /** Tries the url of the last connection last. */
  async #connect(): Promise<Channel> {
    const { urls } = this.#setup;
    const first = urls.indexOf(this.url) + 1;
    const errors: ObserverError[] = [];
    for (const url of [...urls.slice(first), ...urls.slice(0, first)]) {
      const dial = new Dial(url, this.#setup);
      this.url = url;
      this.#dial = dial;
      const error = await this.#shakeHands(dial);
      this.#requireOpen();
      if (error === null) return this.#channelOn(dial);
      dial.connection.destroy('The handshake failed');
      errors.push(error);
    }
    // A peer that answered explains more than a dead address.
    throw errors.find(({ code, fault }) => code !== 'unreachable' || fault === 'tls') ?? errors[0];
  }

  async #shakeHands(dial: Dial): Promise<ObserverError | null> {
    try {
      if (!(await dial.greet())) {
        return this.#error('too-old', `${dial.peer} has a version of lockmesh without observers`);
      }
      await dial.prove();
      return null;
    } catch (error) {
      if (!(error instanceof DialError)) throw error;
      return this.#error(codeByFault[error.code] ?? 'unreachable', error.message, error);
    }
  }

  #channelOn(dial: Dial): Channel {
    const channel: Channel = new Channel({
      runtime: this.#setup.runtime,
      partBytes: 16 * 1024,
      receivedBytesMax: messageBytesMax,
      questionsMax: 0,
      send: (bytes) => dial.connection.send(bytes),
      answer: () => Promise.resolve(undefined),
      onMalformed: () => {
        channel.close('malformed');
        this.#drop(dial);
      },
    });
    dial.connection.attach({
      onOpen() {},
      onMessage: (bytes) => channel.receive(bytes),
      onClose: () => {
        channel.close();
        this.#drop(dial);
      },
    });
    return channel;
  }

  #drop(dial: Dial | undefined): void {
    dial?.connection.destroy('The observer gave up the connection');
    if (this.#dial === dial) this.#channel = undefined;
  }

  #requireOpen(): void {
    if (this.#isClosed) throw this.#error('closed', 'the observer was closed');
  }

  #error(code: ObserverErrorCode, why: string, cause?: DialError): ObserverError {
    const { code: fault = null, facts } = cause ?? {};
    const details = { code, url: this.url, peer: this.#dial?.peer ?? null, fault, facts };
    const shown = this.url.replace(/(?<=\/\/)[^/]*@/, ''); // may be the password of a proxy
    return new ObserverError(printable(`Cannot ask ${shown}: ${why}`), {
      ...details,
      advice: adviceFor(cause) ?? advice[code],
    });
  }
}
