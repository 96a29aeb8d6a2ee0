/**
 * Steals a lock on behalf of an observer, and releases it immediately.
 */

import { messageOf } from '../../peer/api/thrown-values.ts';
import { describeValue } from '../../peer/api/words.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import { Groups } from '../../protocol/model/groups.ts';
import { reportLocks } from './locks-report.ts';
import type { QueryClient } from './query-client.ts';
import type { LockReport, StealReport } from './report.ts';

/**
 * Returns the timeout for a steal, in milliseconds. A steal may have to wait until an unreachable
 * holder's lease expires (rule 8.8).
 */
export function stealTimeOf({ mesh, options }: PeerParts): number {
  const leaseMs = Math.max(mesh.options.leaseMs, mesh.state.target?.leaseMs ?? 0);
  return leaseMs + 2 * options.prepareTimeoutMs;
}

/** @param observer the observer's address, for the log */
export async function steal(
  client: QueryClient,
  name: string,
  observer: string,
): Promise<StealReport> {
  const { log, mesh, peer, runtime } = client.parts;
  const before = await queryLock(client, name);
  const holders = before?.holders.filter(({ kind }) => kind !== 'cached') ?? [];
  const from = [...new Set(holders.map((holder) => holder.peer))];
  const report = { name, from, next: null, token: null, tookMs: 0, reason: null };
  if (from.length > 0 && !mesh.allowsSteal) return { ...report, outcome: 'not-allowed' };
  const reason = whyNoQuorum(client.parts, name);
  if (reason !== null) return { ...report, outcome: 'failed', reason };
  if (from.length === 0) return { ...report, outcome: 'free' };
  log.write('warn', `The observer at ${observer} is stealing ${describeValue(name)}`, { from });
  const startedMs = runtime.monotonic();
  const elapsed = (): number => Math.round(runtime.monotonic() - startedMs);
  try {
    const timeout = stealTimeOf(client.parts);
    const lock = await peer.acquire(name, { steal: true, linger: 0, holding: [], timeout });
    await lock.release();
    return { ...report, outcome: 'taken', tookMs: elapsed(), ...(await findNext(client, lock)) };
  } catch (error) {
    return { ...report, outcome: 'failed', tookMs: elapsed(), reason: messageOf(error) };
  }
}

async function queryLock(client: QueryClient, name: string): Promise<LockReport | undefined> {
  return (await reportLocks(client, { name, search: '', limit: 1 })).locks[0];
}

function whyNoQuorum({ core, mesh }: PeerParts, name: string): string | null {
  const { quorum, replicas } = mesh.options;
  const group = new Groups(mesh.options).votersOf(name);
  const voting = group.filter((voter) => core.driver.voterState(voter) === 'voting').length;
  return voting >= quorum ? null : `${voting} of ${replicas} voters available, ${quorum} required`;
}

/** Returns the next holder or waiter. The handoff takes a few messages, so this polls briefly. */
async function findNext(
  client: QueryClient,
  stolen: { readonly name: string; readonly token: number },
): Promise<Pick<StealReport, 'next' | 'token'>> {
  const { runtime } = client.parts;
  const deadlineMs = runtime.monotonic() + client.waitMs / 2;
  for (let attempts = 1; ; attempts++) {
    const lock = await queryLock(client, stolen.name);
    const holder = lock?.holders.find(({ token }) => token > stolen.token);
    if (holder !== undefined) return { next: holder.peer, token: holder.token };
    const next = lock?.waiters[0]?.peer ?? null;
    if (next === null || attempts === 5 || runtime.monotonic() > deadlineMs)
      return { next, token: null };
  }
}
