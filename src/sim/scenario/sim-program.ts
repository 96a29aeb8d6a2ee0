/**
 * Runs a program that was passed to `node.run()`. The program starts with each new process. A
 * graceful shutdown aborts its signal, and a crash kills it.
 */

import { PeerClosedError } from '../../peer/api/errors.ts';
import { isError } from '../../peer/api/thrown-values.ts';
import type { RunState } from '../state/run-state.ts';
import type { Host } from '../world/host.ts';
import { createSimProcess, type SimProcess } from './sim-process.ts';

export class Program {
  readonly #runState: RunState;
  readonly #host: Host;
  readonly #name: string;
  readonly #body: (process: SimProcess) => Promise<void>;
  #abortController = new AbortController();
  #starts = 0;

  /** `name` must be unique among the host's programs. */
  constructor(
    runState: RunState,
    host: Host,
    {
      body,
      name,
    }: { readonly body: (process: SimProcess) => Promise<void>; readonly name: string },
  ) {
    this.#runState = runState;
    this.#host = host;
    this.#body = body;
    this.#name = name;
  }

  /** Runs the program from its beginning, in the current process. */
  start(): void {
    const { process, peer, name } = this.#host;
    if (peer === null) return;
    const { kernel } = this.#runState.world;
    const abortController = new AbortController();
    this.#abortController = abortController;
    this.#starts += 1;
    const stream = `program/${name}/${this.#name}/${this.#starts}`;
    const onError = (error: unknown): void => {
      if (process.isAlive && !this.isShutdownError(error)) {
        this.#runState.fail(`node ${name}`, error);
      }
    };
    const simProcess = createSimProcess(this.#runState, this.#host, {
      peer,
      signal: abortController.signal,
      stream,
    });
    const run = (): void => {
      kernel.noteMicrotasks();
      this.#body(simProcess).catch(onError);
    };
    kernel.after(0, { kind: 'operation', actor: process, detail: this.#name, run });
  }

  /** Aborts the program's signal. Returns `false` if it was already aborted. */
  stop(): boolean {
    if (this.#abortController.signal.aborted) return false;
    this.#host.process.enter(() => this.#abortController.abort());
    return true;
  }

  /** Returns whether `error` is an expected result of aborting the program. */
  isShutdownError(error: unknown): boolean {
    const { aborted, reason } = this.#abortController.signal;
    return (
      aborted && (error === reason || isAbortBy(reason, error) || error instanceof PeerClosedError)
    );
  }
}

/** Node's own functions, such as its timers, wrap a signal's reason in an `AbortError`. */
function isAbortBy(reason: unknown, error: unknown): boolean {
  return isError(error) && error.name === 'AbortError' && error.cause === reason;
}
