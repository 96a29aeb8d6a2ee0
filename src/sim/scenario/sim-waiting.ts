/** Implements `sim.until()` and `sim.at()`, which wait for a condition or a protocol event. */

import { formatMs } from '../../peer/api/words.ts';
import { functionOf, knownOptions, msOf, numberOf, wordOf } from '../input/argument-checks.ts';
import type { RunState } from '../state/run-state.ts';
import { SimTimeoutError } from '../state/sim-errors.ts';
import { type Point, type PointEvent, pointNames } from '../world/point.ts';

/** Options for {@link Sim.until}. */
export interface SimUntilOptions {
  /**
   * Maximum time to wait before the call rejects, in milliseconds of virtual time.
   *
   * @default until the run ends
   */
  readonly timeout?: number | undefined;
  /**
   * A description of the condition, for error messages.
   *
   * @default the source code of the condition
   */
  readonly what?: string | undefined;
}

/** The result of {@link Sim.at}, which describes where and when the awaited event happened. */
export interface SimPassing {
  /** The time at which the event happened, in milliseconds of virtual time. */
  readonly at: number;
  /** The id of the node on which the event happened. */
  readonly node: string;
  /**
   * The other node involved in the event, such as the recipient of a sent message. It is `null` if
   * the event does not involve a message or a connection.
   */
  readonly other: string | null;
}

/** The protocol event to wait for. Nodes are given by id, and `null` matches any node. */
export interface AwaitedEvent {
  readonly point: Point;
  readonly node: string | null;
  readonly other: string | null;
  readonly nth: number | undefined;
  readonly timeout: number | undefined;
}

/** A wait that can be canceled with an error. */
interface Pending<Result> {
  readonly result: Promise<Result>;
  giveUp(error: unknown): void;
}

/** @throws `TypeError` for invalid options */
export async function waitUntil(
  runState: RunState,
  condition: () => unknown,
  options: SimUntilOptions,
): Promise<void> {
  const operation = 'wait';
  functionOf(operation, condition, 'the condition');
  knownOptions(operation, options, ['timeout', 'what']);
  const timeout = timeoutOf(operation, options.timeout);
  const what = `waiting until ${options.what ?? conditionSource(condition)}`;
  await withTimeout(runState, { what, timeout }, () => {
    const { met, giveUp } = runState.conditions.until(condition);
    return { result: met, giveUp };
  });
}

/** @throws `TypeError` for invalid options */
export async function waitAt(runState: RunState, awaited: AwaitedEvent): Promise<SimPassing> {
  const { point, node } = awaited;
  const operation = 'wait for a protocol event';
  wordOf(operation, point, { what: 'the point', of: pointNames });
  if (point === 'request made') runState.points.defersRequests = true;
  const bounds = { what: 'nth', least: 1, most: 1_000_000_000, whole: true };
  const nth = numberOf(operation, awaited.nth ?? 1, bounds);
  const timeout = timeoutOf(operation, awaited.timeout);
  const where = node === null ? '' : ` on ${node}`;
  const what = `waiting for "${point}"${where}${nth === 1 ? '' : ` (occurrence ${nth})`}`;
  const event = await withTimeout(runState, { what, timeout }, () =>
    waitForPoint(runState, awaited, nth),
  );
  return { at: runState.nowMs, node: event.host.name, other: event.other };
}

function waitForPoint(
  runState: RunState,
  { point, node, other }: AwaitedEvent,
  nth: number,
): Pending<PointEvent> {
  const { promise: result, resolve, reject } = Promise.withResolvers<PointEvent>();
  let left = nth;
  const listener = (event: PointEvent): boolean => {
    const isNode = node === null || event.host.name === node;
    const isOther = other === null || event.other === other;
    if (event.point !== point || !isNode || !isOther) return false;
    left -= 1;
    if (left > 0) return false;
    runState.world.kernel.noteMicrotasks();
    resolve(event);
    return true;
  };
  runState.points.listen(listener);
  const giveUp = (error: unknown): void => {
    runState.points.forget(listener);
    reject(error);
  };
  return { result, giveUp };
}

/** Runs a wait with an optional timeout, and records it for hang reports. */
async function withTimeout<Result>(
  runState: RunState,
  { what, timeout }: { readonly what: string; readonly timeout: number | null },
  begin: () => Pending<Result>,
): Promise<Result> {
  const wait = runState.waits.begin(null, `is ${what}`, framesMax);
  const { result, giveUp } = begin();
  const error = new SimTimeoutError(`Timed out after ${formatMs(timeout ?? 0)} while ${what}`);
  const timer = timeout === null ? null : runState.later(timeout, () => giveUp(error));
  try {
    return await result;
  } finally {
    timer?.cancel();
    runState.waits.end(wait);
  }
}

/** Maximum number of stack frames between `withTimeout` and the code that called `Sim`. */
const framesMax = 10;

function timeoutOf(operation: string, timeout: number | undefined): number | null {
  return timeout === undefined ? null : msOf(operation, timeout, 'timeout');
}

/** Returns a condition's source code without the leading `() =>`, shortened to one line. */
function conditionSource(condition: () => unknown): string {
  const source = String(condition).replace(/^\(\)\s*=>\s*/, '');
  const body = source.replace(/\s+/g, ' ');
  return body.length > 80 ? `${body.slice(0, 80)}…` : body;
}
