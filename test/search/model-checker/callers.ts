/** Tracks the callers' view of their claims, and checks the guarantees whenever it changes. */

import { conflicts, downgradeToShared } from '../../../src/protocol/model/resources.ts';
import type { Resource } from '../../support/protocol.ts';
import { Numbering } from './numbering.ts';
import type { Scope } from './scope.ts';
import type { State } from './state.ts';

/** A guarantee is broken. */
export class Violation extends Error {}

/** A claim is `lapsed` if it is no longer valid, and its caller has not been notified yet. */
const statuses = ['unasked', 'waiting', 'held', 'lapsed', 'over'] as const;

export type Status = (typeof statuses)[number];

export class Callers {
  /** The indexes of the scope's claims. */
  readonly claims: readonly number[];
  /** Counts the changes whose order matters to a check. The reduction keeps all their orders. */
  visibleChanges = 0;
  readonly #scope: Scope;
  readonly #statuses: Int32Array;
  readonly #downgraded: Int32Array;
  readonly #locks: readonly string[];
  /** For each lock, the greatest token of any grant, and of an exclusive grant. */
  readonly #greatest: Int32Array;
  readonly #greatestExclusive: Int32Array;
  /** A token does not fit into a word. */
  readonly #tokens = new Numbering<number>();

  constructor(state: State, scope: Scope) {
    const names = scope.claims.flatMap(({ resources }) => resources.map(({ name }) => name));
    const noToken = this.#tokens.numberOf(0, () => 0);
    this.claims = [...scope.claims.keys()];
    this.#scope = scope;
    this.#locks = [...new Set(names)];
    this.#statuses = state.reserve(this.claims.length);
    this.#downgraded = state.reserve(this.claims.length);
    this.#greatest = state.reserve(this.#locks.length).fill(noToken);
    this.#greatestExclusive = state.reserve(this.#locks.length).fill(noToken);
  }

  statusOf(claim: number): Status {
    return statuses[this.#statuses[claim] ?? 0] ?? 'unasked';
  }

  setStatus(claim: number, status: Status): void {
    if (this.statusOf(claim) === 'lapsed') this.visibleChanges += 1;
    this.#statuses[claim] = statuses.indexOf(status);
    if (status === 'over') this.#downgraded[claim] = 0;
  }

  isDowngraded(claim: number): boolean {
    return this.#downgraded[claim] === 1;
  }

  downgrade(claim: number): void {
    this.visibleChanges += 1;
    this.#downgraded[claim] = 1;
  }

  /** Only a waiter is granted: after the previous holder is notified, and with a greater token. */
  granted(claim: number, token: number): void {
    this.visibleChanges += 1;
    const status = this.statusOf(claim);
    if (status !== 'waiting') fail(claim, `is granted, but was ${status}`);
    this.setStatus(claim, 'held');
    const lapsed = this.#findRival(claim, (other) => this.statusOf(other) === 'lapsed');
    // A paused process cannot notify its caller.
    if (lapsed !== undefined && !this.#scope.budgets.pauses) {
      fail(claim, `is granted before ${nameOf(lapsed)} is notified of its loss`);
    }
    const number = this.#tokens.numberOf(token, () => token);
    for (const { name, mode } of this.#resourcesOf(claim)) {
      const lock = this.#locks.indexOf(name);
      const bounds = mode === 'exclusive' ? this.#greatest : this.#greatestExclusive;
      if (token <= this.#tokens.at(bounds[lock])) {
        fail(claim, `is granted ${name} with a token that is not greater than the last`);
      }
      if (token > this.#tokens.at(this.#greatest[lock])) this.#greatest[lock] = number;
      if (mode === 'exclusive') this.#greatestExclusive[lock] = number;
    }
  }

  /** Only a waiter fails, only a holder loses its lock, and only a stealing claim steals it. */
  ended(claim: number, how: 'failed' | 'lost' | 'stolen', isQuorumGone: boolean = false): void {
    const status = this.statusOf(claim);
    const expected: Status[] = how === 'failed' ? ['waiting'] : ['held', 'lapsed'];
    if (!expected.includes(status)) fail(claim, `is ${how}, but was ${status}`);
    if (how === 'stolen' && !this.#mayBeStolen(claim)) {
      fail(claim, 'is stolen, but no stealing claim waits');
    }
    if (how === 'lost' && !isQuorumGone && !this.#mayBeLost) {
      fail(claim, 'is lost, but only a minority has failed');
    }
    this.setStatus(claim, 'over');
  }

  /** No two conflicting claims are valid, and a loss is final. `valid` has a bit for each claim. */
  checkValidity(valid: number): void {
    const isValid = (claim: number): boolean => (valid & (1 << claim)) !== 0;
    for (const claim of this.claims) {
      const status = this.statusOf(claim);
      if (isValid(claim)) {
        if (status === 'lapsed' || status === 'over') fail(claim, `is valid, but was ${status}`);
        const rival = this.#findRival(claim, isValid);
        if (rival !== undefined) fail(claim, `and ${nameOf(rival)} are both valid`);
      } else if (status === 'held') this.setStatus(claim, 'lapsed');
    }
  }

  /** A holder keeps its lock while it runs, and reaches N − q + 1 voters in time (rule 6.6). */
  get #mayBeLost(): boolean {
    const { budgets, quorum, slowMax } = this.#scope;
    const { crashes = 0, jumps, pauses, restarts = 0 } = budgets;
    return Boolean(jumps || pauses || slowMax) || (restarts > 0 && crashes + restarts >= quorum);
  }

  #mayBeStolen(claim: number): boolean {
    const { budgets, claims } = this.#scope;
    // The stealing claim may have ended while its REVOKE was under way.
    if (budgets.crashes || budgets.giveUps || budgets.restarts) return true;
    const steals = (other: number): boolean =>
      claims[other]?.patience === 'steal' && this.statusOf(other) === 'waiting';
    return this.#findRival(claim, steals) !== undefined;
  }

  #findRival(claim: number, matches: (other: number) => boolean): number | undefined {
    const own = this.#resourcesOf(claim);
    return this.claims.find(
      (other) => other !== claim && matches(other) && conflicts(own, this.#resourcesOf(other)),
    );
  }

  #resourcesOf(claim: number): readonly Resource[] {
    const resources = this.#scope.claims[claim]?.resources ?? [];
    return this.isDowngraded(claim) ? downgradeToShared(resources) : resources;
  }
}

/** Texts count claims from 1, as the core does. */
export function nameOf(claim: number): string {
  return `claim ${claim + 1}`;
}

function fail(claim: number, what: string): never {
  throw new Violation(`${nameOf(claim)} ${what}`);
}
