/** Adapts a winston logger, which takes the message first and has no error serializer. */

import type { Logger } from '../api/logger.ts';
import { isError } from '../api/thrown-values.ts';

/** The rank of each level. The most severe level has the lowest rank. */
type Levels = Readonly<Record<string, number>>;

interface WinstonLogger {
  /** Absent from the `winston` module, which is also a logger. Its children inherit its levels. */
  readonly levels?: Levels;
  child?(fields: object): WinstonLogger;
  log(entry: { readonly level: string; readonly message: string }): void;
}

/** The usual names for each of lockmesh's levels, best first. */
const levelNames = {
  debug: ['debug'],
  info: ['info'],
  warn: ['warn', 'warning', 'error', 'err'],
  error: ['error', 'err'],
};

export function isWinston(logger: object): logger is WinstonLogger {
  return 'configure' in logger && 'log' in logger && 'transports' in logger;
}

export function fromWinston(logger: WinstonLogger): Logger {
  const at = (level: keyof Logger) => (fields: object, message: string) => {
    // Read the levels each time, because `configure()` can replace them.
    const closest = closestLevel(level, logger.levels ?? logger.child?.({}).levels);
    if (closest === undefined) return;
    const error = 'err' in fields && { err: withEnumerableFields(fields.err) };
    logger.log({ ...fields, ...error, level: closest, message });
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/**
 * Chooses one of the logger's own levels, because winston drops a line with any other level. If no
 * name fits, a problem gets the most severe level, which passes every level filter. A routine line
 * gets no level, because it would be noise at a more severe one.
 */
function closestLevel(level: keyof Logger, levels: Levels | undefined): string | undefined {
  if (levels === undefined || level in levels) return level;
  const names = Object.entries(levels)
    .sort(([, one], [, other]) => one - other)
    .map(([name]) => name);
  for (const wanted of levelNames[level]) {
    const name = names.find((each) => each.toLowerCase() === wanted);
    if (name !== undefined) return name;
  }
  return level === 'warn' || level === 'error' ? names[0] : undefined;
}

/**
 * Copies an error so that JSON shows its fields. The copy is still an error, because a custom
 * format may test for that.
 *
 * @param error a result of `loggedError`, which has no circular references
 */
function withEnumerableFields(error: unknown): unknown {
  if (Array.isArray(error)) return error.map(withEnumerableFields);
  if (!isError(error)) return error;
  const copy = new Error();
  for (const key of ['name', 'code', 'message', 'stack', 'cause', 'errors']) {
    const value = withEnumerableFields(Reflect.get(error, key));
    if (value === undefined) continue;
    Object.defineProperty(copy, key, {
      value,
      enumerable: true,
      configurable: true,
      writable: true,
    });
  }
  return copy;
}
