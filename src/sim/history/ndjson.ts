/** Parses, validates and formats histories as newline-delimited JSON, one operation per line. */

import { printableJson } from '../../peer/api/printable.ts';
import { isRecord } from '../../peer/codec/shapes.ts';
import { type JsonLine, linesOf, parseLine, showValue } from '../input/json-lines.ts';
import { HistoryError } from './history-error.ts';
import type { HistoryAct, HistoryOperation, HistoryResult } from './operation.ts';

/** The valid results for each kind of operation. */
const resultsOf: Readonly<Record<HistoryAct, readonly HistoryResult[]>> = {
  acquire: ['ok', 'busy', 'timeout', 'failed', 'unknown'],
  try: ['ok', 'busy', 'timeout', 'failed', 'unknown'],
  downgrade: ['ok', 'gone', 'unknown'],
  release: ['ok', 'gone', 'unknown'],
  lost: ['ok', 'unknown'],
  look: ['held', 'gone'],
};

const operationNames: readonly string[] = Object.keys(resultsOf);

/**
 * Parses a history from newline-delimited JSON. Each line is an object with the fields of
 * {@link HistoryOperation}. Empty lines, a byte order mark and unknown fields are ignored.
 *
 * @throws {HistoryError} if a line is malformed. The message includes the line number.
 * @example
 * ```ts
 * import { parseHistory } from 'lockmesh/sim';
 *
 * const line = '{"client":"a","op":"try","names":["x"],"call":1,"return":2,"result":"busy"}';
 * console.log(parseHistory(line)[0]?.result); // => 'busy'
 * ```
 */
export function parseHistory(text: string): HistoryOperation[] {
  return readOperations(linesOf(text));
}

export function readOperations(lines: readonly JsonLine[]): HistoryOperation[] {
  return lines.flatMap(({ number, text }) => {
    if (text === '') return [];
    const where = `Cannot read history: line ${number}`;
    const parsed = parseLine(text);
    if (!parsed.ok) throw new HistoryError(`${where} ${parsed.problem}`);
    const problem = problemOf(parsed.value);
    if (problem !== null) throw new HistoryError(`${where}: ${problem}`);
    return [parsed.value as HistoryOperation];
  });
}

/**
 * Serializes a history as newline-delimited JSON, which {@link parseHistory} can read.
 *
 * @example
 * ```ts
 * import { formatHistory, HistoryRecorder, recordPeer } from 'lockmesh/sim';
 *
 * const recorder = new HistoryRecorder({ now: () => performance.now() });
 * await recordPeer(peer, recorder).withLock('invoice:42', () => work());
 * console.log(formatHistory(recorder.operations)); // one line of JSON for each operation
 * ```
 */
export function formatHistory(history: readonly HistoryOperation[]): string {
  return history.map((operation) => `${printableJson(operation)}\n`).join('');
}

/** @throws {HistoryError} for the first malformed operation */
export function requireOperations(history: readonly HistoryOperation[]): void {
  for (const [index, operation] of history.entries()) {
    const problem = problemOf(operation);
    if (problem === null) continue;
    throw new HistoryError(`Cannot check history: operation ${index + 1}: ${problem}`);
  }
}

/** Returns the reason why `value` is not a valid operation, or `null` if it is valid. */
function problemOf(value: unknown): string | null {
  if (!isRecord(value)) return `must be an object, received ${showValue(value)}`;
  const { client, hold, op, permits, token } = value;
  if (typeof client !== 'string') return mustBe('client', 'a string', client);
  if (!isOperationName(op))
    return `${invalid('op', op)}. Valid values: ${operationNames.join(', ')}`;
  if (hold !== undefined && typeof hold !== 'string') return mustBe('hold', 'a string', hold);
  if (permits !== undefined && !(Number.isSafeInteger(permits) && Number(permits) >= 1)) {
    return mustBe('permits', 'an integer of at least 1', permits);
  }
  // JSON.parse rounds integers above 2^53, so two different tokens could become equal.
  if (token !== undefined && !Number.isSafeInteger(token)) {
    return mustBe('token', 'an integer no greater than 2^53 - 1', token);
  }
  return problemOfNames(value) ?? problemOfTimes(value) ?? problemOfResult(value, op);
}

function problemOfNames({ names, mode }: Record<string, unknown>): string | null {
  if (!isMode(mode)) return mustBe('mode', 'exclusive or shared', mode);
  const what = 'a non-empty array of strings or { name, mode } objects';
  if (!Array.isArray(names) || names.length === 0) return mustBe('names', what, names);
  if (names.length === 1 && typeof names[0] === 'string') return null;
  const seen = new Set<string>();
  for (const each of names) {
    const name: unknown = isRecord(each) ? each.name : each;
    if (typeof name !== 'string') return mustBe('names', what, names);
    if (isRecord(each) && !isMode(each.mode)) {
      return mustBe('mode', 'exclusive or shared', each.mode);
    }
    if (seen.has(name)) return mustBe('names', 'unique', names);
    seen.add(name);
  }
  return null;
}

function problemOfTimes({ call, return: returned }: Record<string, unknown>): string | null {
  if (!isTime(call)) return mustBe('call', 'a number', call);
  if (returned === null) return null;
  if (!isTime(returned)) return mustBe('return', 'a number or null', returned);
  return returned < call
    ? mustBe('return', `at least ${call} (the time of the call)`, returned)
    : null;
}

function problemOfResult(
  { result, return: returned, token }: Record<string, unknown>,
  op: HistoryAct,
): string | null {
  const validResults: readonly unknown[] = resultsOf[op];
  if (!validResults.includes(result)) {
    return `${invalid('result', result)}. Valid values for op "${op}": ${validResults.join(', ')}`;
  }
  if (returned === null && result !== 'unknown') {
    return mustBe('result', '"unknown" when "return" is null', result);
  }
  const isGrant = result === 'ok' && (op === 'acquire' || op === 'try');
  return token === undefined || isGrant
    ? null
    : mustBe('token', 'omitted unless the lock was granted', token);
}

function mustBe(field: string, what: string, received: unknown): string {
  return `${field} must be ${what}, received ${showValue(received)}`;
}

function invalid(field: string, received: unknown): string {
  return received === undefined ? `${field} is missing` : `invalid ${field} ${showValue(received)}`;
}

function isOperationName(value: unknown): value is HistoryAct {
  return typeof value === 'string' && operationNames.includes(value);
}

function isMode(value: unknown): boolean {
  return value === undefined || value === 'exclusive' || value === 'shared';
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value);
}
