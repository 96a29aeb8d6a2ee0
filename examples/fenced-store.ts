/**
 * Shows why fencing tokens are needed. A holder loses its lock without noticing, and then writes.
 * The store rejects the write because it has already seen a higher token. A lock alone cannot
 * prevent this write.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type Lock } from 'lockmesh';

/**
 * A fenced store saves the highest token along with the value. In SQL, check the row count of
 * `UPDATE stock SET value = $1, token = $2 WHERE id = $3 AND (token IS NULL OR token <= $2)`.
 */
class FencedStore {
  value = 'nothing';
  #token = 0;

  write(value: string, token: number): boolean {
    if (token < this.#token) return false;
    this.#token = token;
    this.value = value;
    return true;
  }
}

const store = new FencedStore();
// All processes that use this directory share their locks. Across hosts, see docs/deploy.md.
const peer = await createPeer({ discover: '~/.first-lock' });

// The first holder is limited to 100 ms, but works for longer and never checks its lock.
const first = await peer.acquire('stock', { maxHold: 100 });
first.signal.addEventListener('abort', () => console.log(`first.signal aborts: ${codeOf(first)}`));
const lateWrite = sleep(300).then(() => store.write('written late, by the first', first.token));

// The second caller gets the lock as soon as the first one loses it.
{
  await using second = await peer.acquire('stock', { timeout: 5_000 });
  console.log(`second has the greater token: ${second.token > first.token}`);
  console.log(`second writes: ${store.write('written by the second', second.token)}`);
}

console.log(`first still holds: ${first.held}`);
console.log(`first writes late: ${await lateWrite}`);
console.log(`the store has: ${store.value}`);

// A careful holder checks its lock before each step, or passes `signal` to its work.
try {
  first.throwIfLost();
} catch {
  console.log('first.throwIfLost() throws');
}
await peer.close();

function codeOf(lock: Lock): unknown {
  const { reason } = lock.signal;
  return reason instanceof Error && 'code' in reason ? reason.code : reason;
}
