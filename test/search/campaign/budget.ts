/**
 * Computes the deadline by which a discovery run must grant a lock again. The deadline follows from
 * the faults that occur and from the times in README.md. It never depends on what a peer reports
 * that it is waiting for.
 */

import type { Host } from '../../../src/sim/world/host.ts';
import type { DeployedRun } from './deployed-run.ts';
import { isStalled, type Life, type PlatformEffects } from './platform-effects.ts';

/** The time between two looks at the faults. */
export const lookMs = 250;

/** What a free lock may take, beside pauses. It is also the time between two questions. */
export const promptMs = 1_000;

/** A dial or a question without an answer ends after this time. */
const silenceMs = 5_000;

/** From the end of a silence until the address is asked again. */
const askAgainMs = silenceMs + promptMs;

/** A bootstrapping peer starts over after this long without a discovery result (rule 13.5). */
const blindMs = 8_000;

/** The time between two look-ups while they fail (rule 13.3). */
const retryMs = 4_000;

/**
 * A new peer needs a look-up and two questions to follow a bootstrapping peer, and to say so (rule
 * 13.6).
 */
const followMs = 3 * promptMs;

/**
 * A bootstrap needs a new list before its wait, after its announcement, and before it opens
 * (rule 13.7). Each of these lookups may have to wait for an earlier one.
 */
const lookUpsPerBootstrap = 6;

/** The budget of one time without a grant. */
export class Budget {
  readonly sinceMs: number;
  dueAtMs: number;
  /** The fault that has last moved `dueAtMs`. */
  reason = 'no fault';
  readonly #run: DeployedRun;
  readonly #effects: PlatformEffects;
  /** The pauses so far and the longest lease. A bootstrap takes longer if either grows. */
  #extraMs = 0;
  /** When the wait for `discoveryDelay` may last have begun; `null` while the mesh lives. */
  #waitAtMs: number | null = null;
  #founder: Life | undefined;
  /** Each peer that was first in line. One that has announced itself stays before an older one. */
  readonly #founders = new Set<Life>();
  /** The processes that were in a mesh at the last look. */
  #inMesh: readonly Life[] = [];
  readonly #soundSince = new Map<Host, number>();
  readonly #silentSince = new Map<Host, number>();
  readonly #clear = new Set<Host>();
  /** The machines that were powered off and unlisted at the last look. */
  #offAndUnlisted: readonly Host[] = [];

  constructor(run: DeployedRun) {
    this.#run = run;
    this.#effects = run.platformEffects;
    this.sinceMs = run.sim.now;
    this.dueAtMs = run.sim.now + promptMs;
  }

