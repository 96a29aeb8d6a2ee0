/**
 * Decides what a peer without a quorum does: join a mesh, follow a different peer, or bootstrap
 * (rule 13.4). This file decides which addresses to query, and pacing.ts decides when.
 */

import { unreachable } from '../model/assert.ts';
import { type Contact, freshMs, freshReports, isHeard, isInLatestList } from './contacts.ts';
import type { DiscoveryState } from './discovery-state.ts';
import { queryGuideAt } from './pacing.ts';
import { pollMs } from './platform.ts';
import { isCutOff, shouldYield, yieldsToRefusal } from './reachability.ts';
import { byPlaceInLine, type Place, type Wait } from './report.ts';

/**
 * Chooses the role of a peer without a quorum, and sends its queries. Only the first peer in line
 * tries to bootstrap, and queries all addresses. Each other peer queries just one peer, its
 * *guide*, because 200 peers would otherwise open 40,000 connections (rule 13.4).
 *
 * @returns `needsList`, which is false if no lookup result could let this peer bootstrap now
 */
export function seek(state: DiscoveryState, contacts: readonly Contact[]): { needsList: boolean } {
  if (state.own.isHidden) {
    state.wait = state.lookUps.fault ?? { code: 'asking' };
    state.restartWait();
    return { needsList: true };
  }
  // Include contacts with a query in flight, so that a slow guide stays the guide. This avoids
  // more dials on a busy machine.
  const heard = contacts.filter((it) => isHeard(it, state.own.now) || it.question !== null);
  const guide =
    heard.find(({ report }) => report?.hasQuorum) ??
    firstInLine(
      state,
      heard.filter(({ report }) => report?.leads),
    );
  if (guide?.report) {
    const { hasQuorum, id, wait } = guide.report;
    state.wait = hasQuorum ? { code: 'joining', detail: id } : wait;
    state.role = hasQuorum ? 'joining' : 'following';
    if (wait?.code === 'asking' || wait?.code === 'discovery-delay') resignIfUnreached(state);
    relyOn(state, guide, contacts);
    return { needsList: false };
  }
  state.wait = tryToBootstrap(
    state,
    contacts.filter((it) => !state.isVacant(it)),
  );
  // If no peer can bootstrap, only the oldest queries all addresses.
  const searcher = state.role === 'bootstrapping' ? undefined : firstInLine(state, heard);
  // If this peer has a bootstrap blocker, a younger peer may bootstrap instead. That peer is not
  // a guide, because it is behind this peer in line, but this peer needs no list meanwhile.
  const isPassedOver = state.lookUps.blocker !== null && heard.some(({ report }) => report?.leads);
  if (searcher !== undefined) {
    state.role = 'waiting';
    relyOn(state, searcher, contacts);
    return { needsList: !isPassedOver && !state.podFacts.lacksPort };
  }
  if (state.role !== 'bootstrapping') state.role = 'searching';
  state.ask([...contacts, ...advertised(state)]);
  return { needsList: !isPassedOver };
}

/**
 * Leaves the old mesh early if no query reaches this member. Each refusal at its port would
 * otherwise look like the exit of a peer with a mesh, and restart the wait (rule 13.5).
 */
function resignIfUnreached(state: DiscoveryState): void {
  if (state.isVoter || state.own.holdsLocks || !state.options.platform.hasFirewalls) return;
  // A resignation costs the waiting claims their places, so a brief outage must not cause one.
  if (state.listedAddress === undefined || state.own.now - state.reachedAt <= freshMs) return;
  state.applyOutputs(state.membership.resign(state.own, 'bootstrap'));
}

/** Leaves the search for a mesh to the peer at `guide`. */
function relyOn(state: DiscoveryState, guide: Contact, contacts: readonly Contact[]): void {
  // This peer is not querying all addresses, so the time it has waited does not count.
  state.restartWait();
  // The bootstrapping peer needs this peer's hybrid clock and records, but cannot query a peer
  // without an address. This peer therefore sends the queries (rule 13.7).
  const isPortlessSurvivor = state.address === null && state.quorumAt !== null;
  // It also looks for a running mesh itself if its guide cannot (rule 13.23).
  const ageMs = state.own.now - state.createdAt;
  if (isPortlessSurvivor || (guide.report !== null && isCutOff(guide.report, ageMs))) {
    return state.ask(contacts.filter((it) => it === guide || !state.isExtra(it)));
  }
  // Find out whether this peer can open connections, in case the voter must dial it (rule 13.23).
  if (state.role === 'joining' && !state.canDial && state.options.platform.hasFirewalls) {
    return state.ask(contacts.filter((it) => it !== guide && !state.isExtra(it)));
  }
  const askAt = queryGuideAt(state.pacingView, guide);
  if (askAt <= state.own.now) state.ask([guide]);
  else state.wakeBy(askAt);
}

/** Returns the contact that is first in line to bootstrap, or `undefined` if this peer is. */
function firstInLine(state: DiscoveryState, contacts: readonly Contact[]): Contact | undefined {
  let best: Place = { ...state.options, isFounding: state.bootstrap.isAnnounced };
  let first: Contact | undefined;
  for (const contact of contacts) {
    const { report } = contact;
    if (report !== null && byPlaceInLine(report, best) < 0) {
      best = report;
      first = contact;
    }
  }
  return first;
}

/**
 * Takes the role `bootstrapping` and advances the bootstrap, if this peer may bootstrap.
 *
 * @returns what the peer is waiting for, or `null` once the mesh opens
 */
