/**
 * A coordinator's rounds by the names that they are on, and how they stand in each other's way.
 */

import { Table } from '../collections/table.ts';
import type { Resource } from '../model/message.ts';
import { excludes, sharedOnly } from '../model/resources.ts';
import { hasOthersAhead, isCommitted, type Round } from './round.ts';
import { noRoundList, RoundList } from './round-list.ts';

const nothing: readonly Round[] = Object.freeze([]);

/** Of a name with so many rounds, those are found apart that few are of. */
const crowdMin = 32;

/** Of all on a crowded name, in the order asked; of those that linger, in the order released. */
interface Crowd {
  readonly exclusive: RoundList;
  readonly lingering: Set<Round>;
}

export class RoundsByName {
  readonly #rounds = new Table<string, RoundList>();
  /** Of names on which many were at once, until nobody is: so readers do not look at each other. */
  readonly #crowds = new Table<string, Crowd>();
  /** On which names how many steal: these pass those that were asked for before (rule 8.8). */
  readonly #stealing = new Table<string, number>();

  add(round: Round): void {
    for (const { name, mode } of round.resources) {
      if (round.patience === 'steal') this.#countStealing(name, 1);
      const on = this.#rounds.get(name) ?? new RoundList();
      if (on.size === 0) this.#rounds.set(name, on);
      on.push(round);
      // A crowd stays one until nobody is left, however few they are meanwhile.
      const crowd = this.#crowds.size === 0 ? undefined : this.#crowds.get(name);
      if (crowd !== undefined) {
        if (mode === 'exclusive') crowd.exclusive.push(round);
      } else if (on.size >= crowdMin) this.#crowds.set(name, crowdOf(name, on));
    }
  }

  /** Nothing that it is on is exclusively its own any more. */
  share(round: Round): void {
    for (const { name, mode } of round.resources) {
      const crowd = this.#crowds.get(name);
      if (mode === 'exclusive' && crowd !== undefined) crowd.exclusive.remove(round);
    }
    round.resources = sharedOnly(round.resources);
  }

