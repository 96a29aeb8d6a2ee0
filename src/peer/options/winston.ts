/** Adapts a winston logger, which takes the message first and has no error serializer. */

import type { Logger } from '../api/logger.ts';
import { isError } from '../api/thrown-values.ts';

interface WinstonLogger {
  log(entry: { readonly level: string; readonly message: string }): void;
}

export function isWinston(logger: object): logger is WinstonLogger {
  return 'configure' in logger && 'log' in logger && 'transports' in logger;
}

export function fromWinston(logger: WinstonLogger): Logger {
  const at = (level: keyof Logger) => (fields: object, message: string) => {
    const error = 'err' in fields && { err: withEnumerableFields(fields.err) };
    logger.log({ ...fields, ...error, level, message });
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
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
