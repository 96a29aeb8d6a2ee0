/**
 * Reduces a thrown value to its type, code, message and stack, and those of its causes. Other
 * properties may be secret: HTTP clients attach the request, and database drivers the parameters.
 */

import { inspect, types } from 'node:util';
import { printable } from '../api/printable.ts';
import { describeValue, truncate } from '../api/words.ts';

/** The maximum number of errors in one log line. It also ends a circular chain of causes. */
const errorsMax = 5;

const lengthsMax = { name: 100, message: 1_000, stack: 4_000 };

/** How many more errors the log line may have. */
interface Budget {
  errors: number;
}

/** Never changes `thrown`, and returns the same error if nothing has to be removed. */
export function loggedError(thrown: unknown, budget: Budget = { errors: errorsMax }): unknown {
  if (typeof thrown === 'string') return clean(thrown, lengthsMax.message);
  if (thrown === undefined || budget.errors === 0) return undefined;
  try {
    const hasMessage = typeof Object(thrown).message === 'string';
    return hasMessage ? reduce(Object(thrown), budget) : describeValue(thrown);
  } catch {
    // A getter of the application has thrown.
    return 'an unreadable object';
  }
}

function reduce(error: Error & Record<string, unknown>, budget: Budget): Error {
  const isCause = budget.errors-- < errorsMax;
  const code = typeof error.code === 'number' ? error.code : clean(error.code, lengthsMax.name);
  const message = clean(error.message, lengthsMax.message) ?? '';
  const stack = stackOf(error, message);
  const fields = {
    name: clean(error.name, lengthsMax.name) ?? 'Error',
    code,
    message,
    // pino prints only the message and the stack of a cause.
    stack: isCause && code && !stack.includes(`${code}`) ? `[${code}] ${stack}` : stack,
    cause: loggedError(error.cause, budget),
    errors: Array.isArray(error.errors)
      ? error.errors
          .slice(0, errorsMax)
          .filter(types.isNativeError)
          .flatMap((inner) => loggedError(inner, budget) ?? [])
      : undefined,
  };
  if (hasOnly(error, fields)) return error;
  const copy = new Error();
  // Loggers show the name of the constructor as the type of an error.
  const type = typeof error.constructor === 'function' ? error.constructor : undefined;
  for (const [key, value] of Object.entries({ ...fields, constructor: type })) {
    if (value === undefined) continue;
    const enumerable = key === 'code';
    Object.defineProperty(copy, key, { value, enumerable, configurable: true, writable: true });
  }
  return copy;
}

/** The stack keeps its own line breaks, but not those of the message. */
function stackOf({ message, stack }: Error, shownMessage: string): string {
  if (typeof stack !== 'string') return '';
  // The application may have replaced the message, for example to redact it.
  const current = stack.includes(message)
    ? stack.replace(message, () => shownMessage)
    : [shownMessage, ...(stack.match(/^ +at .*/gm) ?? [])].join('\n');
  const short = truncate(current, lengthsMax.stack);
  return truncate(short.replace(/[^\n]+/g, printable), lengthsMax.stack);
}

function hasOnly(error: Error, fields: object): boolean {
  if (!types.isNativeError(error) || 'toJSON' in error || inspect.custom in error) return false;
  // pino also prints inherited properties.
  const keys = Reflect.ownKeys(error);
  for (const key in error) keys.push(key);
  return (
    keys.every((key) => Object.hasOwn(fields, key)) &&
    Object.entries(fields).every(([key, value]) => Reflect.get(error, key) === value)
  );
}

/** Escaping makes a string longer, so it is truncated again afterwards. */
function clean(value: unknown, lengthMax: number): string | undefined {
  if (typeof value !== 'string') return undefined;
  return truncate(printable(truncate(value, lengthMax)), lengthMax);
}
