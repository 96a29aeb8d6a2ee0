/**
 * Decides when messages leave before the end of their turn (protocol.md, section 3). They wait only
 * to share a write, and a peer with one call at a time has nothing to share it with.
 */

import type { Input } from '../../protocol/model/input.ts';
import type { Connections } from '../connections/connections.ts';

/** The first claims of a burst leave at once, so that voters answer while the caller makes more. */
const burstSize = 32;

export class EarlyFrames {
  /** The calls and the received frames of this turn that have left messages to send. */
  readonly #counts = { acquire: 0, release: 0, frame: 0 };
  /** Of the last turn that had calls. */
  #hadOneCall = true;

  /** Counts an input that has left messages to send. @returns whether they should leave now */
  countInput({ type }: Input, links: Pick<Connections, 'hasBacklog' | 'writesAtOnce'>): boolean {
    if (type !== 'acquire' && type !== 'release' && type !== 'frame') return false;
    const counts = this.#counts;
    counts[type] += 1;
    // Behind a backlog, the frame would wait, while the core counts it as sent (rule 5.7).
    if (type === 'acquire' && counts.acquire === burstSize) return !links.hasBacklog;
    const isFirst = counts.acquire + counts.release + counts.frame === 1;
    // With TLS, a second frame would wait for the next turn, and an exit would lose its releases.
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
