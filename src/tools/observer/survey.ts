/**
 * Queries the addresses that a discovery source lists, either to find the best peer for an observer
 * or to collect a report from every peer.
 */

import { printable } from '../../peer/api/printable.ts';
import { messageOf } from '../../peer/api/thrown-values.ts';
import type { DialOptions } from '../../peer/connections/dial.ts';
import type { SourceAnswer } from '../../peer/runtime/discovery-source.ts';
import type { Timer } from '../../peer/runtime/runtime.ts';
import { wait } from '../../peer/runtime/wait.ts';
import { KubernetesError } from '../../peer/sources/service-account.ts';
import type { LookUpResult } from '../../protocol/discovery/own-state.ts';
import { ObserverError } from './observer.ts';
import { peerWaitMsFor } from './queries.ts';
import type { FaultCode, PeerReport } from './report.ts';
import { hasQuorum } from './report-predicates.ts';
import { isMeshReport, isPeerReport } from './report-shapes.ts';
import { isInformative, Session } from './session.ts';

export interface SurveySetup extends DialOptions {
  readonly source: {
    /** Description of the source, for error messages. */
    readonly name: string;
    readonly scheme: 'ws' | 'wss';
    /** Suggested fix if the lookup times out. */
    readonly timeoutFix?: string | undefined;
    list(signal: AbortSignal): Promise<LookUpResult>;
  };
}

/** The result of querying one address. */
export interface QueriedAddress {
  readonly address: string;
  readonly answer: PeerReport | ObserverError;
}

/**
 * Delay between batches of dials, in milliseconds. Each batch is twice as large as the previous
 * one, so a healthy mesh receives few connections.
 */
const batchDelayMs = 50;

