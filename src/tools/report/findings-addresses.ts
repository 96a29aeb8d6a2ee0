/** Derives findings from the results of dialing each listed address, by `doctor` or by a voter. */

import type { PeerStatus } from '../../peer/api/status.ts';
import {
  describeBlocker,
  podAt,
  refusingFix,
  unresponsiveFix,
  unresponsivePodFix,
  withPod,
} from '../../peer/discovery/explanations.ts';
import { isSameSource } from '../../peer/discovery/service.ts';
import type { Pod } from '../../protocol/discovery/pods.ts';
import type { ObserverError } from '../observer/observer.ts';
import type { MeshReport, PeerReport } from '../observer/report.ts';
import { hasQuorum } from '../observer/report-predicates.ts';
import type { QueriedAddress } from '../observer/survey.ts';
import { unresponsiveAddresses } from './absences.ts';
import { harms, isDirectorySource } from './findings-discovery.ts';
import { askedStatus, type Finding, formatPeers } from './findings-model.ts';

/** The result of dialing a listed address, classified from the viewpoint of the service's peers. */
export type AddressResult =
  | { readonly kind: 'answers'; readonly address: string; readonly report: PeerReport }
  | {
      readonly kind: Trouble;
      readonly address: string;
      readonly id: string | null;
      readonly detail: string;
      /** The fault code that a peer would get for this address. */
      readonly cause: string;
    };

/**
 * The reason why an address provided no usable report.
 *
 * - `linked`: the CLI gets no response, but the peer at this address is in the mesh.
 * - `foreign`: a peer with a different mesh name and a different discovery source. The service's
 *   peers treat it as a refused connection.
 */
type Trouble = 'linked' | 'foreign' | 'refuses' | 'silent' | Mismatch;

/** A mismatch that makes the service refuse a peer. */
type Mismatch = 'secret' | 'certificate' | 'version' | 'fixed-voters' | 'other-mesh';

export interface Listing {
  readonly source: string;
  readonly results: readonly AddressResult[];
  /** Bootstrap blocker: why a peer with the CLI's discovery results would not bootstrap a mesh. */
  readonly blocker?: string | undefined;
  /** Addresses whose containers are stopped. They do not block a bootstrap. */
  readonly stopped?: readonly string[] | undefined;
  readonly pods?: readonly Pod[] | undefined;
  /** Returns the ID of the process that listens on a socket file, if the OS exposes it. */
  pidAt?(address: string): number | undefined;
}

/** @param source the CLI's discovery source */
export function addressResultsOf(
  queried: readonly QueriedAddress[],
  source: string,
): readonly AddressResult[] {
  const all = queried.flatMap(({ answer }) => {
    return 'status' in answer && answer.status.discovery ? answer.status : [];
  });
  const ours = chooseService(all, source);
  return queried.map(({ address, answer }): AddressResult => {
    if (!('status' in answer)) {
      const detail = answer.facts?.detail ?? 'no status report was received';
      const cause = answer.fault ?? answer.code;
      return { kind: troubleOf(answer), address, id: answer.peer, detail, cause };
    }
    const { status } = answer;
    const kind = ours === undefined ? 'answers' : relationOf(status, ours);
    if (kind === 'answers') return { kind, address, report: answer };
    const detail = `mesh ${status.mesh}, using ${status.discovery?.source ?? 'fixed voters'}`;
    return { kind, address, id: status.id, detail, cause: 'mesh' };
  });
}

/**
 * Picks a peer that represents the service being examined. It prefers the CLI's discovery source,
 * then a mesh with a quorum, then the service with the most peers.
 */
function chooseService(all: readonly PeerStatus[], source: string): PeerStatus | undefined {
  const ranked = all.map((status) => {
    const rank = 2 * Number(hasSource(status, source)) + Number(hasQuorum(status));
    return { status, rank, count: all.filter((it) => relationOf(it, status) === 'answers').length };
  });
  return ranked.sort((one, other) => other.rank - one.rank || other.count - one.count)[0]?.status;
}

function relationOf(status: PeerStatus, ours: PeerStatus): AddressResult['kind'] {
  if (status.discovery === null) return 'fixed-voters';
  const isSameMesh = status.mesh === ours.mesh;
  if (isSameMesh !== hasSource(ours, status.discovery.source)) return 'other-mesh';
  return isSameMesh ? 'answers' : 'foreign';
}

/**
 * Returns whether the peer uses `source`. Any two directories match, because containers may mount
 * the same directory at different paths.
 */
function hasSource({ discovery }: PeerStatus, source: string): boolean {
  const own = discovery?.source ?? '';
  return isDirectorySource(own) ? isDirectorySource(source) : isSameSource(own, source);
}

function troubleOf({ code, fault }: ObserverError): Trouble {
  if (code === 'secret' || code === 'version') return code;
  if (fault === 'tls') return 'certificate';
  return fault === 'connection-refused' ? 'refuses' : 'silent';
}

/**
 * Marks failed addresses as `linked` if their peers are in the mesh. A firewall may block the CLI
 * but not the peers.
 */
export function withLinked(
  results: readonly AddressResult[],
  mesh: readonly PeerReport[],
): AddressResult[] {
  const linked = new Set(mesh.map(({ status }) => status.discovery?.address));
  return results.map((result) => {
    if (result.kind === 'answers' || !linked.has(result.address)) return result;
    return { ...result, kind: 'linked' };
  });
}

