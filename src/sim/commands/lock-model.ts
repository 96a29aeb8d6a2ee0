/**
 * A simple model of locks, on nodes that are up, down or cut off. If the mesh has a choice, for
 * example before a lease has expired, the model allows both outcomes.
 */

/** The outcome of an attempt. */
export type AttemptOutcome = 'granted' | 'taken' | 'failed';

/** An attempt to take a lock. `node` is the index of a node. */
export interface Attempt {
  readonly node: number;
  readonly name: string;
  readonly isShared: boolean;
}

interface Holder extends Attempt {
  isShared: boolean;
  /** Until when it is unknown whether this holder has the lock; `null` if it surely has. */
  doubtUntilMs: number | null;
  /** Whether no caller holds the lock any more, but the voters may still keep it. */
  isOrphan: boolean;
}

interface LockModelSetup {
  readonly nodeCount: number;
  readonly quorum: number;
  /** How many of the nodes decide on a name. */
  readonly replicas: number;
  readonly leaseMs: number;
}

export class LockModel {
  readonly #setup: LockModelSetup;
  readonly #down = new Set<number>();
  readonly #cutOff = new Set<number>();
  #holders: Holder[] = [];
  /** Until when votes may be missing, because a voter has just left or returned. */
  #unsettledUntilMs = 0;
  /** By name: until when a failed steal may still end a held lock. */
  readonly #wantedUntilMs = new Map<string, number>();

  constructor(setup: LockModelSetup) {
    this.#setup = setup;
  }

  isUp(node: number): boolean {
    return !this.#down.has(node);
  }

  /** Whether a node holds a name; `maybe` while that is unknown. */
  holds(node: number, name: string, nowMs: number): 'yes' | 'no' | 'maybe' {
    const holder = this.#find(node, name, nowMs);
    if (holder === undefined) return 'no';
    return holder.doubtUntilMs === null ? 'yes' : 'maybe';
  }

  /** The possible outcomes of a non-blocking attempt. */
  allowed(attempt: Attempt, nowMs: number): ReadonlySet<AttemptOutcome> {
    const rivals = this.#known(nowMs).filter((holder) => areRivals(holder, attempt));
    if (!this.#hasQuorum(attempt.node)) {
      const isPossible = this.#reached(attempt.node) >= this.#setup.quorum;
      const isHeld = rivals.some(({ doubtUntilMs }) => doubtUntilMs === null);
      return new Set(['failed', 'taken', ...(isPossible && !isHeld ? ['granted' as const] : [])]);
    }
    const isUnsettled = nowMs < this.#unsettledUntilMs;
    const outcomes = new Set<AttemptOutcome>();
    if (rivals.some(({ doubtUntilMs }) => doubtUntilMs === null)) outcomes.add('taken');
    else outcomes.add('granted');
    if (rivals.length > 0 || isUnsettled) outcomes.add('taken');
    if (isUnsettled) outcomes.add('failed');
    return outcomes;
  }