/** A single-use survey of the addresses. Call only one of its query methods, and only once. */
export class Survey {
  /** Result of the discovery lookup. The list is empty until the lookup completes. */
  answer: SourceAnswer = { list: [] };
  readonly #setup: SurveySetup;
  readonly #sessions = new Map<string, Session>();
  readonly #results: QueriedAddress[] = [];
  readonly #timers: Timer[] = [];
  readonly #closing = new AbortController();
  #end: () => void = () => {};
  readonly #ended = new Promise<undefined>((resolve) => {
    this.#end = () => resolve(undefined);
  });

  constructor(setup: SurveySetup) {
    this.#setup = setup;
  }

  /** Resolves to one result per address, or to an error if the lookup fails or finds no address. */
  async queryAll(): Promise<readonly QueriedAddress[] | ObserverError> {
    const error = await this.#run(({ address }) => this.#sessions.get(address)?.close());
    this.close();
    const results = this.#results.filter((result) => this.#shouldInclude(result));
    return error ?? results.sort((one, other) => one.address.localeCompare(other.address));
  }

  /**
   * Returns whether to include a result. An address in `extra` rather than in `list` counts only if
   * its peer responded and was not also found at a listed address (rule 13.3).
   */
  #shouldInclude({ address, answer }: QueriedAddress): boolean {
    const { list } = this.answer;
    if (list.includes(address)) return true;
    const isSame = (other: QueriedAddress): boolean => idIn(other.answer) === idIn(answer);
    return (
      idIn(answer) !== null && !this.#results.some((it) => list.includes(it.address) && isSame(it))
    );
  }

  /**
   * Resolves to a session with the first peer that has a quorum. Falls back to the oldest peer,
   * which can best explain why no mesh has formed. The caller must close the session.
   */
  async findBest(): Promise<Session | ObserverError> {
    const error = await this.#run(({ answer }) => {
      if (answer instanceof ObserverError) return;
      if (hasQuorum(answer.status)) this.#end();
      else this.#after(peerWaitMsFor(this.#setup.timeoutMs), this.#end);
    });
    const [best] = this.#results
      .flatMap(({ address, answer }) =>
        answer instanceof ObserverError ? [] : { address, answer },
      )
      .sort((one, other) => rankOf(one.answer) - rankOf(other.answer));
    const session = best && this.#sessions.get(best.address);
    if (best !== undefined) this.#sessions.delete(best.address);
    this.close();
    return session ?? error ?? this.#explain();
  }

  close(): void {
    this.#end();
    this.#closing.abort();
    for (const timer of this.#timers) timer.cancel();
    for (const session of this.#sessions.values()) session.close();
  }

  async #run(onResult: (result: QueriedAddress) => void): Promise<ObserverError | undefined> {
    const addresses = await Promise.race([this.#list(), this.#ended]);
    if (addresses === undefined || addresses instanceof ObserverError) return addresses;
    const asking = addresses.map(async (address, index) => {
      const delayMs = batchDelayMs * Math.floor(Math.log2(index + 1));
      await new Promise<void>((resolve) => this.#after(delayMs, resolve));
      const result = { address, answer: await this.#ask(address) };
      this.#results.push(result);
      onResult(result);
    });
    await Promise.race([Promise.all(asking), this.#ended]);
    return undefined;
  }

  async #list(): Promise<readonly string[] | ObserverError> {
    const { runtime, source, timeoutMs } = this.#setup;
    const { signal } = this.#closing;
    try {
      const answer = await wait<SourceAnswer>(
        { runtime, ms: timeoutMs, signal },
        (resolve, reject) => {
          return void source.list(signal).then(resolve, reject);
        },
      );
      if (!answer)
        return this.#error(
          `discovery did not return any addresses within ${timeoutMs} ms`,
          source.timeoutFix,
        );
      this.answer = answer;
      const { extra = [], list, blocker = 'discovery found no instances' } = this.answer;
      return list.length > 0 ? [...list, ...extra] : this.#error(blocker);
    } catch (error) {
      if (error instanceof KubernetesError) return this.#error(error.what, error.fix);
      return this.#error(messageOf(error));
    }
  }

  async #ask(address: string): Promise<QueriedAddress['answer']> {
    const session = new Session(`${this.#setup.source.scheme}://${address}`, this.#setup);
    this.#sessions.set(address, session);
    const own = (await session.open()) ?? (await session.ask({ type: 'own' }, isPeerReport));
    if (!(own instanceof ObserverError) || session.isClosed) return own;
    // A busy peer declines `own` sooner than a mesh query, whose report includes its own.
    const waitMs = peerWaitMsFor(this.#setup.timeoutMs);
    const mesh = await session.ask({ type: 'mesh', probe: false, waitMs }, isMeshReport);
    if (mesh instanceof ObserverError) return mesh;
    return mesh.peers.find(({ id }) => id === session.peer)?.report ?? own;
  }

  #explain(): ObserverError {
    const errors = this.#results.flatMap(({ answer }) => {
      return answer instanceof ObserverError ? answer : [];
    });
    const [first] = errors;
    const why = `no discovered address responded (${first?.facts?.detail ?? 'connection lost'})`;
    return errors.find(isInformative) ?? this.#error(why, undefined, first?.fault ?? null);
  }

  #error(
    why: string,
    fix = 'Use the same discovery source as the running instances',
    fault: FaultCode | null = 'unresolved',
  ): ObserverError {
    const { name } = this.#setup.source;
    return new ObserverError(printable(`Cannot query ${name}: ${why.replace(/\.$/, '')}`), {
      code: 'unreachable',
      url: '',
      peer: null,
      fault,
      advice: fix,
    });
  }

  #after(ms: number, then: () => void): void {
    this.#timers.push(this.#setup.runtime.setTimer(ms, then));
  }
}

function idIn(answer: QueriedAddress['answer']): string | null {
  return answer instanceof ObserverError ? null : answer.status.id;
}

/** Ranks a peer for `findBest`. Lower is better. */
function rankOf({ startedAt, status }: PeerReport): number {
  if (hasQuorum(status)) return 0;
  const { state } = status;
  return state === 'starting' || state === 'unready' ? startedAt : Number.MAX_VALUE;
}
