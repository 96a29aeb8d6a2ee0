/**
 * Checks the arguments of a call, and makes a request of them. An invalid argument is a mistake in
 * the calling code, so these functions throw a `TypeError`.
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Mode, Patience, Resource } from '../../protocol/model/message.ts';
import { namesMax } from '../../protocol/model/resources.ts';
import { describeNames, describeValue } from '../api/words.ts';
import {
  flagOf,
  isMs,
  isRecord,
  msOf,
  nameOf,
  optionsOf,
  type RawOptions,
  type RecordKind,
  recordOf,
  refuse,
  signalOf,
} from '../options/checks.ts';
import type { HeldByCaller } from '../runtime/reentrancy.ts';

export interface SemaphoreShape {
  readonly name: string;
  readonly permits: number;
}

/** The checked arguments of one call. */
export interface ClaimRequest {
  /** One or more distinct names, in the caller's order. None while a pool must choose a slot. */
  readonly resources: readonly Resource[];
  /** `try` does not wait for a holder. `steal` waits until the holder knows of its loss. */
  readonly patience: Patience;
  /** Infinity without a bound. */
  readonly timeoutMs: number;
  /** Infinity without a bound. */
  readonly maxHoldMs: number;
  /** 0 for none; Infinity without a bound; `null` for the peer's option `linger`. */
  readonly lingerMs: number | null;
  readonly signal: AbortSignal | undefined;
  /** Whether one resource is enough. The call then makes one claim for each resource. */
  readonly isAny?: boolean;
  /** Set for a permit. */
  readonly semaphore?: SemaphoreShape | undefined;
  /** Whether the call began earlier with another claim. A draining peer still serves it. */
  readonly hasWaited?: boolean;
  /** Whether the claim waits to lead. That may take for ever, so metrics leave the wait out. */
  readonly isCampaign?: true;
  /** Set for a claim of a job or of `runOnce`: the name that its lock and its errors show. */
  readonly shownAs?: string;
  /** The value that observers see while the holder leads; absent outside of an election. */
  readonly value?: string;
  /** The locks that the caller holds meanwhile; absent for none. */
  readonly outer?: readonly HeldByCaller[];
  /** The claims of these locks, if the core can find a deadlock with them. */
  readonly holding?: readonly ClaimId[];
  /** Whether `holding` comes from the async context, and not from the caller's option. */
  readonly isGuess?: true;
}

/** The checked arguments of `locks.request`. */
export interface WebLocksRequest {
  readonly claim: ClaimRequest;
  readonly ifAvailable: boolean;
  readonly steal: boolean;
  /** The options as the caller gave them. */
  readonly raw: RawOptions;
}

const act = 'acquire';

const tryOptions: readonly string[] = ['linger', 'maxHold', 'mode', 'signal'];
const anyOptions: readonly string[] = ['holding', ...tryOptions, 'timeout'];
const permitOptions: readonly string[] = ['holding', 'linger', 'maxHold', 'signal', 'timeout'];
const tryPermitOptions: readonly string[] = ['linger', 'maxHold', 'signal'];
const acquireOptions: readonly string[] = ['holding', ...tryOptions, 'steal', 'timeout'];
/** The most names of one `acquireAny`. Each name takes an entry at every voter. */
const alternativesMax = 32;

/** Advice for a call with too many names. Other peers would close the link for such a claim. */
const inBatches =
  'Either use fewer, coarser-grained locks, or sort the names and acquire them in batches of ' +
  `up to ${namesMax}. If you use batches, set the "holding" option of each call to the ` +
  'locks that you have already acquired';

/** A name that is given as an object. */
const namedLock: RecordKind = Object.freeze({
  act: 'acquire',
  what: 'a request',
  known: ['mode', 'name'],
  options: acquireOptions,
});

/** Checks the arguments of `acquire`. */
export function acquireRequestOf(
  request: unknown,
  options: unknown,
  allowSteal: boolean,
): ClaimRequest {
  const raw = optionsOf(options, act, acquireOptions);
  const claim = claimOf(request, raw, timeoutOf(raw.timeout));
  if (raw.steal === undefined || !flagOf(raw.steal, 'steal', act)) return claim;
  const why = whyNotStolen(claim, allowSteal);
  if (why === null) return { ...claim, patience: 'steal' };
  throw new TypeError(`Cannot acquire: ${why}`);
}

