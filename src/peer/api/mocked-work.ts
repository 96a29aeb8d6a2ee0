/** Keeps typed mocks of `election.run` and `peer.singleton` compatible with every release. */

import type { Lock } from './lock.ts';

/**
 * The work in a method's last overload, which is the one that mocks and `Parameters` use. Code for
 * 0.4.0 calls this work with a plain `AbortSignal`, while later code destructures a `LeaderTerm`.
 */
// biome-ignore lint/suspicious/noExplicitAny: no other type allows both uses
export type MockedWork<T> = (term: any, lock: Lock) => T;
