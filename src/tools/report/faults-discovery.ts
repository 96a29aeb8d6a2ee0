/** Finds the faults that peers with `discover` know of, or that their reports show together. */

import type { DiscoveryStatus, WaitCode } from '../../peer/api/status.ts';
import { portCure, refusingCure, silentCure, zoneCure } from '../../peer/discovery/explanations.ts';
import type { PeerReport } from '../observer/report.ts';
import { type Fault, formatPeers } from './faults-model.ts';
import { formatDuration, formatList } from './text.ts';

/** The report of a peer with `discover`. */
export interface Seeker extends DiscoveryStatus {
  readonly id: string;
  readonly isReady: boolean;
  readonly isVoter: boolean;
  readonly report: PeerReport;
}

/** A lock with two holders is worth a look on the next day, too. */
const twoMeshesAgeMsMax = 24 * 3_600_000;

/** A cache may hide a new instance for this long. */
const unlistedMsMax = 120_000;

/** Route 53 and the resolver of musl answer with this many addresses at most. */
const cutListLengths = [8, 48];

/** Returns the oldest peer first, because it asks all addresses while a mesh forms. */
export function seekersOf(reports: readonly PeerReport[]): readonly Seeker[] {
  const byId = new Map(reports.map((report) => [report.status.id, report]));
  return [...byId.values()]
    .sort((one, other) => one.startedAt - other.startedAt)
    .flatMap((report) => {
      const { discovery, id, state, voters } = report.status;
      const isVoter = voters.some(({ self }) => self);
      return discovery ? { ...discovery, id, isReady: state === 'ready', isVoter, report } : [];
    });
}

export function isFolder(source: string): boolean {
  return /[/\\]/.test(source);
}

/** @param explained the silent addresses that have a fault of their own */
export function findDiscoveryFaults(
  seekers: readonly Seeker[],
  explained: readonly string[],
): Fault[] {
  const waitingFor = (code: WaitCode) => seekers.filter(({ waiting }) => waiting?.code === code);
  return [
    ...findTwoMeshes(seekers),
    ...findNoList(waitingFor('no-list')),
    ...waitingFor('not-listed').slice(0, 1).map(describeNotListed),
    ...findUnlisted(seekers),
    ...waitingFor('silent-address')
      .slice(0, 1)
      .flatMap((seeker) => findSilent(seeker, explained)),
    ...waitingFor('refusing-addresses').slice(0, 1).map(describeRefusing),
    ...findPortsInUse(seekers),
    ...findOneZone(seekers),
  ];
}

function findTwoMeshes(seekers: readonly Seeker[]): Fault[] {
  const ready = seekers.filter(({ isReady }) => isReady);
  const meshes = [...new Set(ready.map(({ foundedAt }) => foundedAt))].map((at) => {
    const ids = ready.flatMap(({ foundedAt, id }) => (foundedAt === at ? id : []));
    return `one with ${formatPeers(ids)}`;
  });
  const fault = { code: 'two-meshes', peer: null } as const;
  const check = `Check that ${seekers[0]?.source} lists every running instance`;
  if (meshes.length > 1) {
    const what = `${meshes.length} meshes grant locks: ${meshes.join('; ')}.`;
    const why = 'A lock can have two holders until the meshes meet.';
    const mend = `${check}, and that the instances reach each other.`;
    return [{ ...fault, urgent: true, what, why, mend }];
  }
  const ages = seekers.flatMap(({ report }) => warningAges(report, 'two-meshes'));
  const ageMs = Math.min(...ages);
  if (ageMs > twoMeshesAgeMsMax) return [];
  const what = `Two meshes ran at once, until ${formatDuration(ageMs)} ago.`;
  const why = 'A lock may have had two holders. Check the work of that time.';
  const mend = `${check}, and that discoveryDelay covers all caches.`;
  return [{ ...fault, urgent: false, what, why, mend }];
}

function warningAges({ at, events }: PeerReport, warning: string): readonly number[] {
  return events.flatMap((event) => {
    return event.type === 'warning' && event.warning === warning ? at - event.at : [];
  });
}

function findNoList(seekers: readonly Seeker[]): Fault[] {
  const [first] = seekers;
  if (first === undefined) return [];
  const who = formatPeers(seekers.map(({ id }) => id));
  return [
    {
      code: 'no-list',
      peer: first.id,
      urgent: seekers.some(({ isReady }) => !isReady),
      what: `No list comes from ${first.source} to ${who}.`,
      why: 'No mesh can form, and new instances may not join.',
      mend: first.waiting?.message ?? '',
    },
  ];
}

