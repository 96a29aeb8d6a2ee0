/**
 * Works out for which due times the voters of an earlier mesh may have started runs without a
 * survivor's knowledge (rule 15.8). Each peer watches its voters, and reports them while it has no
 * quorum. The bootstrapping peer publishes the period of those that did not survive.
 *
 * All times are on the wall clock, like the due times with which they are compared.
 */

import type { MeshState } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import type { Platform } from './platform.ts';
import {
  type BootstrappedMesh,
  type Loss,
  type Report,
  type Result,
  showsExit,
  type UnknownPeriod,
} from './report.ts';

/** This peer's state after its links have been reviewed. */
export interface LinksView {
  readonly wall: number;
  readonly hasQuorum: boolean;
  /** The linked peers, and how far each one's wall clock is ahead. */
  readonly linked: ReadonlyMap<PeerId, number>;
  /** The peers whose links have just timed out. */
  readonly timedOut: ReadonlyMap<PeerId, unknown>;
  /** Whether each unlinked voter refuses this peer's dials, and the age of its last message. */
  readonly unlinked: ReadonlyMap<
    PeerId,
    { readonly isRefusing: boolean; readonly quietMs: number }
  >;
  /** The addresses whose containers Kubernetes has just reported as stopped. */
  readonly stopped: readonly string[];
  /** The voters that hung until they exited, and when each was last active or unreachable. */
  readonly hung: ReadonlyMap<PeerId, number>;
}

interface Queried {
  readonly address: string;
  /** Whether the address counts only if a peer responds there (rule 13.3). */
  readonly isExtra: boolean;
}

type Voter = LinkedVoter | UnlinkedVoter;

interface LinkedVoter {
  readonly state: 'linked';
  readonly since: number;
  readonly leadMs: number;
}

type UnlinkedVoter =
  /** `unlinked`: it may be running. `inactive`: it has exited, or has no quorum. */
  | ({ readonly state: 'unlinked' | 'inactive' } & UnknownPeriod)
  /** Even if the voter has only hung, this peer may have missed its writes until `missedUntil`. */
  | ({ readonly state: 'timed-out'; readonly missedUntil: number } & UnknownPeriod);

const always: UnknownPeriod = { cause: 'lost', from: -Infinity, until: Infinity };

/** The causes, in the order in which they describe a combined period. */
const causes = ['refused', 'lost', 'crashed'] as const;

/** A silence this short before a new link closes is part of the crash, not of a partition. */
const crashMs = 250;

/**
 * The error in the measured lead of a voter's clock. Its first messages, or its crash in a run, can
 * follow a due time more closely than that.
 */
const leadErrorMs = 20;

/** Time that a new link may take until the voter forwards its writes (rule 14.7). */
const firstWriteMs = 250;

/** How long the address of a killed instance may stay listed, and be unresponsive. */
const unlistingMsMax = 60_000;

export class LostVoters {
  readonly #id: PeerId;
  readonly #platform: Platform;
  #mesh: MeshState | null = null;
  #voters = new Map<PeerId, Voter>();
  /** The addresses that were unresponsive while this peer had never been in a mesh. */
  readonly #strangers = new Map<string, Loss>();
  /** The latest response from each address since this peer's last quorum. */
  readonly #responses = new Map<string, Report>();
  #isRefused = false;
  /** The latest losses that each other peer has reported. */
  readonly #reported = new Map<PeerId, readonly Loss[]>();
  /** The peers that have reported since this peer's last quorum. */
  readonly #heard = new Set<PeerId>();
  #hasHeardAnnouncement = false;
  #reviewedAt = Infinity;
  #resumedAt = -Infinity;

  constructor(id: PeerId, platform: Platform) {
    this.#id = id;
    this.#platform = platform;
  }

