/**
 * Decides when messages are sent before the end of their event loop turn (protocol section 3).
 * Messages wait only so that they can share a write, which gains nothing for a peer that makes one
 * call at a time.
 */

import type { Input } from '../../protocol/model/input.ts';
import type { Connections } from '../connections/connections.ts';

/**
 * Number of claims after which the start of a burst is sent, so that voters can respond while the
 * caller makes more claims.
 */
const burstSize = 32;

export class EarlyFrames {
  /** Number of calls and received frames in this turn that produced messages to send. */
  readonly #counts = { acquire: 0, release: 0, frame: 0 };
  /** Whether the last turn with any calls had exactly one. */
  #hadOneCall = true;

  /** Counts an input that produced messages, and returns whether to send them immediately. */
  countInput({ type }: Input, links: Pick<Connections, 'hasBacklog' | 'writesAtOnce'>): boolean {
    if (type !== 'acquire' && type !== 'release' && type !== 'frame') return false;
    const counts = this.#counts;
    counts[type] += 1;
    // With a backlog, the frame would be queued although the core counts it as sent (rule 5.7).
    if (type === 'acquire' && counts.acquire === burstSize) return !links.hasBacklog;
    const isFirst = counts.acquire + counts.release + counts.frame === 1;
    // Do not send early over TLS: the turn's second frame would wait for the next turn, and the
    // releases in that frame would be lost if the process exited.
    return isFirst && this.#hadOneCall && links.writesAtOnce;
  }

  endTurn(): void {
    const counts = this.#counts;
    const calls = counts.acquire + counts.release;
    if (calls > 0) this.#hadOneCall = calls === 1;
    counts.acquire = 0;
    counts.release = 0;
    counts.frame = 0;
  }
}
