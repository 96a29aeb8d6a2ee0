/**
 * The processes that the demo starts. None of them outlives it: each is killed by its own pid,
 * whatever ends the demo, Ctrl-C included.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { WorkerNews, WorkerOrder, WorkerSetup } from './messages.ts';

/** On Windows, each signal kills. So orders pause and stop a worker there. */
export const hasSignals: boolean = process.platform !== 'win32';

/** A worker, with the news that it sends and the orders that it takes. */
export class Child {
  readonly #process: ChildProcess;
  #mayExit = false;

  constructor(setup: WorkerSetup, onNews: (news: WorkerNews) => void) {
    // Other users can read the arguments of a process, so the setup goes into its environment.
    const env = { ...process.env, DEMO_SETUP: JSON.stringify(setup) };
    const stdio = ['pipe', process.stderr, process.stderr, 'ipc'] as const;
    this.#process = fork(process.argv[1] ?? '', ['demo-worker'], { env, stdio: [...stdio] });
    this.#process.on('message', (news) => onNews(news as WorkerNews));
    this.#process.once('exit', (code, signal) => {
      running.delete(this.#process);
      if (!this.#mayExit) fail(new Error(`a worker exited with ${signal ?? `code ${code}`}`));
    });
    this.#process.on('error', (error) => fail(error));
    this.#process.stdin?.on('error', (error) => fail(error));
    if (this.#process.pid !== undefined) running.add(this.#process);
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  order(order: WorkerOrder): void {
    this.#process.send(order, () => {}); // 'exit' reports a worker that has ended
  }

  pause(): void {
    if (hasSignals) this.#process.kill('SIGSTOP');
    else this.order({ type: 'block' });
  }

  resume(): void {
    if (hasSignals) this.#process.kill('SIGCONT');
    else this.#process.stdin?.write('\n');
  }

  /** Ends the process, and waits until it is gone. */
  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.#mayExit = true;
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    if (hasSignals || signal === 'SIGKILL') this.#process.kill(signal);
    else this.order({ type: 'stop' });
    await once(this.#process, 'exit');
  }
}

const running = new Set<ChildProcess>();
let fail: (error: Error) => void = () => {};

/** Rejects when a process ends that should not. */
export const trouble: Promise<never> = new Promise((_, reject) => {
  fail = reject;
});
trouble.catch(() => {}); // code that awaits `trouble` still gets the error

/** Kills what is still running. SIGKILL ends a stopped process too. */
export function killAll(): void {
  fail = () => {};
  for (const child of running) child.kill('SIGKILL');
}

/** Kills what is still running, and waits until all processes are gone. */
export async function endAll(): Promise<void> {
  while (running.size > 0) {
    killAll();
    await Promise.all([...running].map((child) => new Promise((end) => child.once('exit', end))));
  }
}
