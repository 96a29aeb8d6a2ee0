/**
 * Types that keep the mocks in released programs compiling. This is the only file that may use
 * `any`, because no other type fits both those mocks and current callbacks.
 */

import type { Lock } from './lock.ts';

/**
 * The work in a method's last overload, which is the one that mocks and `Parameters` use. Code for
 * 0.4.0 calls this work with a plain `AbortSignal`, while later code destructures a `LeaderTerm`.
 */
export type MockedWork<T> = (term: any, lock: Lock) => T;

/**
 * A function of type `() => void` that works like {@link Lock.throwIfLost}. lockmesh always
 * provides it. It is declared as an optional `any`, so that your callback can call it without a
 * check, while your tests can construct the callback's argument without it.
 */
export type ThrowIfLost = any;
