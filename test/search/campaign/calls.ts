/** The kinds of calls that an application makes, each from request to release. */

import type { AcquireOptions, Lock, LockMode } from '../../../src/peer/index.ts';
import type { SimProcess } from '../../../src/sim/index.ts';
import type { Run } from './run.ts';

/** What a caller wants. Times are in milliseconds. */
export interface Wish {
  readonly kind: Kind;
  readonly names: readonly string[];
  readonly holdMs: number;
  readonly mode?: LockMode | undefined;
  readonly timeout?: number | undefined;
  /** When the signal of the call aborts. */
  readonly giveUpMs?: number | undefined;
  /** How long the caller blocks the event loop right after its call. */
  readonly blockMs?: number;
  readonly maxHold?: number | undefined;
  readonly linger?: number | undefined;
  /** The number of permits, for the kinds `pool` and `try pool`. */
  readonly permits?: number;
  readonly onGrant?: (lock: Lock) => void;
}

/** A wish, on the process that makes the call. */
export interface Call extends Wish, Omit<SimProcess, 'signal'> {
  readonly signal: AbortSignal | undefined;
  readonly run: Run;
}

export type Kind =
  | ('acquire' | 'try' | 'any' | 'try any' | 'request' | 'permit')
  | ('steal' | 'downgrade' | 'contended' | 'query')
  | ('nest' | 'nest, downgrade' | 'nest, release' | 'nest, undeclared')
  | ('pool' | 'try pool' | 'nest, shared' | 'nest, chain' | 'write')
  | ('lead' | 'resign' | 'always' | 'observe');

export const kinds: Readonly<Record<Kind, (call: Call) => Promise<unknown>>> = {
  acquire: (call) => hold(call, acquire(call)),
  try: (call) => hold(call, call.peer.tryAcquire(call.names, tryOptions(call))),
  any: (call) => hold(call, call.peer.acquireAny(call.names, options(call))),
  'try any': (call) => hold(call, call.peer.tryAcquireAny(call.names, tryOptions(call))),
  request,
  permit: async (call) => {
    const { names, peer, signal, timeout } = call;
    const permit = await peer.semaphore('permits', names.length).acquire({ signal, timeout });
    await work(call, permit.signal);
    await permit.release();
  },
  steal: (call) => hold(call, acquire(call, { mode: 'exclusive', steal: true })),
  downgrade: (call) => {
    return hold(call, acquire(call), (lock) => {
      return Promise.all([
        work(call, lock.signal),
        call.sleep(call.holdMs / 2).then(() => downgrade(lock)),
      ]);
    });
  },
  contended: (call) => hold(call, acquire(call), (lock) => work(call, lock.contended)),
  query: (call) =>
    call.peer.query({ scope: 'mesh', name: call.random() < 0.5 ? first(call) : undefined }),
  nest: (call) => nest(call),
  'nest, downgrade': (call) => nest(call, downgrade),
  'nest, release': (call) => nest(call, (lock) => lock.release()),
  'nest, undeclared': (call) => nest({ ...call, timeout: call.timeout ?? call.holdMs + 1 }),
  pool: (call) => call.run.permits.use(call),
  'try pool': (call) => call.run.permits.use(call),
  'nest, shared': (call) => call.run.readers.nest(call),
  'nest, chain': (call) => call.run.readers.chain(call),
  write: (call) => call.run.readers.write(call),
  lead: (call) => call.run.leaders.campaign(call),
  resign: (call) => call.run.leaders.campaign(call),
  always: (call) => call.run.leaders.runAlways(call),
  observe: async (call) => {
    const election = call.run.leaders.observe(call.peer);
    await call.sleep(call.holdMs);
    await election.close();
  },
};

/** Short work ignores its signal, as in many applications. */
const briefMs = 25;

/** Works for `holdMs`, or until the signal aborts. */
export async function work({ holdMs, sleep }: Call, signal: AbortSignal): Promise<void> {
  await sleep(holdMs, holdMs > briefMs ? { signal } : {}).catch(() => {});
}

export const workError: Error = new Error('The work fails');

/** Throws for a third of the calls. A random draw would change the recorded seeds. */
export function failSometimes({ holdMs }: Call): void {
  if (holdMs % 3 === 1) throw workError;
}

/** Runs a callback under a lock. Half of the calls use `withLock`, and half use `locks.request`. */
function request(call: Call): Promise<void> {
  const { holdMs, id: node, peer, run } = call;
  const name = first(call);
  const isWithLock = holdMs % 2 === 0;
  const holder = { node, name, abortsAfter: 'an error', isWebLock: !isWithLock } as const;
  const callback = run.signals.watch(holder, async ({ signal }: Lock) => {
    await work(call, signal);
    failSometimes(call);
  });
  if (isWithLock) return peer.withLock(name, callback, options(call));
  return peer.locks.request(name, options(call), callback);
}

async function hold(
  call: Call,
  grant: Promise<Lock | null>,
  use: (lock: Lock) => Promise<unknown> = (lock) => work(call, lock.signal),
): Promise<void> {
  const lock = await grant;
  if (lock === null) return;
  const isHonest = lock.held || lock.signal.aborted;
  call.run.check('told-first', isHonest, `${call.id} gets a lost lock without a signal`);
  call.onGrant?.(lock);
  await use(lock).finally(() => lock.release());
}

/**
 * Takes the first name, and requests the others while it holds that lock.
 *
 * @param later what the caller does with its first lock after `holdMs`, even if it still waits
 */
function nest(call: Call, later?: (lock: Lock) => Promise<void>): Promise<void> {
  const half = { ...call, holdMs: call.holdMs / 2, names: call.names.slice(1) };
  return hold(call, call.peer.acquire(first(call), options(call)), async (lock) => {
    if (later !== undefined) void call.sleep(call.holdMs).then(() => later(lock));
    await work(half, lock.signal);
    if (half.names.length === 0) return;
    await hold(half, acquire(half, { holding: call.kind === 'nest, undeclared' ? [] : [lock] }));
  });
}

async function downgrade(lock: Lock): Promise<void> {
  if (lock.held) await lock.downgrade();
}

function acquire(call: Call, more: AcquireOptions = {}): Promise<Lock> {
  return call.peer.acquire(call.names, { ...options(call), ...more });
}

function first({ names: [name = 'x'] }: Call): string {
  return name;
}

function options(call: Call) {
  return { ...tryOptions(call), timeout: call.timeout };
}

function tryOptions({ linger, maxHold, mode, signal }: Call) {
  return { linger, maxHold, mode, signal };
}