  /** The losses to report. */
  get losses(): readonly Loss[] {
    const { configuration, target } = this.#mesh ?? {};
    const groups = [configuration, target].flatMap((it) => (it ? this.#lossOf(it) : []));
    const strangers = [...this.#strangers.values()];
    const refusal = this.#isRefused ? [{ ...always, cause: 'refused', voters: [] } as const] : [];
    // On a single host, the voters' runs outlast them in files (rule 15.20).
    return this.#platform.carriesLocks ? refusal : [...groups, ...strangers, ...refusal];
  }

  /** @param mesh `null` after a resignation, which must not make this peer forget its voters */
  review(mesh: MeshState | null, view: LinksView): void {
    if (view.hasQuorum) this.#forgetSearch();
    this.#mesh = mesh ?? this.#mesh;
    if (this.#mesh === null) return;
    const { configuration, target } = this.#mesh;
    // This runs at least every second. A longer gap is a pause, in which messages may be lost.
    if (view.wall - this.#reviewedAt > 1_000 + configuration.leaseMs / 4) {
      this.#resumedAt = view.wall;
    }
    this.#reviewedAt = view.wall;
    const others = [...configuration.voters, ...(target?.voters ?? [])].filter((id) => {
      return id !== this.#id;
    });
    this.#voters = new Map(others.map((id) => [id, this.#reviewVoter(id, view)]));
  }

  /** Notes a listed peer that cannot link with this one, and may be running a different mesh. */
  onIncompatible(): void {
    this.#isRefused = true;
  }

  /** Records the result of a query that this peer sent without a quorum. */
  onResult({ address, isExtra }: Queried, result: Result, wall: number): void {
    if (result.kind === 'answers') {
      this.#responses.set(address, result.report);
      this.hear(result.report, wall);
    }
    if (this.#mesh === null && !isExtra) this.#onStranger(address, result, wall);
    for (const [id, voter] of this.#voters) {
      if (voter.state === 'linked' || voter.state === 'inactive') continue;
      if (this.#addressOf(id) !== address) continue;
      // After a timeout, a refusal may come from a firewall (rule 13.8).
      const isInconclusive = voter.state === 'timed-out' && result.kind === 'refuses';
      if (showsExit(result, id) && !isInconclusive) this.#voters.set(id, endedBy(voter, wall));
      // A link can also be reset just before a partition, behind which the voter carries on.
      else if (result.kind === 'silent' && wall > voter.until + unlistingMsMax) {
        this.#voters.set(id, { ...voter, ...always });
      }
    }
  }

  /** Records a report that this peer received without a quorum. */
  hear({ hasQuorum, id, isFounding, lastQuorum, losses = [] }: Report, wall: number): void {
    if (id === this.#id) return;
    this.#heard.add(id);
    this.#hasHeardAnnouncement ||= isFounding;
    if (losses.length > 0) this.#reported.set(id, losses);
    else this.#reported.delete(id);
    const voter = this.#voters.get(id);
    if (voter === undefined || voter.state === 'linked') return;
    const until = hasQuorum ? Infinity : wall - (lastQuorum?.agoMs ?? 0);
    this.#voters.set(id, { state: hasQuorum ? 'unlinked' : 'inactive', ...always, until });
  }

  /**
   * Returns the period that this peer must publish when it bootstraps a mesh.
   *
   * @param survivors the peers whose records the new mesh copies (rule 14.7)
   * @param address this peer's address, if it is bootstrapping
   */
  periodWithout(survivors: readonly PeerId[], address?: string): UnknownPeriod | null {
    const present = [this.#id, ...survivors];
    // A surviving voter has the records, or else reports the loss itself.
    const losses = [...this.losses, ...[...this.#reported.values()].flat()].filter(({ voters }) => {
      return !voters.some((id) => present.includes(id));
    });
    // A new peer may find a killed voter's address unresponsive, but this peer saw how it exited.
    const known = [address, ...[...this.#voters.keys()].map((id) => this.#addressOf(id))];
    const isExplained = (loss: Loss): boolean =>
      this.#hasTurnedUp(loss, present) || known.some((it) => it && it === loss.stranger?.address);
    return covering(losses.filter((loss) => !isExplained(loss)));
  }

  /** Starts watching a new mesh. @returns the period that this peer must apply in it */
  enter({ state, unknownRuns }: BootstrappedMesh): UnknownPeriod | null {
    if (state.origin === this.#mesh?.origin) return unknownRuns ?? null;
    // The bootstrapping peer has counted this peer's losses, unless it missed this peer or
    // published no period. All peers should agree, or one would start what another has reported.
    const tookPart = this.#hasHeardAnnouncement || state.configuration.voters.includes(this.#id);
    const isCounted = tookPart && unknownRuns !== undefined;
    const own = isCounted ? null : this.periodWithout([...this.#heard]);
    this.#mesh = state;
    this.#voters.clear();
    this.#forgetSearch();
    return covering([unknownRuns, own].flatMap((period) => period ?? []));
  }

  #reviewVoter(id: PeerId, view: LinksView): Voter {
    const { hung, linked, stopped, unlinked, wall } = view;
    let voter = this.#voters.get(id) ?? { state: 'unlinked', ...always };
    const leadMs = linked.get(id);
    if (leadMs !== undefined) {
      return { state: 'linked', since: voter.state === 'linked' ? voter.since : wall, leadMs };
    }
    if (voter.state === 'linked') voter = this.#afterLink(id, voter, view);
    const hungAt = hung.get(id);
    if (voter.state === 'timed-out' && hungAt !== undefined) {
      return endedBy(voter, Math.max(hungAt, voter.missedUntil));
    }
    const isRefusing = voter.state === 'unlinked' && unlinked.get(id)?.isRefusing;
    return isRefusing || stopped.includes(this.#addressOf(id)) ? endedBy(voter, wall) : voter;
  }

  #afterLink(id: PeerId, { leadMs, since }: LinkedVoter, view: LinksView): UnlinkedVoter {
    const leaseMs = this.#mesh?.configuration.leaseMs ?? 0;
    const { timedOut, unlinked, wall } = view;
    const heardAt = wall - (unlinked.get(id)?.quietMs ?? leaseMs);
    // A link needs time to deliver the older records, when it is new and after a pause.
    const listeningAt = Math.max(since, this.#resumedAt);
    const hasRecords = this.#getsWrites && heardAt - listeningAt > leaseMs / 4;
    if (timedOut.has(id)) {
      return { state: 'timed-out', missedUntil: hasRecords ? -Infinity : wall, ...always };
    }
    // A voter sends a record before it starts the run, so only a silence can hide a new one. It
    // starts its runs by its own clock.
    const silence = { from: heardAt + leadMs + leadErrorMs, until: wall + leadMs + leadErrorMs };
    if (hasRecords) return { state: 'unlinked', ...always, ...silence };
    const hasNewRecords = this.#getsWrites && wall - heardAt <= crashMs + leadErrorMs;
    const until = hasNewRecords ? Math.min(wall, listeningAt + firstWriteMs) : wall;
    const cause = hasNewRecords && since > this.#resumedAt ? 'crashed' : 'lost';
    return {
      state: 'unlinked',
      cause,
      from: -Infinity,
      until: until + Math.max(0, leadMs + leadErrorMs),
    };
  }

  /** An unresponsive address may hide a mesh that this peer has never reached. */
  #onStranger(address: string, result: Result, wall: number): void {
    if (result.kind !== 'silent') return;
    const stranger = this.#strangers.get(address)?.stranger ?? { address, since: wall };
    this.#strangers.set(address, { ...always, until: wall, voters: [], stranger });
  }

  /** Returns whether the unresponsive peer has turned up, with its records if it has any. */
  #hasTurnedUp({ stranger }: Loss, present: readonly PeerId[]): boolean {
    const report = stranger && this.#responses.get(stranger.address);
    if (report === undefined || report.startedAt > (stranger?.since ?? 0)) return false;
    return report.lastQuorum === null || present.includes(report.id);
  }

  /** Returns the period in which a quorum of the group may have worked without this peer. */
  #lossOf(group: Pick<MeshState['configuration'], 'quorum' | 'voters'>): Loss[] {
    const voters = group.voters.filter((id) => id !== this.#id);
    const periods = voters.map((id) => {
      const voter = this.#voters.get(id);
      return voter === undefined || voter.state === 'linked' ? always : voter;
    });
    const until = periods.map((it) => it.until).sort((one, other) => other - one)[group.quorum - 1];
    const period = covering(periods);
    if (period === null || until === undefined || until <= period.from) return [];
    return [{ ...period, until, voters }];
  }

  /** Whether the voters send their writes to this peer. Three voters send none to a member. */
  get #getsWrites(): boolean {
    const voters = this.#mesh?.configuration.voters ?? [];
    return voters.length === 1 || voters.includes(this.#id);
  }

  #addressOf(id: PeerId): string {
    const { configuration, target } = this.#mesh ?? {};
    const urlIn = (group = configuration) => group?.addresses[group.voters.indexOf(id)];
    return (urlIn() ?? urlIn(target ?? undefined) ?? '').replace(/^\w+:\/\//, '');
  }

  #forgetSearch(): void {
    this.#strangers.clear();
    this.#responses.clear();
    this.#isRefused = false;
    this.#reported.clear();
    this.#heard.clear();
    this.#hasHeardAnnouncement = false;
  }
}

function endedBy(voter: UnlinkedVoter, at: number): Voter {
  // A finite `until` is already a bound, and may include the lead of the voter's clock.
  const until = voter.until === Infinity ? at : voter.until;
  return { state: 'inactive', cause: voter.cause, from: voter.from, until };
}

/** Returns the shortest period that contains all of these. */
function covering(periods: readonly UnknownPeriod[]): UnknownPeriod | null {
  const cause = causes.find((each) => periods.some((period) => period.cause === each));
  if (cause === undefined) return null;
  return {
    cause,
    from: Math.min(...periods.map(({ from }) => from)),
    until: Math.max(...periods.map(({ until }) => until)),
  };
}
