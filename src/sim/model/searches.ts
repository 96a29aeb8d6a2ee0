/** The messages of each deadlock probe between peers, and what the voters knew at the time. */

import { Table } from '../../protocol/collections/table.ts';
import { type PeerId, partsOf, type RoundId, roundId } from '../../protocol/model/ids.ts';
import type { Chase, Hop, Probe } from '../../protocol/model/message.ts';
import type { CoreView } from './core-view.ts';
import type { KeptEntry } from './kept-entry.ts';
import type { MeshModel } from './mesh-model.ts';

/** One attempt of one claim (rule 9.1). */
export interface Search {
  readonly origin: RoundId;
  /** The messages of the first time around: the path so far, who received each, and when. */
  readonly first: { readonly message: Probe | Chase; readonly by: PeerId; readonly at: number }[];
  /** What waited, as each voter knew when it was asked once more (rule 9.4). */
  readonly kept: Map<PeerId, readonly KeptEntry[]>;
  /** From which rounds it was passed on to which voters. */
  readonly passedOn: Set<string>;
}

/** How many are remembered. */
const searchesMax = 1_000;

export class Searches {
  readonly #all = new Table<string, Search>();
  /** Those that have come back to where they began in this step. */
  readonly #back = new Set<Search>();

  /**
   * @param now the moment, as claims are timed by
   * @param onAgain told of what is passed on from a claim once more (rule 9.3)
   */
  constructor(
    model: MeshModel,
    now: () => number,
    onAgain: (core: CoreView, probe: Probe) => void,
  ) {
    model.sent.push((core, { peer: to }, message) => {
      if (message.type !== 'probe' || message.passed < message.path.length) return;
      const { peer, incarnation } = core.core;
      const { passedOn } = this.#searchOf(message);
      const way = `${roundId(peer, incarnation, message.round)} ${to}`;
      if (passedOn.has(way)) onAgain(core, message);
      passedOn.add(way);
    });
    model.received.push((core, _link, message) => {
      if (message.type === 'probe' || message.type === 'chase')
        this.#onReceived(core, message, now());
    });
    model.stepped.push(() => {
      this.#back.clear();
    });
  }

  /** Those that a claim which fails now may fail by. */
  of(origin: RoundId): readonly Search[] {
    const back = [...this.#back].filter((search) => search.origin === origin);
    if (back.length > 0) return back;
    const keys = [...this.#all.keys()].filter((key) => key.startsWith(`${origin} `));
    return keys.flatMap((key) => this.#all.get(key) ?? []);
  }

  #onReceived(core: CoreView, message: Probe | Chase, now: number): void {
    const { type, path, passed, ...of } = message;
    const search = this.#searchOf(of);
    const isFirst = passed === path.length;
    const isHome = type === 'chase' && partsOf(of.origin).peer === core.core.peer;
    if (isFirst) search.first.push({ message, by: core.core.peer, at: now });
    // A peer that the search has returned to may ask itself next.
    if (core.isVoter && (!isFirst || isHome)) {
      search.kept.set(core.core.peer, undecidedAt(core));
    }
    if (isHome) this.#back.add(search);
  }

  #searchOf({ origin, attempt }: Pick<Probe, 'origin' | 'attempt'>): Search {
    const key = `${origin} ${attempt}`;
    const known = this.#all.get(key);
    if (known !== undefined) return known;
    const search: Search = { origin, first: [], kept: new Map(), passedOn: new Set() };
    this.#all.set(key, search);
    const oldest = this.#all.size > searchesMax ? this.#all.firstKey() : undefined;
    if (oldest !== undefined) this.#all.delete(oldest);
    return search;
  }
}

/** What waits, as far as a voter knows. */
export function undecidedAt({ entries }: CoreView): readonly KeptEntry[] {
  return [...entries.all()].filter(({ committedAt }) => committedAt === null);
}

/** When a search was around for the first time, as far as is known, or later than that. */
export function aroundAt({ first }: Search, cycle: readonly Hop[]): number {
  // A probe also branches to voters and claims outside of this cycle, where it may arrive later.
  const onWay = first.filter(({ by, message: { path, round, type } }) => {
    const next = cycle[path.length];
    const isNext = type === 'probe' ? by === next?.voter : by === next?.peer && round === next.via;
    return isNext && path.every((hop, at) => isSame(hop, cycle[at]));
  });
  return Math.max(0, ...onWay.map(({ at }) => at));
}

function isSame({ peer, round, via, voter }: Hop, other: Hop | undefined): boolean {
  return (
    other?.peer === peer && other.round === round && other.via === via && other.voter === voter
  );
}