const listAll =
  'List the address of each instance, and no load balancer. In Kubernetes, use a headless ' +
  'Service with publishNotReadyAddresses.';

function describeNotListed({ isReady, source, waiting }: Seeker): Fault {
  return notListedFault(source, waiting?.message ?? '', !isReady);
}

/** @param mend the words of a peer */
export function notListedFault(source: string, mend: string, urgent: boolean): Fault {
  const what = `The instances may not find each other by ${source}.`;
  const why = 'A peer forms a mesh only if all other instances can find it.';
  return { code: 'not-listed', peer: null, urgent, what, why, mend };
}

/** A mesh runs on without the list, so no peer complains. Only voters have a fresh list. */
function findUnlisted(seekers: readonly Seeker[]): Fault[] {
  const voters = seekers.filter(({ isReady, isVoter, waiting }) => isReady && isVoter && !waiting);
  const [voter] = voters;
  if (voter === undefined || voters.some(({ list }) => cutListLengths.includes(list.length)))
    return [];
  const listed = new Set(voters.flatMap(({ list }) => list));
  const unlisted = seekers.filter(({ address, isReady, report }) => {
    const isOld = report.at - report.startedAt > unlistedMsMax;
    return isReady && isOld && address !== null && !listed.has(address);
  });
  if (unlisted.length === 0) return [];
  const what = `The list of ${voter.source} lacks ${formatPeers(unlisted.map(({ id }) => id))}.`;
  const why = 'In a partition, a second mesh can form beside an unlisted voter.';
  return [{ code: 'not-listed', peer: null, urgent: false, what, why, mend: listAll }];
}

function findSilent({ addresses, id, source }: Seeker, explained: readonly string[]): Fault[] {
  const silent = addresses.filter(({ result }) => result === 'silent');
  const open = silent.filter(({ address }) => !explained.includes(address));
  if (silent.length > 0 && open.length === 0) return [];
  const which = formatPeers(open.map(({ address }) => address)) || 'a listed address';
  const detail = open[0]?.detail ? `: ${open[0].detail}` : '';
  return [silentFault(`${id} gets no answer from ${which}${detail}.`, source, true)];
}

export function silentFault(what: string, source: string, urgent: boolean): Fault {
  const why = 'No new mesh forms while an address is silent, because a peer there may grant locks.';
  const mend = `${silentCure(isFolder(source))}.`;
  return { code: 'silent-address', peer: null, urgent, what, why, mend };
}

function describeRefusing({ addresses }: Seeker): Fault {
  const refusing = addresses.flatMap(({ address, result }) =>
    result === 'refuses' ? address : [],
  );
  return refusingFault(refusing, addresses.length, true);
}

export function refusingFault(refusing: readonly string[], count: number, urgent: boolean): Fault {
  const what =
    refusing.length === 0
      ? 'Too many listed addresses refuse connections.'
      : `Connections are refused at ${refusing.length} of ${count} listed addresses: ` +
        `${formatPeers(refusing)}.`;
  const why = 'A new mesh forms only if more addresses answer than refuse.';
  const mend = `${refusingCure}.`;
  return { code: 'refusing-addresses', peer: null, urgent, what, why, mend };
}

function findPortsInUse(seekers: readonly Seeker[]): Fault[] {
  const portless = seekers.filter(({ report }) => report.url === null);
  const [first] = portless;
  if (first === undefined) return [];
  return [
    {
      code: 'port-in-use',
      peer: first.id,
      urgent: !first.isReady,
      what: `The port of ${formatPeers(portless.map(({ id }) => id))} is in use.`,
      why: 'A peer without a port takes locks, but cannot vote or form a mesh.',
      mend: `${portCure}.`,
    },
  ];
}

function findOneZone(seekers: readonly Seeker[]): Fault[] {
  const voters = seekers.filter(({ isReady, isVoter }) => isReady && isVoter);
  const count = voters[0]?.report.status.voters.length ?? 0;
  const together = voters.filter((voter) => {
    const isBeside = ({ id, zone, foundedAt }: Seeker): boolean => {
      return id !== voter.id && zone === voter.zone && foundedAt === voter.foundedAt;
    };
    return !isFolder(voter.source) && voters.some(isBeside);
  });
  if (count < 3 || together.length <= count / 2) return [];
  const ids = formatList(together.map(({ id }) => id).sort());
  const what = `${together.length} of ${count} voters run in one zone: ${ids}.`;
  const why = 'If that zone fails, all locks are lost, and none is granted until a new mesh forms.';
  const mend = `${zoneCure}.`;
  return [{ code: 'one-zone', peer: null, urgent: false, what, why, mend }];
}