/** Why the claim must not steal; `null` if it may. */
export function whyNotStolen(claim: ClaimRequest, allowSteal: boolean): string | null {
  if (!allowSteal) return 'the "steal" option requires allowSteal: true on every peer in the mesh';
  if (claim.patience === 'try') {
    return 'the "steal" option cannot be combined with ifAvailable or timeout: 0';
  }
  if (claim.resources.every(({ mode }) => mode === 'exclusive')) return null;
  return 'the "steal" option cannot be used with a shared lock';
}

/** Checks the arguments of `tryAcquire`. */
export function tryRequestOf(request: unknown, options: unknown): ClaimRequest {
  return claimOf(request, optionsOf(options, act, tryOptions), 0);
}

/**
 * Checks the arguments of `locks.request`, except `steal`. As in browsers, unknown options are
 * ignored, `null` counts as no options, and flags are converted to booleans.
 */
export function webLocksRequestOf(name: unknown, options: unknown): WebLocksRequest {
  const raw = options ?? {};
  if (!isRecord(raw)) return refuse(act, 'options must be an object', options);
  const ifAvailable = Boolean(raw.ifAvailable);
  const timeoutMs = timeoutOf(raw.timeout);
  const claim = claimOf(nameOf(name), raw, ifAvailable ? 0 : timeoutMs);
  return { claim, ifAvailable, steal: Boolean(raw.steal), raw };
}

/** Checks the arguments of `acquireAny`. */
export function anyRequestOf(requests: unknown, options: unknown): ClaimRequest {
  const raw = optionsOf(options, act, anyOptions);
  return alternativesOf(requests, raw, timeoutOf(raw.timeout));
}

/** Checks the arguments of `tryAcquireAny`. */
export function tryAnyRequestOf(requests: unknown, options: unknown): ClaimRequest {
  return alternativesOf(requests, optionsOf(options, act, tryOptions), 0);
}

/** Checks the options of a call that waits for a permit. */
export function permitRequestOf(semaphore: SemaphoreShape, options: unknown): ClaimRequest {
  const raw = optionsOf(withoutMode(options), act, permitOptions);
  return permitOf(semaphore, raw, timeoutOf(raw.timeout));
}

export function tryPermitRequestOf(semaphore: SemaphoreShape, options: unknown): ClaimRequest {
  return permitOf(semaphore, optionsOf(withoutMode(options), act, tryPermitOptions), 0);
}

/** A shared permit would not limit the number of holders. */
function withoutMode(options: unknown): unknown {
  if (!isRecord(options) || !('mode' in options)) return options;
  const { mode, ...others } = options;
  if (mode === undefined) return others;
  return refuse(act, 'the "mode" option must be omitted for a semaphore', mode);
}

/** A single permit is a plain lock. */
function permitOf(semaphore: SemaphoreShape, raw: RawOptions, timeoutMs: number): ClaimRequest {
  const { lingerMs, maxHoldMs, patience, resources, signal } = termsOf([], raw, timeoutMs);
  // A spread here costs a fiftieth of a permit.
  const isAny = true;
  const request = { resources, patience, timeoutMs, maxHoldMs, lingerMs, signal, semaphore, isAny };
  return semaphore.permits === 1 ? slotsRequestOf(request, [0]) : request;
}

/** The request of a line for one slot. Only the calls in the line have a timeout and a signal. */
export function lineRequestOf(terms: ClaimRequest, slot: number): ClaimRequest {
  const { lingerMs, maxHoldMs, patience, resources, semaphore } = slotsRequestOf(terms, [slot]);
  const timeoutMs = Number.POSITIVE_INFINITY;
  return { resources, patience, timeoutMs, maxHoldMs, lingerMs, signal: undefined, semaphore };
}

/** The request for any of these slots of a semaphore; by default, for any of all its slots. */
export function slotsRequestOf(request: ClaimRequest, slots?: readonly number[]): ClaimRequest {
  const { lingerMs, maxHoldMs, patience, semaphore, signal, timeoutMs } = request;
  if (semaphore === undefined) return request;
  const resources = (slots ?? [...Array(semaphore.permits).keys()]).map((slot): Resource => {
    return { name: `${semaphore.name}#${slot}`, mode: 'exclusive' };
  });
  const own = { resources, patience, timeoutMs, maxHoldMs, lingerMs, signal, semaphore };
  return resources.length === 1 ? own : { ...own, isAny: true };
}

/** The slot in the name of a permit. */
export function slotOf(name: string): number {
  return Number(name.slice(name.lastIndexOf('#') + 1));
}

