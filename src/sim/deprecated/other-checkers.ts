/** Exports histories for two other linearizability checkers: Jepsen's Knossos, and Porcupine. */

import { HistoryError } from '../history/history-error.ts';
import { numberOf } from '../history/maps.ts';
import { requireOperations } from '../history/ndjson.ts';
import {
  type HistoryOperation,
  holdOf,
  isGranted,
  isShared,
  namesOf,
  returnOf,
} from '../history/operation.ts';
import { knownOptions, wordOf } from '../input/argument-checks.ts';

/**
 * The Jepsen model to use when exporting a history. In the descriptions below, `k` is a number that
 * identifies one acquisition of a lock.
 *
 * - `mutex`: writes `:acquire` and `:release` operations for `knossos.model/mutex`. The value of
 *   each operation is `{:client k}`, plus the fencing token in `:fence`. Knossos ignores the value,
 *   but models that track owners and fencing tokens can use it. A lost lock is written as a
 *   `:release` with `:lost true`, and `look` operations are omitted.
 * - `cas-register`: writes operations for `knossos.model/cas-register`, whose initial value is nil.
 *   A grant is `:cas [nil k]`, a release or loss is `:cas [k nil]`, and a `look` that found the
 *   lock held is `:read k`.
 */
export type JepsenModel = 'mutex' | 'cas-register';

/**
 * Serializes a history in Jepsen's format. If the history contains several lock names, each value
 * is a tuple of name and value, as in `jepsen.independent`.
 *
 * @deprecated Use `checkHistory`, or convert the output of `formatHistory`.
 * @throws {HistoryError} if an operation is malformed, or if Jepsen's models do not support it
 * because it is shared, has several names or takes several permits
 */
export function toJepsen(
  history: readonly HistoryOperation[],
  options: { readonly model?: JepsenModel } = {},
): string {
  knownOptions('export history', options, ['model']);
  const { model = 'mutex' } = options;
  wordOf('export history', model, { what: 'model', of: ['mutex', 'cas-register'] });
  requireOperations(history, 'export');
  history.forEach(requirePlain);
  const lanes = lanesOf(history);
  const holds = new Map<string, number>();
  const nameOf = (operation: HistoryOperation) => JSON.stringify(namesOf(operation)[0]?.name);
  const isKeyed = new Set(history.map(nameOf)).size > 1;
  const lines: string[] = [];
  for (const event of eventsOf(history)) {
    const { operation, index, time, type } = event;
    const call = callOf(event, numberOf(holds, holdOf(operation)) + 1, model);
    if (call === null) continue;
    const value = isKeyed ? `[${nameOf(operation)} ${call.value}]` : call.value;
    const lost = operation.op === 'lost' ? ', :lost true' : '';
    lines.push(
      `{:process ${lanes[index]}, :type :${type}, :f :${call.f}, :value ${value}, ` +
        `:time ${time}, :index ${lines.length}${lost}}\n`,
    );
  }
  return lines.join('');
}

/** The call or the return of an operation. */
interface JepsenEvent {
  readonly operation: HistoryOperation;
  readonly index: number;
  readonly time: number;
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
}

/**
 * Returns all events in time order, with calls before returns at the same time. Unfinished
 * operations return at the end.
 */
function eventsOf(history: readonly HistoryOperation[]): readonly JepsenEvent[] {
  const last = history.reduce((most, each) => Math.max(most, each.return ?? each.call), 0);
  const calls: JepsenEvent[] = [];
  const returns: JepsenEvent[] = [];
  for (const [index, operation] of history.entries()) {
    const { result } = operation;
    const failure = result === 'unknown' ? 'info' : 'fail';
    const type = result === 'ok' || result === 'held' ? 'ok' : failure;
    calls.push({ operation, index, time: operation.call, type: 'invoke' });
    returns.push({ operation, index, time: operation.return ?? last, type });
  }
  return [...calls, ...returns].sort((one, other) => one.time - other.time);
}

/** Returns an event's `:f` and `:value` as EDN, or `null` if the model cannot express the event. */
function callOf({ operation, type }: JepsenEvent, hold: number, model: JepsenModel) {
  const { op, result, token } = operation;
  if (op === 'look') {
    if (model === 'mutex' || result !== 'held') return null;
    return { f: 'read', value: type === 'invoke' ? 'nil' : `${hold}` };
  }
  const isGrant = op === 'acquire' || op === 'try';
  if (model !== 'mutex') return { f: 'cas', value: isGrant ? `[nil ${hold}]` : `[${hold} nil]` };
  const fence = type === 'invoke' || token === undefined ? '' : `, :fence ${token}`;
  return { f: isGrant ? 'acquire' : 'release', value: `{:client ${hold}${fence}}` };
}

