/**
 * Watches the waiting calls whose callers hold locks. Such a call may wait for its own caller.
 * The core fails a deadlock of locks, but only after a lease if the held locks are a guess (rule
 * 9.5). It finds no deadlock of a call that several holders can end (rule 9.1).
 */

import type { PeerContext } from '../driver/peer-context.ts';
import { nestedWarning } from '../events/warnings.ts';
import { after } from '../runtime/alarm.ts';
import { listen } from '../runtime/listen.ts';
import { nameHeldBy } from '../runtime/reentrancy.ts';
import type { Call } from './call.ts';
import { captureCallSite, describeCallSite } from './call-site.ts';
import type { Grant } from './held-lock.ts';
import { describeRequest } from './lock-request.ts';

/** A callback often starts a call and ends, without waiting for it. That needs no warning. */
const quietMs = 300;

/** The longest pause between two checks of a line that moves. */
const pauseMsMax = 10_000;

/** Warns if `call` still waits after a while, and its caller's `locks` may be the cause. */
export function watchNested(
  call: Call,
  locks: readonly Grant[],
  { runtime, warner }: Pick<PeerContext, 'runtime' | 'warner'>,
): void {
  const { request } = call;
  const { isAny, resources } = request;
  const names = resources.map(({ name }) => name);
  const suspects = locks.filter((grant) => {
    // The candidates of an election wait for a leader's lock, and they hold nothing.
    return (isAny && !grant.isOfLeader) || grant.resources.some(({ name }) => names.includes(name));
  });
  if (suspects.length === 0) return;
  const callSite = captureCallSite();
  const warn = (grant: Grant): void => {
    if (!grant.held) return;
    const inner = describeCallSite(callSite);
    const outer = grant.callSite && describeCallSite(grant.callSite);
    const isOwn = !isAny && nameHeldBy([grant], resources) !== undefined;
    const wanted = describeRequest(request);
    const warning = nestedWarning({ wanted, held: grant.names, inner, outer, isOwn });
    warner.warnSeldom(warning, `${inner} ${outer}`);
  };
  const checkAfter = (ms: number, grantCount = call.asker.grantCount): void => {
    const check = (): void => {
      // A cycle stops the line of a semaphore, and needs a claim that waits for the caller's lock.
      if (call.asker.grantCount !== grantCount) return checkAfter(Math.min(2 * ms, pauseMsMax));
      for (const grant of suspects) {
        const { contended } = grant.lock();
        if (contended.aborted || nameHeldBy([grant], resources) !== undefined) warn(grant);
        else call.atEnd(listen(contended, () => warn(grant)));
      }
    };
    call.atEnd(after(runtime, ms, check));
  };
  checkAfter(Math.min(quietMs, request.timeoutMs / 2));
}
