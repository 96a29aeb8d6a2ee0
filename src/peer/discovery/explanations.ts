/** Says what discovery waits for. The log, the errors of calls and all tools use this text. */

import type { Pod } from '../../protocol/discovery/pods.ts';
import type { Wait } from '../../protocol/discovery/report.ts';
import { unreachable } from '../../protocol/model/assert.ts';
import { describeMs } from '../api/words.ts';
import { isLoopback } from '../options/resolve-access.ts';
import { describeSource, type Source } from '../options/resolve-discovery.ts';

export interface Setting {
  readonly source: Source;
  /** The latest answer of the source. */
  readonly list: readonly string[];
  /** Where this peer accepts connections. */
  readonly addresses: readonly string[];
  readonly advertise?: string | undefined;
  /** The listed addresses that refuse, or whose first answer is missing. */
  readonly unanswered: readonly string[];
  readonly hasQuorum: boolean;
  readonly pidAt?: (address: string) => number | undefined;
  readonly pods?: readonly Pod[];
}

/** One or more sentences, the last without its full stop. */
export function describeWait(wait: Wait, setting: Setting): string {
  const { addresses, hasQuorum } = setting;
  const source = describeSource(setting.source);
  const start = hasQuorum ? 'Cannot find new instances' : 'Cannot form a mesh';
  // A follower repeats the wait of its founder, which may be unable to reach that follower.
  const named = (it: string): string => (addresses.includes(it) ? `${it} (this peer)` : it);
  switch (wait.code) {
    case 'asking':
      return (
        `Forming a mesh: waiting for the answers of ${source} and of the other peers` +
        describeMissing(setting)
      );
    case 'joining':
      return (
        `Joining the mesh of ${wait.detail}: this peer has not reached its voters yet. If this ` +
        'lasts, check the network between this peer and the voters'
      );
    case 'discovery-delay':
      return (
        `Forming a mesh: waiting ${describeMs(wait.leftMs)} more, until ${source} has had time ` +
        'to list every instance (discoveryDelay)' +
        (isFolder(setting) ? '' : ', and then one lease') +
        describeMissing(setting)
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
            'advertise, or advertises it too. Give each instance its own address there, and not ' +
            'that of a load balancer',
          hasQuorum,
        );
      }
      if (!wait.obstacle) return `${start}: ${describeUnlisted(setting)}`;
      if (hasQuorum && addresses.length === 0) return `This peer cannot vote: ${wait.obstacle}`;
      return describeObstacle(wait.obstacle, hasQuorum);
    case 'refusing-addresses': {
      const which = wait.addresses ? `: ${fewOf(wait.addresses.map(named), wait.refusing)}` : '';
      return (
        `${start}: ${wait.refusing} of ${wait.listed} addresses refuse the connection${which}. ` +
        (wait.addresses?.includes(setting.advertise ?? '') ? advertiseCure : refusingCure)
      );
    }
    case 'silent-address': {
      const { address, cause, detail, forMs } = wait;
      const pod = podAt(address, setting.pods);
      const what = isMismatch(cause)
        ? 'does not accept this peer'
        : `is silent for ${describeMs(forMs)}`;
      return (
        `${start}: ${named(address)} ${what} (${detail}), and may still grant locks. ` +
        (pod
          ? silentPodCure(pod, cause)
          : silentCure(cause, isFolder(setting), setting.pidAt?.(address)))
      );
    }
    default:
      return unreachable(wait);
  }
}

/** This is normal at a start. But the first warning must not promise a mesh that will not come. */
function describeMissing({ addresses, list, unanswered }: Setting): string {
  if (list.length > 0 && addresses.length > 0 && !addresses.some((it) => list.includes(it))) {
    return `. So far, the list has ${fewOf(list)}, but not this peer`;
  }
  return unanswered.length === 0 ? '' : `. So far, no peer answers at ${fewOf(unanswered)}`;
}

function describeUnlisted({ addresses, advertise, list, source }: Setting): string {
  const lists = `${describeSource(source)} lists ${fewOf(list)}, but not this`;
  // `lockmesh run` has an address only if it is listed.
  if (addresses.length === 0) {
    return `${lists} process. It can only join a running mesh. Start the listed instances`;
  }
  const what = `${lists} peer (${fewOf(addresses.toSorted(loopbackLast))})`;
  // For each other cause, this source reports an obstacle.
  if (source.kind === 'kubernetes') {
    if (addresses.some((address) => list.includes(address))) {
      return (
        'the status of this pod does not show yet that this container runs. If this lasts, ' +
        'check the kubelet, and that this container is the one that declares the port'
      );
    }
    return `${what}. This pod has no podIP yet. If this lasts, check its postStart hooks`;
  }
  if (advertise !== undefined) return `${what}. Set advertise to this instance's listed address`;
  const isV6 = (address: string): boolean => address.startsWith('[');
  if (list.length === 0 || list.some((it) => addresses.some((own) => isV6(own) === isV6(it)))) {
    return `${what}. ${listingCures[source.kind]}`;
  }
  return (
    `${what}. The list has only IPv${list.some(isV6) ? 6 : 4} addresses, and this peer listens ` +
    "on none. Leave out listen.host, or set it to this instance's listed address"
  );
}

