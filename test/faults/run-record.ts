/** What the processes of a run have done, and the verdict on it. */

import Database from 'libsql';
import { checkHistory, type HistoryOperation } from '../../src/sim/history/index.ts';
import { kinds } from './kinds.ts';

interface Tally {
  longestWaitMs: number;
  readonly outcomes: Map<string, number>;
}

export class RunRecord {
  readonly operations: HistoryOperation[] = [];
  /** The keys of the scheduled jobs that ran. */
  readonly fires: string[] = [];
  /** Events that are correct only after a fault: warnings, lost links, lost home locks. */
  readonly incidents: string[] = [];
  readonly #calls = new Map<string, Tally>();
  readonly #writes = { accepted: 0, refused: 0 };
  readonly #fencedWrite: Database.Statement<[string, number]>;

  constructor() {
    // The parent has the table, because a stopped process could keep SQLite's own lock on a file.
    const database = new Database(':memory:');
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
    console.log(`\nThe fenced table accepted ${accepted} writes, and refused ${refused} as stale.`);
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

/** A lock that has no release ends at the last moment at which its holder saw it held. */
function missingEnds(operations: readonly HistoryOperation[]): HistoryOperation[] {
  const lastOfHold = new Map(operations.map((operation) => [operation.hold, operation]));
  return [...lastOfHold.values()]
    .filter(({ hold, op }) => hold !== undefined && op !== 'release')
    .map(({ token: _, ...last }) => ({ ...last, op: 'lost', result: 'ok' }));
}
