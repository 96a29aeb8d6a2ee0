/**
 * Spaces the questions about the whole mesh, so that observers in a tight loop get only a small
 * part of a peer's time. Each question books several times the time that its answer takes.
 */

import type { PeerParts } from '../../peer/peer-parts.ts';
import { askedMembersMax } from './mesh-report.ts';
import type { MeshQuestion } from './questions.ts';

/** This much may be booked before a question waits. */
const burstMs = 500;

/** Stands for the question of an observer for the report of this peer alone. */
export const ownQuestion = { type: 'own', waitMs: 500 } as const;

type Paced = MeshQuestion | typeof ownQuestion;

export class Pacer {
  readonly #parts: PeerParts;
  #bookedUntilMs = 0;

  constructor(parts: PeerParts) {
    this.#parts = parts;
  }

  /** Waits for the turn of the question. Resolves to `false` at once if that takes too long. */
  async admit(question: Paced): Promise<boolean> {
    const { runtime } = this.#parts;
    const nowMs = runtime.monotonic();
    const delayMs = this.#bookedUntilMs - burstMs - nowMs;
    if (delayMs > question.waitMs) return false;
    this.#bookedUntilMs = Math.max(this.#bookedUntilMs, nowMs) + this.#costOf(question);
    if (delayMs > 0) await new Promise<void>((resolve) => runtime.setTimer(delayMs, resolve));
    return true;
  }

  #costOf(question: Paced): number {
    const { driver } = this.#parts.core;
    if (question.type === 'own') return 3 + driver.linkStatus().length / 10;
    if (question.type === 'mesh') {
      const peers = Math.min(askedMembersMax, driver.linkStatus().length + 1);
      return peers * 3 + (question.probe ? 100 : 0);
    }
    const { name, limit } = question.selection;
    if (question.type === 'jobs') {
      // One such question must not make the peer decline the next question.
      const schedules = [...this.#parts.schedules.all()];
      const length = Math.max(driver.node.records.names().length, schedules.length);
      return Math.min(burstMs, 10 + length / 25 + Math.min(limit, length) / 20);
    }
    const { entries } = driver.sizes;
    return 10 + entries / 500 + (name === null ? Math.min(limit, entries) / 10 : 0);
  }
}
