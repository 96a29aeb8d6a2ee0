/**
 * Carries the reports of founding. They have their own connections, because peers of different
 * meshes do not link (rule 13.9). A connection stays open while questions come.
 */

import type { Report, Result } from '../../protocol/discovery/report.ts';
import { Dial, DialError } from '../connections/dial.ts';
import type { SharedContext } from '../driver/core-context.ts';
import { readCause } from '../runtime/foreign-text.ts';
import type { Connection } from '../runtime/transport.ts';
import { ReportCodec, type Sender } from './messages.ts';
import { compareServices } from './service.ts';

export interface QuestionsHost {
  urlOf(address: string): string;
  report(): Report & Sender;
  /** The answer has left already. */
  onAsked(report: Report): void;
  /** A running peer cannot be asked, until an operator acts. */
  onMismatch(address: string, detail: string): void;
}

/** An address is silent if it takes longer to connect, or to answer. */
const timeoutMs = 5_000;

/** The asking side closes an unused connection. The other side waits twice as long. */
const idleMs = 5_000;

/** A connection also ends with its process or its core. Only the next dial shows which. */
const dialsMax = 3;

const mismatches: readonly string[] = ['secret', 'tls', 'version', 'mesh'];

export class Questions {
  readonly #context: SharedContext;
  readonly #host: QuestionsHost;
  readonly #dials = new Map<string, Dial>();
  readonly #codecs = new WeakMap<Dial, ReportCodec>();
  /** When each connection, in either direction, is closed unless it is used. */
  readonly #expiries = new Map<Pick<Dial, 'connection'>, number>();
  #isClosed = false;

  constructor(context: SharedContext, host: QuestionsHost) {
    this.#context = context;
    this.#host = host;
  }

  /** One question at a time for each address. Never rejects, except for a bug. */
  async ask(address: string): Promise<Result> {
    for (let dials = 1; ; dials++) {
      try {
        return await this.#exchange(address);
      } catch (error) {
        if (!(error instanceof DialError)) throw error;
        this.#hangUp(address);
        if (error.code === 'connection-refused') return { kind: 'refuses' };
        if (mismatches.includes(error.code)) {
          this.#context.runtime.meter?.onRefused(error.code);
          this.#host.onMismatch(address, error.message);
        }
        const isFinal = error.code !== 'closed' || dials === dialsMax || this.#isClosed;
        if (isFinal) return { kind: 'silent', detail: error.message, cause: error.code };
      }
    }
  }

  /** Answers the questions on an authenticated connection. */
  accept(connection: Connection): void {
    const { options, runtime } = this.#context;
    if (this.#isClosed) return connection.destroy('Peer closed');
    if (this.#expiries.size >= 2 * options.linkLimits.membersMax) {
      return connection.destroy('Too many peers ask (limits.membersMax)');
    }
    const asker = { connection };
    const reports = new ReportCodec(connection.remote);
    this.#expiries.set(asker, runtime.monotonic() + 2 * idleMs);
    connection.attach({
      onOpen() {},
      onMessage: (bytes) => {
        const theirs = reports.parse(bytes);
        if (theirs === undefined) return connection.destroy(unreadable);
        this.#expiries.set(asker, runtime.monotonic() + 2 * idleMs);
        const own = this.#host.report();
        connection.send(reports.encode(own));
        if (compareServices(own, theirs) === 'same') this.#host.onAsked(theirs);
      },
      onClose: () => this.#expiries.delete(asker),
    });
  }

  closeUnused(): void {
    const now = this.#context.runtime.monotonic();
    for (const [end, expiresAt] of this.#expiries) {
      if (now < expiresAt) continue;
      this.#expiries.delete(end);
      end.connection.destroy('Unused');
    }
    for (const [address, dial] of this.#dials) {
      if (!this.#expiries.has(dial)) this.#dials.delete(address);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const { connection } of this.#expiries.keys()) connection.destroy('Peer closed');
    this.#expiries.clear();
    this.#dials.clear();
  }

  async #exchange(address: string): Promise<Result> {
    const { runtime } = this.#context;
    const dial = this.#dials.get(address) ?? (await this.#dial(address));
    this.#expiries.set(dial, Infinity);
    const own = this.#host.report();
    const reports = this.#codecs.get(dial) ?? new ReportCodec(address);
    this.#codecs.set(dial, reports);
    const bytes = await this.#roundTrip(address, dial, reports.encode(own));
    this.#expiries.set(dial, runtime.monotonic() + idleMs);
    const theirs = reports.parse(bytes);
    if (theirs === undefined) throw new DialError({ code: 'other-service', detail: unreadable });
    const service = compareServices(own, theirs);
    if (service === 'same') return { kind: 'answers', report: theirs, question: own };
    // Another service has the address now, so no instance of this service runs there.
    if (service === 'other') return { kind: 'refuses' };
    const detail = `${theirs.id} belongs to ${theirs.service}, and this peer to ${own.service}`;
    throw new DialError({ code: 'mesh', detail });
  }

  async #dial(address: string): Promise<Dial> {
    const { options, runtime } = this.#context;
    const { secrets } = options;
    const dial = new Dial(this.#host.urlOf(address), {
      runtime,
      secrets,
      timeoutMs,
      role: 'seeker',
    });
    this.#dials.set(address, dial);
    this.#expiries.set(dial, Infinity);
    if ((await dial.greet()).founded === undefined) {
      throw new DialError({
        code: 'mesh',
        detail: `${dial.peer} runs without the option discover`,
      });
    }
    await dial.prove();
    return dial;
  }

  #roundTrip(address: string, dial: Dial, question: Uint8Array): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const timer = this.#context.runtime.setTimer(timeoutMs, () => {
        reject(new DialError({ code: 'timeout', detail: `no answer within ${timeoutMs} ms` }));
      });
      dial.connection.attach({
        onOpen() {},
        onMessage: (bytes) => {
          timer.cancel();
          resolve(Buffer.from(bytes));
        },
        onClose: (reason, _misused, cause = readCause(reason)) => {
          timer.cancel();
          if (this.#dials.get(address) === dial) this.#hangUp(address);
          reject(new DialError({ ...cause, code: 'closed' }));
        },
      });
      dial.connection.send(question);
    });
  }

  #hangUp(address: string): void {
    const dial = this.#dials.get(address);
    if (dial === undefined) return;
    this.#dials.delete(address);
    this.#expiries.delete(dial);
    dial.connection.destroy('No more questions');
  }
}

const unreadable = 'the report of the other peer is unreadable. Check its version of lockmesh';
