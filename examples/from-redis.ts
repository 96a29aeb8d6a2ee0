/**
 * Two common lock functions for Redis, rewritten for a peer. With Redis, `get_lock` is
 * `SET name 'locked' EX timeout`, and `release_lock` is `DEL name`. This version fixes three bugs:
 *
 * - SET without NX takes a lock that another client holds. Here `get_lock` returns false.
 * - DEL deletes the lock of any client. Here `release_lock` releases only the client's own lock.
 * - The holder does not learn that its lock expired. Here `on_lost` is called before the next
 *   grant. (Also pass the token to the protected store: see fenced-store.ts.)
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type Lock, type Peer } from 'lockmesh';

class Client {
  readonly #peer: Peer;
  readonly #held = new Map<string, Lock>();

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** `timeout`: for how many seconds the lock may be held, as with Redis' EX. */
  async get_lock(name: string, timeout = 5, on_lost?: (reason: Error) => void): Promise<boolean> {
    const lock = await this.#peer.tryAcquire(name, { maxHold: timeout * 1_000 });
    if (lock === null) return false;
    this.#held.set(name, lock);
    lock.signal.addEventListener('abort', () => {
      if (this.#held.get(name) === lock) this.#held.delete(name);
      on_lost?.(lock.signal.reason);
    });
    return true;
  }

  async release_lock(name: string): Promise<boolean> {
    const lock = this.#held.get(name);
    this.#held.delete(name);
    if (!lock?.held) return false;
    await lock.release();
    return true;
  }
}

const peer = await createPeer();
const [ann, bob] = [new Client(peer), new Client(peer)];

console.log(
  'ann gets it:',
  await ann.get_lock('report', 0.2, (reason) => console.log(`ann: ${reason.name}`)),
);
console.log('bob gets it too:', await bob.get_lock('report'));
console.log('bob releases what ann holds:', await bob.release_lock('report'));
await sleep(300);
console.log('bob gets it once it expired:', await bob.get_lock('report'));
console.log('ann releases what bob holds:', await ann.release_lock('report'));
console.log('bob releases it:', await bob.release_lock('report'));
await peer.close();
