/** Writes a peer's log to any logger that has pino's methods. No other file imports pino. */

import { createRequire } from 'node:module';
import type Pino from 'pino';
import type { Logger } from '../api/logger.ts';
import { printable } from '../api/printable.ts';
import { isError } from '../api/thrown-values.ts';
import { wallNow } from '../runtime/node-runtime.ts';
import type { StepWatcher } from '../runtime/runtime.ts';
import { loggedError } from './logged-error.ts';

/** Adds the peer's fields, escapes hidden characters, and ignores a logger that throws. */
export class Log {
  /** Hook that lets a simulation see the application errors that the peer catches. */
  onCaught: StepWatcher['onCaught'];
  readonly #logger: Logger | undefined;
  readonly #fields: object;

  /** @param option the `logger` option, or `null` for the default logger */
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

/**
 * Created on the first warning or error, or by preload.ts, because loading pino takes as long as
 * loading the rest of lockmesh.
 */
let sharedPino: Logger | undefined;

function writeToStderr(level: 'warn' | 'error', fields: object, message: string): void {
  try {
    loadDefaultLogger();
  } catch {
    // A deployment may have removed pino's files, or the process may be out of file descriptors.
    const own = { time: wallNow(), pid: process.pid, name: 'lockmesh' };
    const line = { level: level === 'warn' ? 40 : 50, ...own, ...fields, msg: message };
    const json = JSON.stringify(line, (_, value) => (isError(value) ? value.stack : value));
    write(`${json}\n`);
    return;
  }
  sharedPino?.[level](fields, message);
}

/**
 * Loads pino synchronously, because `import()` would lose a warning logged just before an exit. It
 * prefers `require`, because bundlers do not follow `createRequire`.
 */
function loadPino(): typeof Pino {
  return typeof require === 'function' ? require('pino') : createRequire(import.meta.url)('pino');
}

/**
 * Defined only under Jest. There, pino is loaded up front, because Jest fails a run if a module
 * loads after the last test.
 */
declare const jest: unknown;
const preloaded = typeof jest === 'undefined' ? undefined : loadPino();

export function loadDefaultLogger(): void {
  sharedPino ??= (preloaded ?? loadPino())({ name: 'lockmesh' }, { write });
}

/**
 * Writes a line to stderr, because stdout belongs to the application. PM2 and test runners capture
 * output by replacing `process.stderr.write`, and would miss a write to the file descriptor.
 */
function write(line: string): void {
  const { stderr } = process;
  stderr.write(line, 'utf8', (error) => {
    // An `error` event follows this callback. A closed or full stderr must not crash the process.
    if (error && !stderr.listeners('error').includes(ignore)) stderr.once('error', ignore);
  });
}

function ignore(): void {}

/** @param fields plain data from lockmesh, except for `err`, which may be any thrown value */
function printableFields(fields: object): object {
  const entries = Object.entries(fields).map(([key, value]) => {
    return [printable(key), key === 'err' ? loggedError(value) : printableValue(value)];
  });
  return Object.fromEntries(entries);
}

function printableValue(value: unknown): unknown {
  if (typeof value === 'string') return printable(value);
  if (typeof value !== 'object' || value === null) return value;
  return Array.isArray(value) ? value.map(printableValue) : printableFields(value);
}
