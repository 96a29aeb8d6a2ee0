/**
 * The log of a peer. It accepts any logger with pino's methods. The only file that imports pino.
 */

import pino from 'pino';
import type { Logger } from '../api/options.ts';

type Level = keyof Logger;

/** A peer's log: adds who speaks to every line, and is not disturbed by a logger that throws. */
export class Log {
  readonly #logger: Logger | undefined;
  readonly #fields: object;

  /** @param option as users give it; `null` for the default logger */
  constructor(option: Logger | false | null, fields: object) {
    this.#logger = option === false ? undefined : (option ?? defaultLogger());
    this.#fields = fields;
  }

  write(level: Level, message: string, fields?: object): void {
    try {
      this.#logger?.[level]({ ...this.#fields, ...fields }, message);
    } catch {
      // There is nowhere left to say it, and the peer goes on without.
    }
  }
}

/** Those of winston take the message first, and would lose it here. */
export function isWinston(logger: object): logger is WinstonLogger {
  return 'configure' in logger && 'log' in logger && 'transports' in logger;
}

interface WinstonLogger {
  log(entry: { readonly level: string; readonly message: string }): void;
}

export function fromWinston(logger: WinstonLogger): Logger {
  const at = (level: Level) => {
    return (fields: object, message: string) => logger.log({ ...fields, level, message });
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** Lets through one thing of each kind per interval, and counts those it holds back. */
export class RateLimit {
  readonly #intervalMs: number;
  readonly #kinds = new Map<string, { at: number; suppressed: number }>();

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /**
   * How many of the kind were held back since the last; `null` for one that is held back itself.
   */
  pass(kind: string, nowMs: number): number | null {
    const last = this.#kinds.get(kind);
    if (last !== undefined && nowMs - last.at < this.#intervalMs) {
      last.suppressed++;
      return null;
    }
    // The kind of longest ago makes room: its count is lost, its next one passes.
    const oldest = this.#kinds.keys().next();
    if (last !== undefined) this.#kinds.delete(kind);
    else if (this.#kinds.size >= kindsMax && oldest.done !== true) this.#kinds.delete(oldest.value);
    this.#kinds.set(kind, { at: nowMs, suppressed: 0 });
    return last?.suppressed ?? 0;
  }
}

/** Kinds that a rate limit remembers. */
const kindsMax = 1_000;

/** Made on first use: a peer with a logger of its own does not touch stderr. */
let shared: Logger | undefined;

function defaultLogger(): Logger {
  shared ??= createDefaultLogger();
  return shared;
}

/** Warnings and errors, to stderr: stdout is the application's. */
function createDefaultLogger(): Logger {
  const stderr = pino.destination(2);
  // A closed or full stderr must not bring the application down.
  stderr.on('error', () => {});
  return pino({ name: 'lockmesh', level: 'warn' }, stderr);
}