  /** It lingers from now on. */
  linger(round: Round): void {
    if (this.#crowds.size === 0) return;
    for (const { name } of round.resources) this.#crowds.get(name)?.lingering.add(round);
  }

  /** It does not linger any more. */
  resume(round: Round): void {
    if (this.#crowds.size === 0) return;
    for (const { name } of round.resources) this.#crowds.get(name)?.lingering.delete(round);
  }

  /** @returns whether others are on one of its names */
  remove(round: Round): boolean {
    let hasOthers = false;
    for (const { name, mode } of round.resources) {
      if (round.patience === 'steal') this.#countStealing(name, -1);
      const on = this.#rounds.get(name);
      on?.remove(round);
      const isAlone = on === undefined || on.size === 0;
      if (isAlone) this.#rounds.delete(name);
      else hasOthers = true;
      if (this.#crowds.size === 0) continue;
      const crowd = this.#crowds.get(name);
      crowd?.lingering.delete(round);
      if (isAlone) this.#crowds.delete(name);
      else if (mode === 'exclusive' && crowd !== undefined) crowd.exclusive.remove(round);
    }
    return hasOthers;
  }

  /** The round that lingers on exactly these names, in these modes. */
  lingeringFor(resources: readonly Resource[]): Round | undefined {
    const [first] = resources;
    const name = first?.name ?? '';
    for (const round of this.#crowds.get(name)?.lingering ?? this.#rounds.get(name) ?? nothing) {
      if (round.phase.state === 'lingering' && isSame(round, resources)) return round;
      if (first !== undefined && keepsAllBehind(round, first)) return undefined;
    }
    return undefined;
  }

  /** The last asked of all on this name. */
  lastOn(name: string): Round | undefined {
    return this.#rounds.get(name)?.last;
  }

  /** The last asked of all on any of these names, if it is on exactly these, as exclusively. */
  lastAlike(resources: readonly Resource[]): Round | undefined {
    const last = this.lastOn(resources[0]?.name ?? '');
    if (last === undefined || !isSame(last, resources)) return undefined;
    const isLast = ({ name, mode }: Resource): boolean =>
      mode === 'exclusive' && this.lastOn(name) === last;
    return resources.every(isLast) ? last : undefined;
  }

  /** The committed rounds that conflict with these resources. */
  committedAgainst(resources: readonly Resource[]): readonly Round[] {
    let found: Round[] | undefined;
    for (const resource of resources) {
      const isStolen = this.#isStolen(resource);
      for (const round of this.#against(resource)) {
        if (!isStolen && keepsAllBehind(round, resource)) break;
        if (!isCommitted(round) || found?.includes(round) === true) continue;
        const same = round.resources.find(({ name }) => name === resource.name);
        if (same === undefined || !excludes(same, resource)) continue;
        found ??= [];
        found.push(round);
      }
    }
    return found ?? nothing;
  }

  /**
   * Whether a conflicting round of this peer was asked for before and is still undecided; for one
   * that steals, another such (rule 8.8). Only rounds that keep their place count.
   */
  hasOlderUndecided(round: Round, keepsPlace: (older: Round) => boolean): boolean {
    return this.#hasOlder(round, (older) => older.phase.state === 'undecided' && keepsPlace(older));
  }

  /**
   * The same of one that is not known to wait for others, or lets others go first itself; `round`
   * steals.
   */
  hasOlderUnopposed(round: Round, keepsPlace: (older: Round) => boolean): boolean {
    const is = (older: Round): boolean => {
      if (!older.begun) return keepsPlace(older);
      return older.phase.state === 'undecided' && !hasOthersAhead(older);
    };
    return this.#hasOlder(round, is, true);
  }

  /** Whether one waits that was asked for before, and that `round` has passed by stealing. */
  hasOlderWaiting(round: Round): boolean {
    if (round.patience !== 'steal') return false;
    return this.#hasOlder(round, ({ phase }) => phase.state === 'undecided', true);
  }

  #hasOlder(round: Round, is: (older: Round) => boolean, isPassed: boolean = false): boolean {
    const passes = round.patience === 'steal' && !isPassed;
    for (const resource of round.resources) {
      for (const other of this.#against(resource)) {
        if (other.order >= round.order) break;
        if (!is(other) || (passes && other.patience !== 'steal')) continue;
        const same = other.resources.find(({ name }) => name === resource.name);
        if (same !== undefined && excludes(same, resource)) return true;
      }
    }
    return false;
  }

  /** The undecided rounds on any of these names, the last asked first. */
  undecidedOn(resources: readonly Resource[]): readonly Round[] {
    const all = new Set(resources.flatMap(({ name }) => [...(this.#rounds.get(name) ?? nothing)]));
    return [...all].filter(({ phase }) => phase.state === 'undecided').reverse();
  }

  /** The undecided rounds that may be next, now that `decided` no longer stands in their way. */
  nextAfter(decided: Round): readonly Round[] {
    let next: Round[] | undefined;
    for (const resource of decided.resources) {
      const isStolen = this.#isStolen(resource);
      for (const other of this.#against(resource).after(decided)) {
        if (other.phase.state !== 'undecided') continue;
        const same = other.resources.find(({ name }) => name === resource.name);
        if (same !== undefined && excludes(same, resource)) {
          next ??= [];
          next.push(other);
        }
        // Those after an exclusive one wait for it, unless they steal.
        if (same?.mode === 'exclusive' && !isStolen) break;
      }
    }
    return next ?? nothing;
  }

  /** Whether any on a name steals. */
  #isStolen({ name }: Resource): boolean {
    return this.#stealing.size > 0 && this.#stealing.get(name) !== undefined;
  }

  #countStealing(name: string, more: number): void {
    const count = (this.#stealing.get(name) ?? 0) + more;
    if (count > 0) this.#stealing.set(name, count);
    else this.#stealing.delete(name);
  }

  /** At least the rounds on a name that conflict with one in this mode, in the order asked. */
  #against({ name, mode }: Resource): RoundList {
    const crowd = mode === 'shared' ? this.#crowds.get(name) : undefined;
    return crowd?.exclusive ?? this.#rounds.get(name) ?? noRoundList;
  }
}

function crowdOf(name: string, rounds: RoundList): Crowd {
  const exclusive = new RoundList();
  for (const round of rounds) {
    const isOn = (own: Resource): boolean => own.name === name && own.mode === 'exclusive';
    if (round.resources.some(isOn)) exclusive.push(round);
  }
  return { exclusive, lingering: new Set([...rounds].filter(isLingering)) };
}

function isLingering({ phase }: Round): boolean {
  return phase.state === 'lingering';
}

function isSame(round: Round, resources: readonly Resource[]): boolean {
  if (round.resources.length !== resources.length) return false;
  return round.resources.every(({ name, mode }, index) => {
    const other = resources[index];
    if (other?.name === name) return other.mode === mode;
    return resources.some((each) => each.name === name && each.mode === mode);
  });
}

/**
 * Whether no round behind this one is committed on that name: it waits, and excludes all others. So
 * however many wait, few are looked at.
 */
function keepsAllBehind(round: Round, { name }: Resource): boolean {
  if (isCommitted(round)) return false;
  return round.resources.some((own) => own.name === name && own.mode === 'exclusive');
}
