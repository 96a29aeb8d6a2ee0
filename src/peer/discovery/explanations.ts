/** Says what discovery waits for. The log, `status()` and the errors of calls use this text. */

import type { Wait } from '../../protocol/discovery/report.ts';
import { unreachable } from '../../protocol/model/assert.ts';
import type { PeerWarning, WarningType } from '../api/events.ts';
import { describeMs } from '../events/missing-quorum.ts';
import { isLoopback } from '../options/resolve-access.ts';
import { describeSource, type Source } from '../options/resolve-discovery.ts';

export interface Setting {
  readonly source: Source;
  /** The latest answer of the source. */
  readonly list: readonly string[];
  /** Where this peer accepts connections. */
  readonly addresses: readonly string[];
  readonly hasQuorum: boolean;
}

/** One or more sentences, the last without its full stop. */
export function describeWait(wait: Wait, setting: Setting): string {
  const { addresses, hasQuorum, list } = setting;
  const source = describeSource(setting.source);
  const start = hasQuorum ? 'Cannot find new instances' : 'Cannot form a mesh';
  switch (wait.code) {
    case 'asking':
      return `Forming a mesh: waiting for the answers of ${source} and of the other peers`;
    case 'joining':
      return (
        `Joining the mesh of ${wait.detail}: this peer has not reached its voters yet. If this ` +
        'lasts, check the network between this peer and the voters'
      );
    case 'discovery-delay':
      return (
        `Forming a mesh: waiting ${describeMs(wait.leftMs)} more, until ${source} has had time ` +
        `to list every instance (discoveryDelay)${isFolder(setting) ? '' : ', and then one lease'}`
      );
    case 'old-locks':
      return (
        `Forming a mesh: waiting up to ${describeMs(wait.leftMs)} more, until all locks of an ` +
        'earlier mesh have ended (lease)'
      );
    case 'no-list':
      return `${start}: ${wait.detail.replace(/\.$/, '')}`;
    case 'port-in-use':
      return `${start}: the port of this peer is in use, and no other peer can found. ${portCure}`;
    case 'not-listed':
      if (wait.twin) {
        return describeObstacle(
          `another peer (${wait.twin.id}) answers at ${wait.twin.address}, the address in ` +
            'advertise. Give each instance its own address there, and not that of a load balancer',
          hasQuorum,
        );
      }
      if (wait.obstacle) return describeObstacle(wait.obstacle, hasQuorum);
      return (
        `${start}: ${source} lists ${fewOf(list)}, but not this peer ` +
        `(${fewOf(addresses.toSorted(loopbackLast))}). ${listingCures[setting.source.kind]}`
      );
    case 'refusing-addresses':
      return (
        `${start}: ${wait.refusing} of ${wait.listed} addresses refuse the connection. ` +
        refusingCure
      );
    case 'silent-address':
      return (
        `${start}: ${wait.address} is silent for ${describeMs(wait.forMs)} (${wait.detail}), and ` +
        `may still grant locks. ${silentCure(isFolder(setting))}`
      );
    default:
      return unreachable(wait);
  }
}

export function describeObstacle(obstacle: string, hasQuorum: boolean): string {
  return `${hasQuorum ? 'A second mesh can form' : 'Cannot form a mesh'}: ${obstacle}`;
}

/** The warning for a wait that does not end by itself. */
export function warningTypeOf({ code }: Wait): WarningType | null {
  const isStep = code === 'asking' || code === 'joining' || code === 'discovery-delay';
  return isStep || code === 'old-locks' ? null : code;
}

const listingCures: Readonly<Record<Source['kind'], string>> = {
  name:
    'Use a name that lists every instance: in Kubernetes, a headless Service with ' +
    'publishNotReadyAddresses',
  function: 'List every instance at an address of its own network interface, with its listen.port',
  folder: 'Check that this process can write to the folder',
};

// The faults of `lockmesh doctor` and of the page give these cures, too.

export const portCure: string =
  'End the other program on that port, give each instance its own address, or use a folder for ' +
  'processes on one machine';

export const refusingCure =
  'Restart the instances that have ended, or check the firewall and the port';

export const zoneCure = 'Spread the instances over three hosts, or set the option zone';

export function silentCure(isInFolder: boolean): string {
  if (isInFolder) return 'Resume or correct that process, or end it';
  return (
    'Correct that instance or its firewall, or end it. If its machine is off, remove it from the ' +
    'list: in Kubernetes, delete its node'
  );
}

export function portWarning(): PeerWarning {
  const message =
    'The port of this peer is in use. The peer takes locks, but cannot vote, and tries the port ' +
    `every second. ${portCure}.`;
  return { type: 'port-in-use', message };
}

export function mismatchWarning(address: string, detail: string): PeerWarning {
  const message =
    `The listed peer at ${address} cannot join this mesh: ${detail}. Give all instances the same ` +
    'discover, mesh, secret and tls.';
  return { type: 'refused', message };
}

export function oneZoneWarning(): PeerWarning {
  const message =
    'Most voters run in one zone. If it fails, no lock is granted until a new mesh has formed. ' +
    `${zoneCure}.`;
  return { type: 'one-zone', message };
}

export function twoMeshesWarning(forMs: number, source: Source): PeerWarning {
  const message =
    `Two meshes ran in the last ${describeMs(forMs)}, so locks may have had two holders. ` +
    `The newer mesh stays. Check that ${describeSource(source)} lists every running instance.`;
  return { type: 'two-meshes', message };
}

export function pauseWarning(): PeerWarning {
  const message =
    'This peer leaves its mesh, and loses its locks: it was paused for longer than both ' +
    'discoveryDelay and the lease, or its wall clock jumped ahead as far. Other instances may ' +
    'have replaced it. It now looks for a mesh.';
  return { type: 'restarted', message };
}

export function hiddenWarning(source: Source): PeerWarning {
  const message =
    'This peer leaves its mesh, and loses its locks: it cannot restore its socket file in ' +
    `${describeSource(source)}, so other instances cannot find it. Check that folder. The peer ` +
    'returns once it can write there.';
  return { type: 'restarted', message };
}

function isFolder({ source }: Setting): boolean {
  return source.kind === 'folder';
}

function loopbackLast(one: string, other: string): number {
  const rank = (address: string): number => Number(isLoopback(address.replace(/:\d+$/, '')));
  return rank(one) - rank(other);
}

function fewOf(addresses: readonly string[]): string {
  const more = addresses.length > 3 ? ` and ${addresses.length - 3} more` : '';
  return addresses.slice(0, 3).join(', ') + more || 'no address';
}
