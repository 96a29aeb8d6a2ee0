/**
 * A worker thread that runs one module of the project, with a planted bug or without.
 *
 *     new Thread('test/search/campaign/failure-of.ts', plant(bugNamed('once-around')));
 *     const failure = await thread.call('failureOf', ['random calls/431']);
 *     await thread.close();
 */

import { once } from 'node:events';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { build } from 'rolldown';
import { projectRoot } from '../../support/project-root.ts';
import type { Changes } from './plant.ts';

/** The inside of the thread. It loads the bundle as CommonJS, and answers each call. */
const program = `
  const { parentPort, workerData: { code, filename } } = require('node:worker_threads');
  const loaded = {};
  const load = require('node:vm').compileFunction(code, ['exports', 'require']);
  load(loaded, require('node:module').createRequire(filename));
  parentPort.on('message', async ({ name, args }) => {
    parentPort.postMessage(await loaded[name](...args));
  });`;

export class Thread {
  readonly #path: string;
  readonly #changes: Changes;
  readonly #callMsMax: number;
  #worker: Worker | undefined;

  constructor(file: string, changes: Changes = new Map(), callMsMax = 120_000) {
    this.#path = join(projectRoot(), file);
    this.#changes = changes;
    this.#callMsMax = callMsMax;
  }

  /**
   * Calls the function `name` that the module exports. Make one call at a time. If a call throws
   * or takes too long, it rejects, and the next call gets a new worker.
   */
  async call<Result>(name: string, args: readonly unknown[]): Promise<Result> {
    this.#worker ??= new Worker(program, {
      eval: true,
      workerData: { code: await this.#bundle(), filename: this.#path },
    });
    this.#worker.postMessage({ name, args });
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

  /** Making and loading one file is faster than loading hundreds of modules. */
  async #bundle(): Promise<string> {
    const fileOf = (id: string): string => relative(projectRoot(), id).replaceAll('\\', '/');
    const withOwnUrl = (code: string, id: string): string => {
      return code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id)));
    };
    const { output } = await build({
      input: this.#path,
      platform: 'node',
      external: ['pino', 'ws'],
      plugins: [
        {
          name: 'plant',
          load: (id) => this.#changes.get(fileOf(id)),
          transform: { filter: { code: 'import.meta.url' }, handler: withOwnUrl },
        },
      ],
      logLevel: 'silent',
      transform: { target: 'node20.19' },
      treeshake: false,
      write: false,
      output: { format: 'cjs', strict: true, codeSplitting: false, comments: false, minify: false },
    });
    return output[0].code;
  }
}