  /** The possible outcomes of `tryAcquireAny`. `free` lists the attempts that may be granted. */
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
    // The call may fail if some names are taken and the others get no answer.
    const mayFail = each.some(({ allowed }) => allowed.has('failed'));
    if (mayFail && each.every(({ allowed }) => allowed.has('taken') || allowed.has('failed'))) {
      outcomes.add('failed');
    }
    return { outcomes, free: free.map(({ attempt }) => attempt) };
  }

  /** The possible outcomes of a steal that waits for longer than a lease. */
  allowedToSteal(node: number, nowMs: number): ReadonlySet<AttemptOutcome> {
    if (this.#hasQuorum(node) && nowMs >= this.#unsettledUntilMs) return new Set(['granted']);
    const isPossible = this.#reached(node) >= this.#setup.quorum;
    return new Set(['failed', 'taken', ...(isPossible ? ['granted' as const] : [])]);
  }

  /** A steal has failed. The holder may still lose the lock. */
  stoleInVain({ name }: Attempt, nowMs: number): void {
    this.#wantedUntilMs.set(name, nowMs + 3 * this.#setup.leaseMs);
    for (const holder of this.#known(nowMs)) {
      if (holder.name === name && !holder.isOrphan) this.#doubt(holder, nowMs);
    }
  }

  grant(attempt: Attempt, nowMs: number): void {
    // This grant shows that the holders in doubt have lost the lock.
    this.#holders = this.#holders.filter((holder) => !areRivals(holder, attempt));
    const holder = { ...attempt, doubtUntilMs: null, isOrphan: false };
    this.#holders.push(holder);
    this.#doubt(holder, nowMs);
  }

  /** The holder shares the lock from now on. Nodes that it cannot reach see no change. */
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

  /** A node still holds its lock. Ends the doubt if its time has passed. */
  confirm(node: number, name: string, nowMs: number): void {
    const holder = this.#find(node, name, nowMs);
    if (holder === undefined || (holder.doubtUntilMs ?? 0) > nowMs) return;
    if (this.#hasQuorum(node)) holder.doubtUntilMs = null;
  }

  /** The holder releases the lock. Nodes that it can reach know this at once. */
  release(node: number, name: string, nowMs: number): void {
    if (!this.#hasQuorum(node)) return this.lose(node, name, nowMs);
    const holder = this.#find(node, name, nowMs);
    this.#holders = this.#holders.filter((each) => each !== holder);
  }

  /** The holder has lost the lock. Other nodes may learn this later. */
  lose(node: number, name: string, nowMs: number): void {
    const holder = this.#find(node, name, nowMs);
    if (holder !== undefined) this.#orphan(holder, nowMs);
  }

  crash(node: number, nowMs: number): void {
    this.#down.add(node);
    for (const holder of this.#holders) if (holder.node === node) this.#orphan(holder, nowMs);
    this.#change(nowMs);
  }

  restart(node: number, nowMs: number): void {
    this.#down.delete(node);
    this.#change(nowMs);
  }

  isolate(node: number, nowMs: number): void {
    this.#cutOff.add(node);
    this.#change(nowMs);
  }

  /** All nodes are up and connected. */
  heal(nowMs: number): void {
    this.#cutOff.clear();
    this.#down.clear();
    this.#change(nowMs);
  }

  #find(node: number, name: string, nowMs: number): Holder | undefined {
    return this.#known(nowMs).find((each) => {
      return each.node === node && each.name === name && !each.isOrphan;
    });
  }

  /** The possible holders at this time. A holder is asked, if possible, before it is forgotten. */
  #known(nowMs: number): readonly Holder[] {
    this.#holders = this.#holders.filter(({ node, doubtUntilMs, isOrphan }) => {
      if (doubtUntilMs === null || doubtUntilMs >= nowMs) return true;
      return !isOrphan && this.#hasQuorum(node);
    });
    return this.#holders;
  }

  /** Puts a holder in doubt while voters may still remember a failed steal of its name. */
  #doubt(holder: Holder, nowMs: number): void {
    const untilMs = this.#wantedUntilMs.get(holder.name) ?? 0;
    if (untilMs <= nowMs) return;
    const hasQuorum = this.#hasQuorum(holder.node);
    const doubtUntilMs = hasQuorum ? untilMs : Number.POSITIVE_INFINITY;
    holder.doubtUntilMs = Math.max(holder.doubtUntilMs ?? 0, doubtUntilMs);
  }

  #orphan(holder: Holder, nowMs: number): void {
    holder.isOrphan = true;
    holder.doubtUntilMs ??= nowMs + 2 * this.#setup.leaseMs;
  }

  #change(nowMs: number): void {
    const { leaseMs } = this.#setup;
    this.#known(nowMs);
    this.#unsettledUntilMs = nowMs + 3 * leaseMs;
    for (const holder of this.#holders) {
      if (holder.isOrphan) continue;
      if (!this.#hasQuorum(holder.node)) {
        const keeps = this.#keepsOthersOut(holder.node);
        holder.doubtUntilMs = keeps ? Number.POSITIVE_INFINITY : nowMs + 2 * leaseMs;
      } else if (holder.doubtUntilMs === Number.POSITIVE_INFINITY) {
        holder.doubtUntilMs = nowMs + 2 * leaseMs;
      }
    }
  }

  /** Whether a node reaches a quorum for every name. If not, it may still reach one for some. */
  #hasQuorum(node: number): boolean {
    const { nodeCount, quorum, replicas } = this.#setup;
    return this.#reached(node) >= nodeCount - replicas + quorum;
  }

  /** Whether a holder reaches so many voters that the rest are no quorum. It may keep its lock. */
  #keepsOthersOut(node: number): boolean {
    const { quorum, replicas } = this.#setup;
    return this.#reached(node) > replicas - quorum;
  }

  /** How many nodes a node reaches, including itself. */
  #reached(node: number): number {
    if (this.#down.has(node)) return 0;
    if (this.#cutOff.has(node)) return 1;
    return this.#setup.nodeCount - new Set([...this.#down, ...this.#cutOff]).size;
  }
}

/** Whether two attempts conflict. */
function areRivals(one: Attempt, other: Attempt): boolean {
  return one.name === other.name && !(one.isShared && other.isShared);
}