function requirePlain(operation: HistoryOperation, index: number): void {
  const refuse = (why: string): never => {
    const what = `operation ${index + 1} ${why}, which the Jepsen models do not support`;
    throw new HistoryError(`Cannot export history: ${what}`);
  };
  if (operation.names.length > 1) refuse('locks several names');
  if (isShared(operation)) refuse('uses shared mode');
  if ((operation.permits ?? 1) > 1) refuse('uses a semaphore with several permits');
}

/**
 * Serializes a history for Porcupine, with one line for each operation:
 *
 * ```json
 * {"ClientId":0,"Input":{"op":"acquire","names":[{"name":"x","mode":"exclusive"}],"hold":1,
 * "permits":1,"client":"a"},"Call":12,"Output":{"result":"ok","token":7},"Return":15}
 * ```
 *
 * `hold` is a number that identifies a held lock. A missing `token` is `null`, because 0 is a valid
 * token. Porcupine requires every operation to return, so operations with the result `unknown`
 * return after all others. Your model must allow for them either having happened or not.
 * Non-integer times are replaced by their ranks.
 *
 * @deprecated Use `checkHistory`, or convert the output of `formatHistory`.
 * @throws {HistoryError} when an operation is malformed
 */
export function toPorcupine(history: readonly HistoryOperation[]): string {
  requireOperations(history, 'export');
  const lanes = lanesOf(history);
  const timeOf = timesOf(history);
  const holds = new Map<string, number>();
  return history
    .map((operation, index) => {
      const { client, op, permits = 1, result, token = null } = operation;
      const hold = numberOf(holds, holdOf(operation)) + 1;
      const line = {
        ClientId: lanes[index] ?? 0,
        Input: { op, names: namesOf(operation), hold, permits, client },
        Call: timeOf(operation.call),
        Output: { result, token },
        Return: timeOf(result === 'unknown' ? null : operation.return),
      };
      return `${JSON.stringify(line)}\n`;
    })
    .join('');
}

/** Returns a function that maps times to integers in the same order, with `null` last. */
function timesOf(history: readonly HistoryOperation[]): (time: number | null) => number {
  const known = new Set<number>();
  for (const { call, return: returned } of history) known.add(call).add(returned ?? call);
  const times = [...known].sort((one, other) => one - other);
  const isWhole = times.every((time) => Number.isSafeInteger(time + 1));
  if (isWhole) {
    const end = (times.at(-1) ?? 0) + 1;
    return (time) => time ?? end;
  }
  const ranks = new Map(times.map((time, rank) => [time, rank]));
  return (time) => (time === null ? times.length : (ranks.get(time) ?? 0));
}

/** A logical process in the exported history. */
interface Lane {
  readonly number: number;
  /** Time at which the process stops holding its lock. */
  freeAt: number;
  /** Time at which the process's latest operation returns. */
  idleAt: number;
}

/**
 * Assigns each operation to a process. A process runs one operation at a time, releases the lock
 * that it acquired, and is not reused after an operation that never returns.
 */
function lanesOf(history: readonly HistoryOperation[]): readonly number[] {
  const ends = endsOf(history);
  const lanes: Lane[] = [];
  const ofHold = new Map<string, Lane>();
  const numbers = history.map(() => 0);
  const byCall = [...history.entries()].sort(([, one], [, other]) => one.call - other.call);
  for (const [index, operation] of byCall) {
    const hold = holdOf(operation);
    const own = ofHold.get(hold);
    let lane = own;
    if (lane === undefined || lane.idleAt >= operation.call) {
      lane = lanes.find(({ freeAt, idleAt }) => Math.max(freeAt, idleAt) < operation.call);
      lane ??= { number: lanes.length, freeAt: 0, idleAt: 0 };
      lanes[lane.number] = lane;
      lane.freeAt = ends.get(hold) ?? Infinity;
    }
    if (own === undefined) ofHold.set(hold, lane);
    lane.idleAt = returnOf(operation);
    numbers[index] = lane.number;
  }
  return numbers;
}

/** Returns when each hold's last operation returns, or `Infinity` if the hold never ends. */
function endsOf(history: readonly HistoryOperation[]): ReadonlyMap<string, number> {
  const ends = new Map<string, number>();
  const held = new Map<string, number>();
  for (const operation of history) {
    const hold = holdOf(operation);
    const { op, result } = operation;
    ends.set(hold, Math.max(ends.get(hold) ?? Number.NEGATIVE_INFINITY, returnOf(operation)));
    const isEnd = (op === 'release' || op === 'lost') && result === 'ok';
    held.set(hold, (held.get(hold) ?? 0) + Number(isGranted(operation)) - Number(isEnd));
  }
  for (const [hold, count] of held) if (count > 0) ends.set(hold, Number.POSITIVE_INFINITY);
  return ends;
}
