/**
 * A worker thread that runs the modules of `dist`, with a planted bug or without.
 *
 *     const thread = new Thread(plant(bugNamed('once-around')));
 *     const failure = await thread.call('test/campaign/failure-of.ts', 'failureOf', [431]);
 *     await thread.close();
 *
 * The module must import `src` by relative paths: the bundle `lockmesh` never has the bug.
 */

import { once } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { projectRoot } from '../project-root.ts';
import type { Changes } from './plant.ts';

export class Thread {
  readonly #modules: Map<string, string>;
  readonly #callMsMax: number;
  #worker: Worker | undefined;

  constructor(changes: Changes = new Map(), callMsMax = 120_000) {
    this.#modules = new Map([...changes].map(([file, code]) => [compiledUrl(file), code]));
    this.#callMsMax = callMsMax;
  }

  /**
   * Calls the function `name` that `file` exports. Make one call at a time. If a call throws or
   * takes too long, it rejects, and the next call gets a new worker.
   */
  async call<Result>(file: string, name: string, args: readonly unknown[]): Promise<Result> {
    this.#worker ??= new Worker(new URL(compiledUrl('test/bugs/worker.ts')), {
      workerData: this.#modules,
    });
    this.#worker.postMessage({ url: compiledUrl(file), name, args });
    const signal = AbortSignal.timeout(this.#callMsMax);
    try {
      const [result] = await once(this.#worker, 'message', { signal });
      return result;
    } catch (error) {
      await this.close();
      throw signal.aborted ? new Error(`${name} did not end in ${this.#callMsMax} ms`) : error;
    }
  }

  async close(): Promise<void> {
    await this.#worker?.terminate();
    this.#worker = undefined;
  }
}

function compiledUrl(file: string): string {
  return pathToFileURL(join(projectRoot(), 'dist', file.replace(/\.ts$/, '.js'))).href;
}