/** The requested names. For a permit, these are the names of all slots. */
export function namesAskedBy(request: ClaimRequest): readonly string[] {
  return namesOf(slotsRequestOf(request).resources);
}

/** The requested names, for an error message. */
export function describeRequest({ isAny, resources, semaphore, shownAs }: ClaimRequest): string {
  if (semaphore !== undefined) return `a permit from ${describeNames([semaphore.name])}`;
  const names = describeNames(shownAs === undefined ? namesOf(resources) : [shownAs]);
  return isAny && resources.length > 1 ? `any of ${names}` : names;
}

export function namesOf(resources: readonly Resource[]): readonly string[] {
  const [first] = resources;
  if (first !== undefined && resources.length === 1) return [first.name];
  return resources.map(({ name }) => name);
}

/** `exclusive` if any resource is exclusive. */
export function modeOfAll(resources: readonly Resource[]): Mode {
  const [first] = resources;
  if (first !== undefined && resources.length === 1) return first.mode;
  return resources.some(({ mode }) => mode === 'exclusive') ? 'exclusive' : 'shared';
}

function alternativesOf(requests: unknown, raw: RawOptions, timeoutMs: number): ClaimRequest {
  if (!Array.isArray(requests)) {
    return refuse(act, 'the lock names must be an array', requests);
  }
  if (requests.length < 1 || requests.length > alternativesMax) {
    return refuse(
      act,
      `the array must contain 1 to ${alternativesMax} lock names`,
      requests.length,
    );
  }
  return { ...claimOf(requests, raw, timeoutMs), isAny: true };
}

function claimOf(request: unknown, raw: RawOptions, timeoutMs: number): ClaimRequest {
  const mode = modeOf(raw.mode === undefined ? 'exclusive' : raw.mode);
  return termsOf(resourcesOf(request, mode), raw, timeoutMs);
}

function termsOf(resources: readonly Resource[], raw: RawOptions, timeoutMs: number): ClaimRequest {
  const patience = timeoutMs === 0 ? 'try' : 'wait';
  const maxHoldMs = maxHoldOf(raw.maxHold);
  const lingerMs = raw.linger === undefined ? null : wholeMs(msOf(raw.linger, 'linger', act));
  const signal = signalOf(raw.signal, act);
  return { resources, patience, timeoutMs, maxHoldMs, lingerMs, signal };
}

function resourcesOf(request: unknown, mode: Mode): readonly Resource[] {
  if (!Array.isArray(request)) return [resourceOf(request, mode)];
  const { length } = request;
  const range = `a request must contain 1 to ${namesMax} names`;
  if (length < 1) return refuse(act, range, length);
  if (length > namesMax) {
    throw new TypeError(`Cannot acquire: ${range}, received ${length}. ${inBatches}`);
  }
  const byName = new Map<string, Resource>();
  for (const item of request) {
    const resource = resourceOf(item, mode);
    const other = byName.get(resource.name);
    if (other !== undefined && other.mode !== resource.mode) {
      const name = describeValue(resource.name);
      throw new TypeError(
        `Cannot acquire: ${name} is listed as both exclusive and shared. Use one mode per name`,
      );
    }
    byName.set(resource.name, resource);
  }
  return [...byName.values()];
}

function resourceOf(item: unknown, mode: Mode): Resource {
  if (!isRecord(item)) return { name: nameOf(item), mode };
  const own = recordOf(item, namedLock);
  return { name: nameOf(own.name), mode: modeOf(own.mode === undefined ? mode : own.mode) };
}

function modeOf(mode: unknown): Mode {
  if (mode === 'exclusive' || mode === 'shared') return mode;
  return refuse(act, "mode must be 'exclusive' or 'shared'", mode);
}

function timeoutOf(timeout: unknown): number {
  return timeout === undefined ? Infinity : wholeMs(msOf(timeout, 'timeout', act));
}

export function maxHoldOf(maxHold: unknown, ofAct: string = act): number {
  if (maxHold === undefined) return Number.POSITIVE_INFINITY;
  if (isMs(maxHold) && maxHold > 0) return wholeMs(maxHold);
  return refuse(ofAct, 'maxHold must be a positive number of milliseconds', maxHold);
}

/** The core counts whole milliseconds. A time too long to count becomes Infinity. */
function wholeMs(ms: number): number {
  return ms > Number.MAX_SAFE_INTEGER / 2 ? Number.POSITIVE_INFINITY : Math.ceil(ms);
}
