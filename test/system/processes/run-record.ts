/** Records what the processes in a run have done, and decides whether the run passes. */

import assert from 'node:assert/strict';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { checkHistory } from '../../../src/sim/history/check-history.ts';
import type { HistoryOperation } from '../../../src/sim/history/operation.ts';
import { kinds } from './kinds.ts';
import { describeLoss, excuseOf, heldThrough, type Span, type Timeline } from './losses.ts';
import { type News, now } from './messages.ts';

interface Tally {
  longestWaitMs: number;
  readonly outcomes: Map<string, number>;
}

export class RunRecord implements Timeline {
  readonly faults: Timeline['faults'] = [];
  readonly stalls: Timeline['stalls'] = [];
  readonly absences: Timeline['absences'] = [];
  readonly losses: Timeline['losses'] = [];
  readonly operations: HistoryOperation[] = [];
  /** The keys of the scheduled jobs that ran. */
  readonly fires: string[] = [];
  /** Events that are correct only after a fault: warnings, lost links, lost home locks. */
  readonly incidents: string[] = [];
  readonly #calls = new Map<string, Tally>();
  readonly #writes = { accepted: 0, refused: 0 };
  readonly #fencedWrite: StatementSync;

  constructor() {
    // The parent has the table, because a stopped process could keep SQLite's own lock on a file.
    const database = new DatabaseSync(':memory:');
    database.exec('CREATE TABLE fenced (name TEXT PRIMARY KEY, token INTEGER NOT NULL)');
    this.#fencedWrite = database.prepare(`
      INSERT INTO fenced VALUES (?, ?)
      ON CONFLICT (name) DO UPDATE SET token = excluded.token WHERE token <= excluded.token`);
  }

  /** @returns whether the fenced table accepts the token */
  write(name: string, token: number): boolean {
    const isAccepted = this.#fencedWrite.run(name, token).changes === 1;
    this.#writes[isAccepted ? 'accepted' : 'refused'] += 1;
    return isAccepted;
  }

  count(kind: string, outcome: string, waitedMs: number): void {
    const tally = this.#calls.get(kind) ?? { longestWaitMs: 0, outcomes: new Map() };
    tally.longestWaitMs = Math.max(tally.longestWaitMs, waitedMs);
    tally.outcomes.set(outcome, (tally.outcomes.get(outcome) ?? 0) + 1);
    this.#calls.set(kind, tally);
  }

  /** @returns a function that ends the fault */
  beginFault(kind: string, hits: readonly string[]): () => void {
    const fault = { what: `${kind} of ${hits.join(' ')}`, hits, from: now(), to: Infinity };
    this.faults.push(fault);
    return () => {
      fault.to = now();
    };
  }

  /** Notes the state of a voter, as a peer sees it. */
  see(peer: string, { voter, isVoting, at }: Omit<News & { type: 'voter' }, 'type'>): void {
    const last = this.absences.findLast((each) => each.peer === peer && each.voter === voter);
    if (last?.to === Infinity) last.to = isVoting ? at : Infinity;
    else if (!isVoting) this.absences.push({ peer, voter, from: at, to: Infinity });
  }

  /**
   * Prints the counts of losses.
   *
   * @returns how many faults locks were held through
   * @throws {Error} if a lock was lost while a quorum was healthy
   */
  judgeLosses({ voters, lease }: { voters: readonly string[]; lease: number }): number {
    const facts = { ...this, voters, lease };
    const excuses = this.losses.map((loss) => excuseOf(loss, facts));
    const lostBy = (excuse: string) => this.losses.filter((_, at) => excuses[at] === excuse);
    const unexcused = lostBy('nothing');
    const held = heldThrough(holdsOf(this.operations), facts);
    console.log(
      `Locks lost while a quorum was healthy: ${unexcused.length} of ${excuses.length} lost by ` +
        `their lease. Faults explain ${lostBy('faults').length}, and unplanned stalls ` +
        `${lostBy('stalls').length}.\nLocks were held through ${held.length} of ` +
        `${this.faults.length} faults.`,
    );
    const lines = unexcused.map((loss) => describeLoss(loss, facts));
    assert(lines.length === 0, `Locks were lost while a quorum was healthy:\n${lines.join('\n')}`);
    return held.length;
  }

  neverGranted(): string[] {
    return Object.keys(kinds).filter((kind) => !this.#calls.get(kind)?.outcomes.has('granted'));
  }

  printCalls(): void {
    console.log('\ncall               longest wait   outcomes');
    for (const [kind, { longestWaitMs, outcomes }] of [...this.#calls].sort()) {
      const sorted = [...outcomes].sort(([, one], [, other]) => other - one);
      const counts = sorted.map(([outcome, count]) => `${count} ${outcome}`).join(', ');
      console.log(`${kind.padEnd(18)} ${longestWaitMs.toFixed().padStart(9)} ms   ${counts}`);
    }
    const { accepted, refused } = this.#writes;
    console.log(
      `\nThe fenced table accepted ${accepted} writes, and rejected ${refused} as stale.`,
    );
  }

  /** @returns a summary @throws {Error} unless `checkHistory` proves the history legal */
  judge(budget = 20_000_000): string {
    const history = [...this.operations, ...missingEnds(this.operations)];
    const result = checkHistory(history, { model: 'shared-fenced', budget });
    const grants = history.filter(({ token }) => token !== undefined).length;
    if (result.verdict === 'ok') return `${grants} grants in ${history.length} recorded operations`;
    const why = result.verdict === 'illegal' ? result.message : result.reason;
    throw new Error(`The verdict on the history is ${result.verdict}: ${why}`);
  }
}

/** For each lock, the first and the last moment at which its holder saw it held. */
function holdsOf(operations: readonly HistoryOperation[]): Span[] {
  const holds = new Map<unknown, Span>();
  for (const { hold, call } of operations) {
    if (hold !== undefined) holds.set(hold, { from: holds.get(hold)?.from ?? call, to: call });
  }
  return [...holds.values()];
}

/** A lock that has no release ends at the last moment at which its holder saw it held. */
function missingEnds(operations: readonly HistoryOperation[]): HistoryOperation[] {
  const lastOfHold = new Map(operations.map((operation) => [operation.hold, operation]));
  return [...lastOfHold.values()]
    .filter(({ hold, op }) => hold !== undefined && op !== 'release')
    .map(({ token: _, ...last }) => ({ ...last, op: 'lost', result: 'ok' }));
}
