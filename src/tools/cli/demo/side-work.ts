/**
 * Creates extra locks for the demo's dashboard to show: a leader election, a semaphore, and a lock
 * whose holder hangs.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { LockmeshError } from '../../../peer/api/errors.ts';
import type { Peer } from '../../../peer/index.ts';

const hangMs = 3_600_000;

export function startSideWork(peer: Peer, signal: AbortSignal): void {
  async function repeat(work: () => Promise<unknown>): Promise<void> {
    while (!signal.aborted) {
      await work().catch((error: unknown) => {
        // Ignore lockmesh errors, because the demo loses locks on purpose.
        if (!signal.aborted && !(error instanceof LockmeshError)) throw error;
      });
      await sleep(300);
    }
  }

  const scheduler = peer.elect('scheduler');
  const smtp = peer.semaphore('smtp', 2);
  void repeat(() => scheduler.run(hang));
  void repeat(() => peer.withLock('import:catalog', hang, { signal }));
  void repeat(async () => {
    const permit = await smtp.acquire({ signal });
    await sleep(2_000 + Math.random() * 2_000, null, { signal });
    await permit.release();
  });
}

function hang({ signal }: { readonly signal: AbortSignal }): Promise<void> {
  return sleep(hangMs, undefined, { signal }).catch(() => {});
}
