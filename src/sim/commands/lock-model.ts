/**
 * A reference model that predicts the outcomes of lock commands on nodes that are up, down or
 * isolated. Where a real mesh may behave either way, for example before a lease has expired, the
 * model allows both outcomes.
 */

export type AttemptOutcome = 'granted' | 'taken' | 'failed';

/** An attempt to acquire a lock. `node` is a node index. */
export interface Attempt {
  readonly node: number;
  readonly name: string;
  readonly isShared: boolean;
}

interface Holder extends Attempt {
  isShared: boolean;
  /** Time until which this holder may or may not hold the lock, or `null` if it certainly does. */
  uncertainUntilMs: number | null;
  /** Whether no caller holds the lock anymore, although the voters may still have its claim. */
  isOrphan: boolean;
}

interface LockModelSetup {
  readonly nodeCount: number;
  readonly quorum: number;
  /** Number of voters for each name. */
  readonly replicas: number;
  readonly leaseMs: number;
}

export class LockModel {
  readonly #setup: LockModelSetup;
  readonly #down = new Set<number>();
  readonly #cutOff = new Set<number>();
  #holders: Holder[] = [];
  /** Time until which votes may be missing, because a voter has recently left or returned. */
  #unsettledUntilMs = 0;
  /** For each name, the time until which a failed steal may still revoke a held lock. */
  readonly #stealPendingUntilMs = new Map<string, number>();

  constructor(setup: LockModelSetup) {
    this.#setup = setup;
  }

  isUp(node: number): boolean {
    return !this.#down.has(node);
  }

  /** Returns whether a node holds a name, or `maybe` while the model cannot tell. */
  holds(node: number, name: string, nowMs: number): 'yes' | 'no' | 'maybe' {
    const holder = this.#find(node, name, nowMs);
    if (holder === undefined) return 'no';
    return holder.uncertainUntilMs === null ? 'yes' : 'maybe';
  }

  /** Returns the possible outcomes of a non-blocking attempt. */
  allowed(attempt: Attempt, nowMs: number): ReadonlySet<AttemptOutcome> {
    const rivals = this.#possibleHolders(nowMs).filter((holder) => areRivals(holder, attempt));
    if (!this.#hasQuorum(attempt.node)) {
      const isPossible = this.#reachableCount(attempt.node) >= this.#setup.quorum;
      const isHeld = rivals.some(({ uncertainUntilMs }) => uncertainUntilMs === null);
      return new Set(['failed', 'taken', ...(isPossible && !isHeld ? ['granted' as const] : [])]);
    }
    const isUnsettled = nowMs < this.#unsettledUntilMs;
    const outcomes = new Set<AttemptOutcome>();
    if (rivals.some(({ uncertainUntilMs }) => uncertainUntilMs === null)) outcomes.add('taken');
    else outcomes.add('granted');
    if (rivals.length > 0 || isUnsettled) outcomes.add('taken');
    if (isUnsettled) outcomes.add('failed');
    return outcomes;
  }

  /**
   * Returns the possible outcomes of `tryAcquireAny`. `free` lists the attempts that may succeed.
   */
  allowedOfAny(
    attempts: readonly Attempt[],
    nowMs: number,
  ): { readonly outcomes: ReadonlySet<AttemptOutcome>; readonly free: readonly Attempt[] } {
    const each = attempts.map((attempt) => ({ attempt, allowed: this.allowed(attempt, nowMs) }));
    const isAll = (outcome: AttemptOutcome) => each.every(({ allowed }) => allowed.has(outcome));
    const free = each.filter(({ allowed }) => allowed.has('granted'));
    const outcomes = new Set<AttemptOutcome>();
    if (free.length > 0) outcomes.add('granted');
    if (isAll('taken')) outcomes.add('taken');
    // The call may fail if some names are taken and the attempts on the others fail.
    const mayFail = each.some(({ allowed }) => allowed.has('failed'));
    if (mayFail && each.every(({ allowed }) => allowed.has('taken') || allowed.has('failed'))) {
      outcomes.add('failed');
    }
    return { outcomes, free: free.map(({ attempt }) => attempt) };
  }

