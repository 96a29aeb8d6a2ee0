/**
 * The log of a peer. It accepts any logger with pino's methods. The only file that imports pino.
 */

import { createRequire } from 'node:module';
import type Pino from 'pino';
import type { Logger } from '../api/logger.ts';
import { printable } from '../api/printable.ts';
import { isError } from '../api/words.ts';
import { wallNow } from '../runtime/node-runtime.ts';
import type { StepWatcher } from '../runtime/runtime.ts';
import { printableFields } from './printable-fields.ts';

/** Adds the peer's fields, escapes hidden characters, and ignores a logger that throws. */
export class Log {
  /** Lets a simulation see the errors of the application that the peer catches. */
  onCaught: StepWatcher['onCaught'];
  readonly #logger: Logger | undefined;
  readonly #fields: object;

  /** @param option the option `logger`; `null` for the default logger */
  constructor(option: Logger | false | null, fields: object) {
    this.#logger = option === false ? undefined : (option ?? defaultLogger);
    this.#fields = fields;
  }

  write(level: keyof Logger, message: string, fields?: object): void {
    try {
      this.#logger?.[level](printableFields({ ...this.#fields, ...fields }), printable(message));
    } catch (error) {
      // A broken logger cannot report its own error, and must not stop the peer.
      this.onCaught?.(error, 'logger');
    }
  }
}

const defaultLogger: Logger = {
  debug() {},
  info() {},
  warn: (fields, message) => writeToStderr('warn', fields, message),
  error: (fields, message) => writeToStderr('error', fields, message),
};

/** Created at the first warning or error, because pino takes as long to load as all the rest. */
let shared: Logger | undefined;

function writeToStderr(level: 'warn' | 'error', fields: object, message: string): void {
  try {
    shared ??= createPino();
  } catch {
    // A deploy may have removed the files, or the process has no file descriptor left.
    const own = { time: wallNow(), pid: process.pid, name: 'lockmesh' };
    const line = { level: level === 'warn' ? 40 : 50, ...own, ...fields, msg: message };
    const json = JSON.stringify(line, (_, value) => (isError(value) ? value.stack : value));
    write(`${json}\n`);
    return;
  }
  shared[level](fields, message);
}

/** `import()` would lose a warning right before an exit. A bundler follows only `require`. */
function loadPino(): typeof Pino {
  return typeof require === 'function' ? require('pino') : createRequire(import.meta.url)('pino');
}

/** Jest gives this to each module. It fails a run in which a module loads after the last test. */
declare const jest: unknown;
const preloaded = typeof jest === 'undefined' ? undefined : loadPino();

function createPino(): Logger {
  const pino = preloaded ?? loadPino();
  return pino({ name: 'lockmesh' }, { write });
}

/**
 * The log goes to stderr, because stdout belongs to the application. PM2 and test runners collect
 * it by replacing `process.stderr.write`, so a write to the descriptor would miss their log.
 */
function write(line: string): void {
  const { stderr } = process;
  stderr.write(line, 'utf8', (error) => {
    // The event follows this callback. A closed or full stderr must not bring the application down.
    if (error && !stderr.listeners('error').includes(ignore)) stderr.once('error', ignore);
  });
}

function ignore(): void {}