export function addressesOf(
  { results }: Listing,
  ...kinds: AddressResult['kind'][]
): readonly string[] {
  return results.flatMap(({ address, kind }) => (kinds.includes(kind) ? address : []));
}

export function reportsOf({ results }: Listing): readonly PeerReport[] {
  return results.flatMap((result) => (result.kind === 'answers' ? result.report : []));
}

/** The finding code and the problem description for each kind of mismatch. */
const mismatches = {
  secret: ['secret', 'does not use the same secret as this command'],
  certificate: ['certificate', 'failed the TLS handshake'],
  version: ['version', 'uses a protocol version that is incompatible with this command'],
  'fixed-voters': ['fixed-voters', 'uses fixed voters'],
  'other-mesh': ['options', 'belongs to a different service'],
} as const;

export const mismatchKinds = Object.keys(mismatches) as readonly Mismatch[];

export function addressFindingsOf(listing: Listing): Finding[] {
  const { results, blocker, source } = listing;
  const isDown = !reportsOf(listing).some(({ status }) => hasQuorum(status));
  const findings: Finding[] = mismatchKinds.flatMap((kind) =>
    findMismatches(listing, kind, isDown),
  );
  const add = (code: keyof typeof harms, what: string, fix: string): void => {
    findings.push({ code, peer: null, urgent: isDown, what, why: harms[code], mend: `${fix}.` });
  };
  if (blocker) {
    const what = `The instances may not be able to find each other through ${source}.`;
    add('not-listed', what, describeBlocker(blocker, !isDown));
  }
  const unresponsive = results.flatMap((result) => (result.kind === 'silent' ? result : []));
  const blocking = unresponsive.filter(({ address }) => !listing.stopped?.includes(address));
  if (blocking[0] !== undefined) {
    const { address, cause, detail } = blocking[0];
    const where = formatPeers(blocking.map((it) => it.address));
    const what = `Could not reach a peer at ${where} (${detail}).`;
    const pod = podAt(address, listing.pods);
    const fix = pod
      ? unresponsivePodFix(pod, cause)
      : unresponsiveFix(cause, isDirectorySource(source), listing.pidAt?.(address));
    add('silent-address', what, fix);
  }
  // A socket file that refuses connections was left by an exited process, and the peers delete it.
  const closed = isDirectorySource(source) ? [] : addressesOf(listing, 'refuses', 'foreign');
  const refusing = closed.filter((address) => !listing.stopped?.includes(address));
  if (refusing.length >= Math.max(1, results.length - closed.length - unresponsive.length)) {
    const count = `${refusing.length} of ${results.length} listed addresses`;
    const where = formatPeers(refusing.map((address) => withPod(address, listing.pods)));
    const what = `${count} refused the connection: ${where}.`;
    add('refusing-addresses', what, refusingFix(listing.pods !== undefined));
  }
  return findings;
}

/** Reports the addresses that voters find unresponsive, except those that the CLI has dialed. */
export function findUnresponsiveAddresses(report: MeshReport, { results }: Listing): Finding[] {
  const unresponsive = unresponsiveAddresses(report).filter(({ address }) => {
    return !results.some((result) => result.address === address);
  });
  if (unresponsive[0] === undefined) return [];
  const { cause, detail } = unresponsive[0];
  const where = formatPeers(unresponsive.map(({ address }) => address));
  const what = `Could not reach a peer of this mesh at ${where} (${detail}).`;
  const source = askedStatus(report)?.discovery?.source ?? '';
  const fix = `${unresponsiveFix(cause, isDirectorySource(source))}.`;
  const code = 'silent-address';
  return [{ code, peer: null, urgent: false, what, why: harms[code], mend: fix }];
}

/** @param isDown whether none of the peers that accept the CLI has a quorum */
function findMismatches(listing: Listing, kind: Mismatch, isDown: boolean): Finding[] {
  const [first, ...others] = listing.results.flatMap((each) => (each.kind === kind ? each : []));
  if (first === undefined) return [];
  const [code, wrong] = mismatches[kind];
  const detail = kind === 'secret' || kind === 'fixed-voters' ? '' : `: ${first.detail}`;
  const more =
    others.length === 0
      ? ''
      : ` The same applies to ${formatPeers(others.map(({ address }) => address))}.`;
  const what = `${first.id ?? 'The peer'} at ${first.address} ${wrong}${detail}.${more}`;
  const why = describeAccepting(listing, isDown);
  const fix = `${unresponsiveFix(first.cause, isDirectorySource(listing.source))}.`;
  const peer = isDown && kind !== 'fixed-voters' ? null : first.id;
  return [{ code, peer, urgent: true, what, why, mend: fix }];
}

/**
 * Describes the peers that accept the CLI's connections. These peers are not necessarily configured
 * correctly, because the CLI may be running in the shell of the one misconfigured instance.
 */
function describeAccepting(listing: Listing, isDown: boolean): string {
  const ids = new Set(reportsOf(listing).map(({ status }) => status.id));
  if (ids.size === 0)
    return 'None of the peers accepted the connection. You may be using the wrong options.';
  const who = formatPeers([...ids]);
  const [accept, is] = ids.size === 1 ? ['accepts', 'is'] : ['accept', 'are'];
  return isDown
    ? `${who} ${accept} connections from this command but cannot grant locks, ` +
        'possibly because of a configuration error.'
    : `${who} ${is} granting locks without that peer. No new mesh can form while discovery ` +
        'lists that peer.';
}