  /** Returns the possible outcomes of a steal that waits for longer than a lease. */
  allowedToSteal(node: number, nowMs: number): ReadonlySet<AttemptOutcome> {
    if (this.#hasQuorum(node) && nowMs >= this.#unsettledUntilMs) return new Set(['granted']);
    const isPossible = this.#reachableCount(node) >= this.#setup.quorum;
    return new Set(['failed', 'taken', ...(isPossible ? ['granted' as const] : [])]);
  }

  /** Records a failed steal, which may still cause the holder to lose the lock. */
  recordFailedSteal({ name }: Attempt, nowMs: number): void {
    this.#stealPendingUntilMs.set(name, nowMs + 3 * this.#setup.leaseMs);
    for (const holder of this.#possibleHolders(nowMs)) {
      if (holder.name === name && !holder.isOrphan) this.#markUncertain(holder, nowMs);
    }
  }

  grant(attempt: Attempt, nowMs: number): void {
    // This grant proves that any conflicting uncertain holders have lost the lock.
    this.#holders = this.#holders.filter((holder) => !areRivals(holder, attempt));
    const holder = { ...attempt, uncertainUntilMs: null, isOrphan: false };
    this.#holders.push(holder);
    this.#markUncertain(holder, nowMs);
  }

  /** Records a downgrade. Nodes that the holder cannot reach still see an exclusive lock. */
  downgrade(node: number, name: string, nowMs: number): void {
    const holder = this.#find(node, name, nowMs);
    if (holder === undefined || holder.isShared) return;
    if (!this.#hasQuorum(node)) {
      const before = { ...holder };
      this.#holders.push(before);
      this.#orphan(before, nowMs);
    }
    holder.isShared = true;
  }

  /** Records that a node still holds its lock. Clears `uncertainUntilMs` once it has passed. */
  confirm(node: number, name: string, nowMs: number): void {
    const holder = this.#find(node, name, nowMs);
    if (holder === undefined || (holder.uncertainUntilMs ?? 0) > nowMs) return;
    if (this.#hasQuorum(node)) holder.uncertainUntilMs = null;
  }

  /** Records a release. The nodes that the holder can reach learn of it immediately. */
  release(node: number, name: string, nowMs: number): void {
    if (!this.#hasQuorum(node)) return this.lose(node, name, nowMs);
    const holder = this.#find(node, name, nowMs);
    this.#holders = this.#holders.filter((each) => each !== holder);
  }

  /** Records that a holder has lost its lock. Other nodes may not learn of this until later. */
  lose(node: number, name: string, nowMs: number): void {
    const holder = this.#find(node, name, nowMs);
    if (holder !== undefined) this.#orphan(holder, nowMs);
  }

  crash(node: number, nowMs: number): void {
    this.#down.add(node);
    for (const holder of this.#holders) if (holder.node === node) this.#orphan(holder, nowMs);
    this.#onTopologyChange(nowMs);
  }

  restart(node: number, nowMs: number): void {
    this.#down.delete(node);
    this.#onTopologyChange(nowMs);
  }

  isolate(node: number, nowMs: number): void {
    this.#cutOff.add(node);
    this.#onTopologyChange(nowMs);
  }

  /** Records that all nodes are up and connected. */
  heal(nowMs: number): void {
    this.#cutOff.clear();
    this.#down.clear();
    this.#onTopologyChange(nowMs);
  }

  #find(node: number, name: string, nowMs: number): Holder | undefined {
    return this.#possibleHolders(nowMs).find((each) => {
      return each.node === node && each.name === name && !each.isOrphan;
    });
  }

  /**
   * Returns the possible holders. Once its `uncertainUntilMs` has passed, a holder is dropped if it
   * is an orphan or has no quorum. Otherwise, it stays until `confirm` or `lose` resolves the
   * uncertainty.
   */
  #possibleHolders(nowMs: number): readonly Holder[] {
    this.#holders = this.#holders.filter(({ node, uncertainUntilMs, isOrphan }) => {
      if (uncertainUntilMs === null || uncertainUntilMs >= nowMs) return true;
      return !isOrphan && this.#hasQuorum(node);
    });
    return this.#holders;
  }

  /** Marks a holder as uncertain while voters may still remember a failed steal of its name. */
  #markUncertain(holder: Holder, nowMs: number): void {
    const untilMs = this.#stealPendingUntilMs.get(holder.name) ?? 0;
    if (untilMs <= nowMs) return;
    const hasQuorum = this.#hasQuorum(holder.node);
    const uncertainUntilMs = hasQuorum ? untilMs : Number.POSITIVE_INFINITY;
    holder.uncertainUntilMs = Math.max(holder.uncertainUntilMs ?? 0, uncertainUntilMs);
  }

  #orphan(holder: Holder, nowMs: number): void {
    holder.isOrphan = true;
    holder.uncertainUntilMs ??= nowMs + 2 * this.#setup.leaseMs;
  }

  #onTopologyChange(nowMs: number): void {
    const { leaseMs } = this.#setup;
    this.#possibleHolders(nowMs);
    this.#unsettledUntilMs = nowMs + 3 * leaseMs;
    for (const holder of this.#holders) {
      if (holder.isOrphan) continue;
      if (!this.#hasQuorum(holder.node)) {
        const keeps = this.#keepsOthersOut(holder.node);
        holder.uncertainUntilMs = keeps ? Number.POSITIVE_INFINITY : nowMs + 2 * leaseMs;
      } else if (holder.uncertainUntilMs === Number.POSITIVE_INFINITY) {
        holder.uncertainUntilMs = nowMs + 2 * leaseMs;
      }
    }
  }

  /** Returns whether a node reaches a quorum for every name, rather than for only some or none. */
  #hasQuorum(node: number): boolean {
    const { nodeCount, quorum, replicas } = this.#setup;
    return this.#reachableCount(node) >= nodeCount - replicas + quorum;
  }

  /**
   * Returns whether a holder may keep its lock, because the voters that it cannot reach do not form
   * a quorum.
   */
  #keepsOthersOut(node: number): boolean {
    const { quorum, replicas } = this.#setup;
    return this.#reachableCount(node) > replicas - quorum;
  }

  /** Returns the number of nodes that a node can reach, including itself. */
  #reachableCount(node: number): number {
    if (this.#down.has(node)) return 0;
    if (this.#cutOff.has(node)) return 1;
    return this.#setup.nodeCount - new Set([...this.#down, ...this.#cutOff]).size;
  }
}

/** Returns whether two attempts conflict. */
function areRivals(one: Attempt, other: Attempt): boolean {
  return one.name === other.name && !(one.isShared && other.isShared);
}