function tryToBootstrap(state: DiscoveryState, contacts: readonly Contact[]): Wait | null {
  const { gathered, holdsLocks, now } = state.own;
  const { carriesLocks } = state.options.platform;
  // Like the peers that it queries, this peer resigns once it holds no lock (rule 13.7).
  if (state.bootstrap.isAnnounced && !holdsLocks && !carriesLocks) {
    state.applyOutputs(state.membership.resign(state.own, 'bootstrap'));
  }
  const leaseMs = Math.max(state.options.leaseMs, state.meshLeaseMs);
  const { listSerial } = state.lookUps;
  const serial = state.serial;
  const awaited = state.bootstrap.selectAwaited(contacts, listSerial, serial);
  if (suspectsFirewall(state, contacts)) state.firewallAt = now;
  const survey = {
    booting: state.booting,
    stopped: state.podFacts.stopped,
    contacts: awaited,
    gathered,
    hasOldVote: state.isVoter && !carriesLocks,
    holdsLocks,
    leaseMs,
    listSerial,
    now,
    serial,
  };
  const unresponsive = state.bootstrap.unresponsiveIn(survey);
  if (unresponsive !== null) state.restartWait();
  else state.bootstrap.tryToBegin(survey);
  const address = state.listedAddress;
  const advertiseProblem = checkAdvertise(state, contacts);
  // Only a listed peer may bootstrap, because rivals must be able to find its mesh. An empty
  // list, a frozen list or a load balancer's address thus cannot cause a bootstrap (rule 13.4).
  if (address === undefined || advertiseProblem !== null || !state.lookUps.allowsBootstrap(now)) {
    state.bootstrap.withdraw();
    return advertiseProblem ?? whyUnlisted(state);
  }
  state.role = 'bootstrapping';
  if (unresponsive !== null) return unresponsive;
  const progress = state.bootstrap.advance(survey);
  switch (progress.step) {
    case 'wait':
      state.wakeAt = Math.min(state.wakeAt, progress.until);
      // An announcement would keep this peer first in line (rule 13.23).
      if (shouldYield({ contacts: state.contacts, wait: progress.wait }, state.options, now)) {
        state.bootstrap.withdraw();
      }
      return progress.wait;
    case 'announce':
      if (carriesLocks) {
        state.membership.leave(state.own);
        state.applyOutputs([
          { type: 'gather', address, clock: progress.clock, leaseMs: progress.leaseMs },
        ]);
      }
      return tryToBootstrap(state, contacts);
    case 'list':
      // After a failure, the next lookup waits for its usual time.
      if (state.lookUps.fault === null) state.lookUpList();
      return state.lookUps.fault ?? { code: 'asking' };
    case 'open': {
      const { clock, survivors } = progress;
      if (carriesLocks) {
        state.survivors = survivors;
        state.unopened.clear();
        state.outputs.push({ type: 'open', clock, survivors: survivors.ids });
      } else state.applyOutputs([{ type: 'bootstrap', address, clock, survivors: survivors.ids }]);
      // Make all queries due now, so that every peer learns of the new mesh immediately.
      for (const contact of contacts) contact.askedAt = now - pollMs;
      return null;
    }
    default:
      return unreachable(progress);
  }
}

/**
 * Returns whether a running pod has refused this peer, or a peer that now yields, for a lease. A
 * quorum may be running behind a firewall, and give votes to the pods that start meanwhile
 * (rule 13.19).
 */
function suspectsFirewall(state: DiscoveryState, contacts: readonly Contact[]): boolean {
  const { booting, bootstrap, options, own } = state;
  if (!options.platform.listsPods) return false;
  if (freshReports(contacts, own.now).some(yieldsToRefusal)) return true;
  return contacts.some((contact) => {
    const { address, result } = contact;
    if (result?.kind !== 'refuses' || !bootstrap.isCurrent(contact)) return false;
    if (!isInLatestList(contact) || booting.some((it) => it.address === address)) return false;
    // A shorter refusal is normal, because the API reports an exit with a delay.
    return own.now - result.since >= options.leaseMs;
  });
}

/**
 * Returns a reason not to bootstrap if `advertise` might not lead to this peer. If several
 * instances share one address, each would find only itself in the list, and bootstrap alone.
 */
function checkAdvertise(state: DiscoveryState, contacts: readonly Contact[]): Wait | null {
  if (state.twin && state.own.now - state.twin.heardAt <= freshMs) return state.twin.wait;
  const [own] = advertised(state);
  // Some routers refuse only a host's connections to itself, so a report from any other peer
  // outweighs this refusal.
  if (own?.result?.kind !== 'refuses' || contacts.some(({ report }) => report)) return null;
  const listed = contacts.length + 1;
  return { code: 'refusing-addresses', refusing: 1, listed, addresses: [own.address] };
}

function whyUnlisted(state: DiscoveryState): Wait {
  const { isPortInUse, now } = state.own;
  if (state.lookUps.fault !== null) return state.lookUps.fault;
  if (state.lookUps.blocker !== null) return state.lookUps.blocker;
  if (isPortInUse) return { code: 'port-in-use' };
  if (state.lookUps.listSerial === 0) return { code: 'asking' };
  const leftMs = Math.ceil(state.createdAt + state.options.delayMs - now);
  return leftMs > 0 ? { code: 'discovery-delay', leftMs } : { code: 'not-listed' };
}

/**
 * The contact for this peer's own `advertise` address, if this peer is listed. If that address is
 * unresponsive, it does not block a bootstrap, because many networks do not let a host dial
 * itself.
 */
function advertised(state: DiscoveryState): readonly Contact[] {
  const { advertise } = state.options;
  if (!advertise || !state.listedAddress) return [];
  return state.contacts.all.filter(({ address }) => address === advertise);
}