export function describeObstacle(obstacle: string, hasQuorum: boolean): string {
  return `${hasQuorum ? 'A second mesh can form' : 'Cannot form a mesh'}: ${obstacle}`;
}

// The faults of `lockmesh doctor` and of the page give these cures, too.

const natCure = 'Behind NAT or a mapped port, set advertise to the address of this instance alone';

const advertiseCure = 'Check that the address in advertise leads to the port of this instance';

export const listingCures: Readonly<Record<Source['kind'], string>> = {
  name:
    'Use a name that lists every instance, and no load balancer: in Kubernetes, a headless ' +
    `Service with publishNotReadyAddresses. Check listen.host. ${natCure}`,
  kubernetes: 'End each pod that has lost its label, or was deleted by force',
  function: `List every instance at its own address, with its listen.port. ${natCure}`,
  folder: 'Check that this process can write to the folder',
};

export const portCure: string =
  'If an old instance still has the port, wait for its end. Otherwise, give each instance its ' +
  'own address or port, or use a folder for processes on one machine';

export const refusingCure: string =
  'If instances have ended there, start them. Remove other addresses from the list, such as the ' +
  'pods of a job or of another service: in Kubernetes, narrow the selector. If an instance runs ' +
  'there, check its port and the firewall';

export const zoneCure: string =
  'Spread the instances over three hosts, or set the option zone. Pods with a zone label need ' +
  'three availability zones';

const eitherSide = 'Either side may be wrong. If one side grants locks, correct the other';

/** By the code of the fault. A peer cannot tell which side has the intended options. */
const mismatchCures: ReadonlyMap<unknown, string> = new Map([
  [
    'secret',
    'That peer may belong to a different environment, such as staging. If so, keep the secrets ' +
      'different, and give each environment its own discover value. If not, one secret is wrong. ' +
      `Compare the secret on both sides. ${eitherSide}`,
  ],
  ['mesh', `Compare the options mesh and discover on both sides. ${eitherSide}`],
  [
    'tls',
    'Compare the option tls on both sides. Each certificate needs the name in discover. ' +
      'With a selector, all need the same first DNS name',
  ],
  ['version', 'Upgrade lockmesh on the older side'],
]);

/** Whether a process answers, but does not accept this peer until an operator acts. */
export function isMismatch(cause: string | undefined): boolean {
  return mismatchCures.has(cause);
}

/** @param cause the code of the fault. An older founder does not report it */
export function silentCure(cause: string | undefined, isInFolder: boolean, pid?: number): string {
  const cure = mismatchCures.get(cause);
  if (cure !== undefined) return cure;
  if (cause === 'crowded') return 'Look for a flood of connections, or raise limits.strangersMax';
  const isMute = cause === 'timeout' || cause === 'no-route';
  const isHangUp = cause === 'closed' || cause === 'other-service';
  if (!isMute && !isHangUp) return 'Check the log and the options of the process there';
  if (isInFolder) {
    const advice = 'may be busy or paused. If this lasts, resume or end it';
    if (pid !== undefined) return `The process with pid ${pid} ${advice}`;
    const where =
      process.platform === 'win32'
        ? 'the handles of Resource Monitor (resmon)'
        : 'ss -xlp or lsof -U';
    return `That process ${advice}. To find it, look for the folder in ${where}`;
  }
  if (isMute) {
    return (
      'Open the port in the firewall or network policy, and check that the process is not ' +
      'paused. Only if its machine is off, remove the address from the list'
    );
  }
  return (
    'A proxy, a sidecar or another program may answer there, or only one side has tls. Exclude ' +
    'the port from the sidecar. If no instance runs there, remove the address from the list'
  );
}

export function podAt(address: string, pods: readonly Pod[] = []): Pod | undefined {
  return pods.find(({ addresses, container }) => container !== null && addresses[0] === address);
}

/** The API cannot know whether a process on a lost node still runs. Only an operator can. */
export function silentPodCure({ name, node }: Pod, cause: string | undefined): string {
  const which = `That is the pod ${name}${node ? ` on the node ${node}` : ''}`;
  if (cause !== 'timeout' && cause !== 'no-route') return `${which}. ${silentCure(cause, false)}`;
  return (
    `${which}. If it runs, open the port in the firewall or network policy. Only if its node is ` +
    `off, run kubectl taint node ${node ?? 'NODE'} node.kubernetes.io/out-of-service:NoExecute`
  );
}

function isFolder({ source }: Setting): boolean {
  return source.kind === 'folder';
}

function loopbackLast(one: string, other: string): number {
  const rank = (address: string): number => Number(isLoopback(address.replace(/:\d+$/, '')));
  return rank(one) - rank(other);
}

function fewOf(addresses: readonly string[], count = addresses.length): string {
  const more = count > 3 ? ` and ${count - 3} more` : '';
  return addresses.slice(0, 3).join(', ') + more || 'no address';
}