  /** Adds what the present faults may cost. Call it every `lookMs`. */
  look(): void {
    const { leaseMs, lives, pausedMs } = this.#effects;
    const views = lives.flatMap(viewOf);
    if (this.#waitAtMs !== null) this.dueAtMs += pausedMs + leaseMs - this.#extraMs;
    this.#extraMs = pausedMs + leaseMs;
    if (this.#run.hasOnlyProvenEnds) this.#lookAtEnds();
    else if (hasQuorum(views, () => true)) this.#lookAtMesh(views);
    else if (this.#run.mayFound) this.#lookAtFounding(views);
    const { listed, poweredOff } = this.#effects;
    this.#offAndUnlisted = poweredOff.filter((host) => !listed.has(host));
  }

  /** A proven end costs no lease, whatever the survivors hold (rules 13.16, 13.17). */
  #lookAtEnds(): void {
    this.#allow(this.#effects.endedAt + promptMs, 'a process has exited');
  }

  /** Enough voters run. Only a fault that keeps each caller from them costs time. */
  #lookAtMesh(views: readonly View[]): void {
    const [around, { now }] = [this.#effects, this.#run.sim];
    const isServed = views.some(({ life: { host } }) => {
      const isReached = (voter: Host): boolean => !isStalled(voter) && !around.isCut(host, voter);
      return !host.isStopping && !isStalled(host) && hasQuorum(views, isReached);
    });
    if (this.#run.severity === 'orderly') return;
    // If a peer without a quorum asks first, a peer with one may ask only at its next try.
    if (this.#waitAtMs === null)
      this.#allow(this.sinceMs + this.#run.service.tryMsMax + promptMs, 'the next try');
    if (!isServed) this.#allow(now + askAgainMs, 'no caller reaches a quorum');
    this.#allow(around.shakenAt + around.leaseMs, 'broken connections');
    // Voters that are hidden from the others are as good as ended.
    if (!isServed && this.#run.mayFound && views.some(({ life }) => !around.listed.has(life.host)))
      this.#lookAtFounding(views);
  }

  #lookAtFounding(views: readonly View[]): void {
    const [around, { sim, story }] = [this.#effects, this.#run];
    const { leaseMs, listed, lives } = around;
    if (this.#waitAtMs === null) {
      // A survivor gives a new voter a second to link, and then asks all again (rule 13.5).
      const hasSurvivor = views.length > 0 && !this.#run.isFolder;
      this.#restart(hasSurvivor ? 2 * promptMs : 0, 'no quorum is left');
      if (!story.holdsNothing && views.length > 0) this.#hold(leaseMs, 'the old locks');
    }
    if (this.#inMesh.some((life) => !lives.includes(life)))
      this.#restart(promptMs, 'a peer of the old mesh has exited');
    this.#inMesh = views.map(({ life }) => life);
    if (sim.now - around.shakenAt <= lookMs) this.#restart(askAgainMs, 'broken connections');
    const line = lives.filter(({ host }) => listed.has(host) && !host.isStopping);
    this.#lookAtFounder(line.filter(({ awaitsStatus }) => !awaitsStatus));
    for (const host of listed) this.#lookAtAddress(host);
    this.#lookAtNewlyListed(listed);
    const refusing = [...listed].filter((host) => !host.isUp).length;
    // The answer of a pod that counts as stopped outnumbers no refusal (rule 13.19).
    const counted = listed.size - line.filter(({ awaitsStatus }) => awaitsStatus).length;
    if (!this.#run.isFolder && 2 * refusing >= counted)
      this.#hold(promptMs, 'at least half of the addresses refuse connections');
    // Stories with their own time limits check the exceptions for starting containers (rule 13.19).
    else if (refusing > 0 && story.discovery?.source === 'kubernetes')
      this.#hold(promptMs, 'a running pod refuses connections');
  }

  /** The oldest listed peer founds. The younger ones follow it, so their waits do not count. */
  #lookAtFounder(line: readonly Life[]): void {
    const [founder] = line;
    const [before, { now }] = [this.#founder, this.#run.sim];
    this.#founder = founder;
    for (const life of [...this.#founders].filter((each) => !line.includes(each))) {
      this.#founders.delete(life);
      this.#restart(
        this.#run.isFolder ? promptMs : followMs,
        `${life.host.name} has exited, or has left the list`,
      );
    }
    if (founder !== undefined) this.#founders.add(founder);
    if (founder !== before || founder === undefined)
      this.#hold(promptMs, 'no bootstrapping peer was listed');
    for (const { answeredAt, failedAt, startedAt } of founder ? [founder] : this.#effects.lives) {
      this.#restart(startedAt - now, 'the bootstrapping peer has started');
      if (failedAt > answeredAt) this.#hold(retryMs, 'discovery fails');
      if (now + lookMs - answeredAt > blindMs)
        this.#restart(0, 'the bootstrapping peer has no list');
    }
  }

  /** A silent address restarts the wait, unless it is clear (rules 13.5, 13.6). */
  #lookAtAddress(host: Host): void {
    const [around, { now }] = [this.#effects, this.#run.sim];
    if (host.instance !== null && around.discovery.isPortInUse(host.instance))
      this.#restart(promptMs + lookMs, `the port of ${host.name} is in use`);
    if (around.lives.some((life) => around.isCut(life.host, host)))
      this.#restart(askAgainMs, `${host.name} is cut off`);
    else if (around.isSilent(host)) {
      const since = this.#silentSince.get(host) ?? now;
      this.#silentSince.set(host, since);
      this.#soundSince.delete(host);
      // A paused process answers late. A machine that is off swallows the question.
      const isShort = host.isUp && now - since + 2 * lookMs < silenceMs;
      const isOnlyFounder = host === this.#founder?.host && this.#founders.size === 1;
      if (isShort || isOnlyFounder || this.#clear.has(host)) return;
      this.#restart(host.isUp ? promptMs : askAgainMs, `${host.name} is unresponsive`);
    } else {
      this.#silentSince.delete(host);
      const isAsked = this.#founder !== undefined && !isStalled(this.#founder.host);
      const mayClear = isAsked && !this.#inMesh.some((life) => life.host === host);
      const since = mayClear ? (this.#soundSince.get(host) ?? now) : now;
      this.#soundSince.set(host, since);
      if (now - Math.max(since, this.#waitAtMs ?? now) >= followMs) this.#clear.add(host);
    }
  }

  /**
   * A machine can be listed, drop a query and power on, all between two looks. `#lookAtAddress`
   * then never finds it unresponsive, but the query still times out (rule 13.5).
   */
  #lookAtNewlyListed(listed: ReadonlySet<Host>): void {
    for (const host of this.#offAndUnlisted) {
      if (!listed.has(host) || !host.isUp || this.#clear.has(host)) continue;
      this.#restart(askAgainMs, `${host.name} was powered off`);
    }
  }

  /** Both waits of a bootstrap may begin again, `afterMs` from now. */
  #restart(afterMs: number, reason: string): void {
    const { delayMs, sim } = this.#run;
    if (sim.now + afterMs <= (this.#waitAtMs ?? -Infinity)) return;
    this.#waitAtMs = sim.now + afterMs;
    this.#clear.clear();
    this.#hold(afterMs + delayMs, reason);
  }

  /** The bootstrapping peer may announce itself only `afterMs` from now. */
  #hold(afterMs: number, reason: string): void {
    const { isFolder, sim } = this.#run;
    const openingMs = isFolder ? promptMs / 2 : this.#effects.leaseMs + promptMs + lookMs;
    const transitMs = lookUpsPerBootstrap * (this.#effects.discovery.faults.transitMsMax ?? 0);
    this.#allow(sim.now + afterMs + openingMs + transitMs, reason);
  }

  #allow(untilMs: number, reason: string): void {
    if (untilMs > this.dueAtMs) [this.dueAtMs, this.reason] = [untilMs, reason];
  }
}

/** The mesh that a running peer is in. */
interface View {
  readonly life: Life;
  readonly id: string;
  readonly foundedAt: number;
  readonly epoch: number;
  /** Whether it has announced that mesh, and has not opened it (rule 13.17). */
  readonly isGathering: boolean;
  /** The voters in force, and those of a change. */
  readonly groups: readonly (readonly string[])[];
}

function viewOf(life: Life): readonly View[] {
  const { peer } = life.host;
  const status = peer?.status();
  const foundedAt = status?.discovery?.foundedAt;
  if (!peer || !status || !foundedAt) return [];
  const { change, epoch, voters } = status;
  const groups = [voters.map(({ id }) => id), ...(change === null ? [] : [change.voters])];
  const isGathering = voters.every(({ id, state }) => id === peer.id && state === 'recovering');
  return [{ life, id: peer.id, foundedAt, epoch, isGathering, groups }];
}

/** Whether most voters of the newest mesh run in it, and pass the test. */
function hasQuorum(views: readonly View[], test: (voter: Host) => boolean): boolean {
  const foundedAt = Math.max(...views.map((view) => view.foundedAt));
  const peers = views.filter((view) => view.foundedAt === foundedAt);
  const epoch = Math.max(...peers.map((view) => view.epoch));
  const groups = peers.flatMap((view) => (view.epoch === epoch ? view.groups : []));
  const fit = peers.filter((view) => !view.isGathering && test(view.life.host)).map(({ id }) => id);
  const hasMost = (ids: readonly string[]): boolean => {
    return 2 * ids.filter((id) => fit.includes(id)).length > ids.length;
  };
  return groups.length > 0 && groups.every(hasMost);
}
