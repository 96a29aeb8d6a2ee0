/** Finds the faults that show when `doctor` dials each listed address. */

import { describeObstacle } from '../../peer/discovery/explanations.ts';
import type { ObserverError } from '../observer/observer.ts';
import type { PeerReport } from '../observer/report.ts';
import type { Sighting } from '../observer/survey.ts';
import { isFolder, notListedFault, refusingFault, silentFault } from './faults-discovery.ts';
import { type Fault, formatPeers } from './faults-model.ts';

/** What a listed address is to the peers of the service. */
export type Finding =
  | { readonly kind: 'answers'; readonly address: string; readonly report: PeerReport }
  | {
      readonly kind: Trouble;
      readonly address: string;
      readonly id: string | null;
      readonly detail: string;
    };

/** `linked`: the command gets no answer, but the peer at this address is in the mesh. */
type Trouble = 'linked' | 'refuses' | 'silent' | Stranger;

/** A peer that the service refuses. */
type Stranger = 'secret' | 'certificate' | 'version' | 'fixed-voters' | 'other-mesh';

export interface Listing {
  readonly source: string;
  readonly findings: readonly Finding[];
  /** Why a peer in the place of the command would found no mesh. */
  readonly obstacle?: string | undefined;
}

/** The service is the one that most peers with `discover` belong to. */
export function findingsOf(sightings: readonly Sighting[]): readonly Finding[] {
  const services = sightings.flatMap(({ answer }) => {
    return 'status' in answer && answer.status.discovery ? serviceOf(answer) : [];
  });
  const countOf = (service: string): number => services.filter((each) => each === service).length;
  const [ours] = [...new Set(services)].sort((one, other) => countOf(other) - countOf(one));
  return sightings.map(({ address, answer }): Finding => {
    if (!('status' in answer)) {
      const detail = answer.facts?.detail ?? 'it did not report';
      return { kind: troubleOf(answer), address, id: answer.peer, detail };
    }
    const detail = serviceOf(answer);
    if (ours === undefined || detail === ours) return { kind: 'answers', address, report: answer };
    const { discovery, id } = answer.status;
    return { kind: discovery ? 'other-mesh' : 'fixed-voters', address, id, detail };
  });
}

/** Containers may mount one folder at different paths. */
function serviceOf({ status }: PeerReport): string {
  const source = status.discovery?.source ?? 'fixed voters';
  return `mesh ${status.mesh} of ${isFolder(source) ? 'a folder' : source}`;
}

function troubleOf({ code, fault }: ObserverError): Trouble {
  if (code === 'secret' || code === 'version') return code;
  if (code === 'too-old') return 'fixed-voters';
  if (fault === 'tls') return 'certificate';
  return fault === 'connection-refused' ? 'refuses' : 'silent';
}

/** The command may be behind a firewall that the peers do not have. */
export function withLinked(findings: readonly Finding[], mesh: readonly PeerReport[]): Finding[] {
  const linked = new Set(mesh.map(({ status }) => status.discovery?.address));
  return findings.map((finding) => {
    if (finding.kind === 'answers' || !linked.has(finding.address)) return finding;
    return { ...finding, kind: 'linked' };
  });
}

export function addressesOf({ findings }: Listing, ...kinds: Finding['kind'][]): readonly string[] {
  return findings.flatMap(({ address, kind }) => (kinds.includes(kind) ? address : []));
}

export function reportsOf({ findings }: Listing): readonly PeerReport[] {
  return findings.flatMap((finding) => (finding.kind === 'answers' ? finding.report : []));
}

/** The code of the fault, what is wrong, and how to mend it. */
const strangers = {
  secret: ['secret', 'has another secret', 'Restart it with the secret of the other peers.'],
  certificate: [
    'certificate',
    'fails the TLS handshake',
    'Check its option tls. Its certificate needs the name in discover.',
  ],
  version: [
    'version',
    'has no protocol version in common with this command',
    'Upgrade lockmesh on the older side.',
  ],
  'fixed-voters': [
    'fixed-voters',
    'has fixed voters, or a lockmesh without discover',
    'Stop it, or start it with discover. See docs/discovery.md.',
  ],
  'other-mesh': [
    'options',
    'belongs to another service',
    'Give it the mesh and discover of the others, or remove it from the list.',
  ],
} as const;

export const strangerKinds = Object.keys(strangers) as readonly Stranger[];

export function findAddressFaults(listing: Listing): Fault[] {
  const { findings, source } = listing;
  const isDown = !reportsOf(listing).some(({ status }) => status.state === 'ready');
  const faults: Fault[] = strangerKinds.flatMap((kind) => findStrangers(listing, kind));
  if (listing.obstacle)
    faults.push(notListedFault(source, `${describeObstacle(listing.obstacle, !isDown)}.`, isDown));
  const silent = findings.flatMap((finding) => (finding.kind === 'silent' ? finding : []));
  if (silent[0] !== undefined) {
    const what = `No peer answers at ${formatPeers(addressesOf(listing, 'silent'))}`;
    faults.push(silentFault(`${what}: ${silent[0].detail}.`, source, isDown));
  }
  // A socket file that refuses is left from an ended process, and the peers delete it.
  const refusing = isFolder(source) ? [] : addressesOf(listing, 'refuses');
  if (refusing.length >= Math.max(1, findings.length - refusing.length - silent.length)) {
    faults.push(refusingFault(refusing, findings.length, isDown));
  }
  return faults;
}

function findStrangers(listing: Listing, kind: Stranger): Fault[] {
  const [first, ...others] = listing.findings.flatMap((each) => (each.kind === kind ? each : []));
  if (first === undefined) return [];
  const [code, wrong, mend] = strangers[kind];
  const detail = kind === 'secret' || kind === 'fixed-voters' ? '' : `: ${first.detail}`;
  const more =
    others.length === 0
      ? ''
      : ` The same holds at ${formatPeers(others.map(({ address }) => address))}.`;
  const what = `${first.id ?? 'The peer'} at ${first.address} ${wrong}${detail}.${more}`;
  const why = 'It shares no locks with the other peers. No new mesh forms while it is listed.';
  return [{ code, peer: first.id, urgent: true, what, why, mend }];
}
