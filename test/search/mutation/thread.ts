/**
 * A worker thread that runs one of the project's modules, with or without a mutant.
 *
 *     new Thread('test/search/campaign/failure-of.ts', mutate(mutantNamed('once-around')));
 *     const failure = await thread.call('failureOf', ['random calls/431']);
 *     await thread.close();
 */

import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { projectRoot } from '../../support/project-root.ts';
import { compileModules } from './modules.ts';
import type { Changes } from './mutate.ts';

/** The worker's code, which loads the compiled modules and responds to each call. */
const program = `
  const { parentPort, workerData: { modules, entry } } = require('node:worker_threads');
  const { dirname, join } = require('node:path');
  const requirePackage = require('node:module').createRequire(entry);
  const loaded = new Map();
  function load(file) {
    const path = file.replace(/\\.[jt]s$/, '');
    if (loaded.has(path)) return loaded.get(path);
    if (!modules.has(path)) throw new Error(\`\${entry} does not import \${file}\`);
    const exports = {};
    loaded.set(path, exports);
    const run = require('node:vm').compileFunction(modules.get(path), ['exports', 'require'], {
      filename: path, // the simulator recognizes the library's own timers by their file
    });
    run(exports, (id) => (id.startsWith('.') ? load(join(dirname(path), id)) : requirePackage(id)));
    return exports;
  }
  const functions = load(entry);
  parentPort.on('message', async ({ name, args }) => {
    parentPort.postMessage(await functions[name](...args));
  });`;

export class Thread {
  readonly #file: string;
  readonly #changes: Changes;
  readonly #callMsMax: number;
  #worker: Worker | undefined;

  constructor(file: string, changes: Changes = new Map(), callMsMax = 120_000) {
    this.#file = file;
    this.#changes = changes;
    this.#callMsMax = callMsMax;
  }

  /**
   * Calls the function `name` that the module exports. Make one call at a time. If the function
   * throws or times out, the promise rejects, and the next call starts a new worker.
   */
  async call<Result>(name: string, args: readonly unknown[]): Promise<Result> {
    this.#worker ??= new Worker(program, {
      eval: true,
      workerData: {
        modules: await compileModules(this.#file, this.#changes),
        entry: join(projectRoot(), this.#file),
      },
    });
    this.#worker.postMessage({ name, args });
    const signal = AbortSignal.timeout(this.#callMsMax);
    try {
      const [result] = await once(this.#worker, 'message', { signal });
      return result;
    } catch (error) {
      await this.close();
      throw signal.aborted ? new Error(`${name} timed out after ${this.#callMsMax} ms`) : error;
    }
  }

  async close(): Promise<void> {
    await this.#worker?.terminate();
    this.#worker = undefined;
  }
}
