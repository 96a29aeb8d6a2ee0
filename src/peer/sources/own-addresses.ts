/**
 * Finds a peer in a list. A listed address proves that others can find the peer only if no other
 * machine has that address too (rule 13.4).
 */

import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { addressOf, ipOf, parseAddress } from '../options/ip-addresses.ts';
import { isLoopback } from '../options/resolve-access.ts';
import type { SourceAnswer } from '../runtime/discovery-source.ts';

/** Docker, Podman, libvirt, LXC and kube-proxy give these the same address on each machine. */
const commonInterface =
  /^(docker0|docker_gwbridge|br-[\da-f]{12}|(cni-)?podman\d+|virbr\d+|lxcbr\d+|kube-ipvs0)$/;

export interface MachineIp {
  readonly ip: string;
  /** Of its interface. */
  readonly name: string;
  /** Whether many machines may have it. Loopback is not counted, because one machine needs it. */
  readonly isCommon: boolean;
}

export function machineIps(): readonly MachineIp[] {
  try {
    return Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
      all.map(({ address: ip, internal }) => {
        // A load balancer may put its address on the loopback interface of each machine.
        if (internal) return { ip, name, isCommon: !isLoopback(ip) };
        // A link-local address is unique only on its own link.
        return { ip, name, isCommon: commonInterface.test(name) || ip.startsWith('169.254.') };
      }),
    );
  } catch {
    // A sandbox may deny this call. `judge` then reports an obstacle.
    return [];
  }
}

export class OwnAddresses {
  readonly #host: string | undefined;
  readonly #advertise: string | undefined;
  #isUnreadable = false;
  #own: readonly string[] = [];
  /** The interfaces of a listener on all addresses, by address. Otherwise, it is empty. */
  readonly #interfaces = new Map<string, MachineIp>();

  /** @param host the option `listen.host` */
  constructor(host: string | undefined, advertise?: string) {
    this.#host = host;
    this.#advertise = advertise;
  }

  /** As of the last `update`. */
  get all(): readonly string[] {
    return this.#own;
  }

  /**
   * Reads the addresses at which other peers reach this listener.
   *
   * @param url has the host `localhost` if the listener is on all addresses
   */
  update(url: string): readonly string[] {
    const only = parseAddress(url.replace(/^wss?:\/\//, ''));
    const port = Number(url.split(':').at(-1));
    this.#interfaces.clear();
    const ips = only === null ? machineIps() : [];
    for (const it of ips) {
      const address = addressOf(it.ip, port);
      if (address && (this.#host !== '0.0.0.0' || isIPv4(it.ip))) this.#interfaces.set(address, it);
    }
    const unique = [...this.#interfaces].flatMap(([address, it]) => (it.isCommon ? [] : address));
    const named = this.#advertise ?? only;
    this.#own = named === null ? unique : [named];
    this.#isUnreadable = named === null && ips.length === 0;
    return this.#own;
  }

  /** Adds what is wrong with the place of this peer, and removes repeated addresses. */
  judge(answer: SourceAnswer, source: string): SourceAnswer {
    const list = [...new Set(answer.list)];
    const listed = answer.list.filter((address) => this.#own.includes(address));
    const fault = listed.length > 0 ? whyShared(listed) : this.#whyMissing(answer);
    const obstacle = answer.obstacle ?? (fault && `${source} ${fault}`);
    // A peer that listens beyond loopback seems to expect other machines.
    const isLocal = this.#interfaces.size > 0 && listed.every((it) => isLoopback(ipOf(it)));
    const doubt = isLocal && listed[0] && !obstacle ? describeLocal(listed[0]) : undefined;
    return { ...answer, list, obstacle, doubt };
  }

  #whyMissing({ extra = [], list }: SourceAnswer): string | undefined {
    if (this.#isUnreadable) {
      return (
        'returned a list of addresses, but this peer cannot read its network interfaces to ' +
        'check whether it is listed. Set the listen.host or "advertise" option to the ' +
        "address that discovery lists for this peer. If you use systemd's " +
        'RestrictAddressFamilies setting, add AF_NETLINK to it'
      );
    }
    const [common] = list.flatMap((address) => this.#interfaces.get(address) ?? []);
    if (common !== undefined && this.#advertise === undefined) {
      return (
        `lists this peer at ${common.ip} (interface ${common.name}), but other hosts may have ` +
        'the same address. Make discovery return a unique address for each instance. If ' +
        `${common.ip} is unique to this host, set listen.host to ${common.ip}`
      );
    }
    if (!extra.some((address) => this.#own.includes(address))) return undefined;
    return (
      'lists this peer only by its IPv6 address, but IPv6 records are ignored because the DNS ' +
      'name also has IPv4 records. Either add an IPv4 record for every instance or remove all ' +
      'IPv4 records'
    );
  }
}

function whyShared(listed: readonly string[]): string | undefined {
  const repeated = listed.find((address, at) => listed.indexOf(address) < at);
  if (repeated === undefined) return undefined;
  return (
    `lists this peer's address (${repeated}) more than once, which suggests that several hosts ` +
    'are using the same address. List each instance once, at an address that the other hosts ' +
    'can reach'
  );
}

function describeLocal(address: string): string {
  return (
    `This peer is listed only at ${address}, which other hosts cannot reach, so each host will ` +
    'form its own mesh (split brain). Make discovery return an address that the other hosts ' +
    `can reach. If all instances run on this host, set listen.host to ${ipOf(address)}.`
  );
}
