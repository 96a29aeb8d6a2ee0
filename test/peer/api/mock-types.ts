/** Typed mocks and wrappers that must compile. `npm run typecheck` checks this file. */

import { vi } from 'vitest';
import type {
  Election,
  LeaderCallback,
  LeaderTerm,
  Lock,
  Peer,
  RunningSingleton,
} from '../../../src/peer/index.ts';

type Work = Parameters<Election['run']>[0];

declare const peer: Peer;
declare const election: Election;
declare const lock: Lock;
declare const running: RunningSingleton;
declare function retry<Args extends unknown[], T>(work: (...args: Args) => T): (...args: Args) => T;

/** As written for 0.4.0. */
export function withPlainSignal(
  signal: AbortSignal,
  wrapped: Work,
): Promise<AbortSignal | number>[] {
  vi.spyOn(election, 'run').mockImplementation(async (work) => work(signal, lock));
  vi.spyOn(peer, 'singleton').mockImplementation((_name, work) => {
    work(signal, lock);
    return running;
  });
  vi.mocked(peer.singleton).mock.calls[0]?.[1](signal, lock);
  void election.run((own, held) => wrapped(AbortSignal.any([own, signal]), held));
  void election.run(vi.fn());
  peer.singleton('a', vi.fn(), { per: 'always' });
  return [
    election.run(retry((_signal: AbortSignal) => 1)),
    election.run(retry((_signal, { token }) => token)),
    election.run(<T>(value: T) => value),
  ];
}

/** As written for 0.5.0. */
export function withTerm(term: LeaderTerm, lead: LeaderCallback<number>): Pick<Election, 'run'>[] {
  const works: Work[] = [lead, ({ token }) => token, (own) => lead(own, lock)];
  for (const work of works) work(term, lock);
  void election.run(retry(({ token }) => token.toFixed()));
  return [
    { run: (work) => Promise.resolve(work(term, lock)) },
    { run: (work, options) => election.run(work, options) },
    { run: <T>(work: LeaderCallback<T>) => Promise.resolve(work(term, lock)) },
  ];
}

export function mistakes(): void {
  // @ts-expect-error a token is a number
  void election.run(({ token }) => token.length);
  // @ts-expect-error a worker's first argument is not a lock
  peer.singleton('a', (held: Lock) => held.token, { per: 'always' });
}
