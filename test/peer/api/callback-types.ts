/** Callback forms that must compile. `npm run typecheck` checks this file, and nothing runs it. */

import type {
  Election,
  LeaderTerm,
  LeaderWork,
  Lock,
  Peer,
  ScheduledRun,
} from '../../../src/peer/index.ts';

declare function work(options: { signal: AbortSignal; fence: number }): Promise<string>;

export async function destructured(peer: Peer): Promise<string[]> {
  peer.singleton('a', ({ signal, token }) => work({ signal, fence: token }), { per: 'always' });
  peer.singleton('b', ({ signal, token }) => work({ signal, fence: token }), { per: 'fire' });
  peer.schedule('c', 60_000, ({ signal, token }) => work({ signal, fence: token }));
  return [
    await peer.withLock(['d'], ({ signal, token }) => work({ signal, fence: token })),
    await peer.locks.request('e', ({ signal, token }) => work({ signal, fence: token })),
    await peer.semaphore('f', 2).request(({ signal, token }) => work({ signal, fence: token })),
    await peer.runOnce('g', ({ signal, token }) => work({ signal, fence: token })),
    await peer.elect('h').run(({ signal, token }) => work({ signal, fence: token })),
  ];
}

export function positional(peer: Peer, lock: Lock): Promise<string> {
  const lead: LeaderWork<Promise<string>> = (signal, { token }) => work({ signal, fence: token });
  void lead(new AbortController().signal, lock);
  peer.singleton('a', lead, { per: 'always' });
  peer.singleton('b', (signal, { token }) => work({ signal, fence: token }), { per: 'always' });
  return peer.elect('c').run(lead);
}

export function mockElection(lock: Lock): Pick<Election, 'run'> {
  return {
    async run<T>(lead: LeaderWork<T>): Promise<Awaited<T>> {
      return await lead(new AbortController().signal, lock);
    },
  };
}

export async function checked(peer: Peer): Promise<void> {
  peer.singleton('a', ({ throwIfLost }) => throwIfLost(), { per: 'always' });
  peer.singleton('b', ({ throwIfLost }) => throwIfLost(), { per: 'fire' });
  peer.schedule('c', 60_000, ({ throwIfLost }) => throwIfLost());
  peer.schedule('d', 60_000, (run: ScheduledRun) => run.throwIfLost());
  await peer.withLock('e', ({ throwIfLost }) => throwIfLost());
  await peer.elect('f').run(({ throwIfLost }) => throwIfLost());
}

export function constructed(signal: AbortSignal): [ScheduledRun, LeaderTerm] {
  const fields = { signal, token: 1 };
  return [{ ...fields, attempt: 1, due: new Date() }, Object.assign(signal, fields)];
}
