/**
 * An isolated network: hosts on one bridge, each in a network namespace, with no route to the
 * machine. The namespaces are unnamed, so the kernel removes them when their last process exits,
 * and each process dies with its parent. Both are therefore cleaned up even after SIGKILL.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, execFile, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { removeAtExit } from '../../../support/remove-at-exit.ts';

export interface Host {
  readonly address: string;
  /** The process that keeps the namespace. */
  readonly keeper: ChildProcess;
}

export interface Layout {
  /** The search domains of the resolver. */
  readonly search: string;
  readonly isIpv6?: boolean | undefined;
}

export type Firewall = 'drop' | 'reject' | 'ICMP reject';

/** Both rejections fail a new connection with ECONNREFUSED. Only a reset closes an open one. */
const verdicts: Readonly<Record<Firewall, string>> = {
  drop: 'drop',
  reject: 'meta l4proto tcp reject with tcp reset',
  'ICMP reject': 'meta l4proto tcp reject with icmpx type port-unreachable',
};

/** These programs replace themselves by the next, so the last one has the id of the child. */
const mortal = ['--pdeathsig', 'KILL'];

export class Site {
  readonly folder: string = removeAtExit(mkdtempSync(join(tmpdir(), 'lockmesh-site-')));
  readonly #children: ChildProcess[] = [];
  readonly #isIpv6: boolean;
  #hub: Host | undefined;
  #hosts = 0;

  static async use<T>(layout: Layout, work: (site: Site) => Promise<T>): Promise<T> {
    assert(process.getuid?.() === 0, 'Network namespaces need root on Linux');
    const site = new Site(layout);
    try {
      await site.#begin(layout);
      return await work(site);
    } finally {
      site.#end();
    }
  }

  private constructor({ isIpv6 = false }: Layout) {
    this.#isIpv6 = isIpv6;
  }

  /** The host with the bridge. All hosts send their look-ups to its port 53. */
  get hub(): Host {
    return this.#hub ?? assert.fail('The site has not started');
  }

  async addHost(): Promise<Host> {
    const host = await this.#newHost('--net');
    const pair = `type veth peer name eth0 netns ${host.keeper.pid}`;
    await this.#ip(this.hub, `link add name host${host.keeper.pid} master eth0 up ${pair}`);
    await this.#connect(host);
    return host;
  }

  /** The address is silent once the processes of the host have ended. */
  removeHost(host: Host): void {
    host.keeper.kill('SIGKILL');
  }

  /** Starts a program, which ends with the site at the latest. */
  start(host: Host, command: readonly string[], options: SpawnOptions = {}): ChildProcess {
    return this.#spawn([...this.#enter(host), ...command], options);
  }

  /** Runs a program to its end. @returns its output */
  async run(host: Host, command: readonly string[], input = ''): Promise<string> {
    const args = [...mortal, ...this.#enter(host), ...command];
    const running = promisify(execFile)('setpriv', args, { maxBuffer: 2 ** 26 });
    running.child.stdin?.on('error', () => {}).end(input); // the exit code says more
    return (await running).stdout;
  }

  write(file: string, text: string): string {
    writeFileSync(join(this.folder, file), text);
    return join(this.folder, file);
  }

  /** Lets firewalls stop all traffic between two groups. @returns a function that heals */
  async partition(
    one: readonly Host[],
    other: readonly Host[],
    how: Firewall,
  ): Promise<() => Promise<unknown>> {
    const block = (hosts: readonly Host[], senders: readonly Host[]) => {
      const from = `ip${this.#isIpv6 ? 6 : ''} saddr { ${senders.map((each) => each.address)} }`;
      // A reset passes, because it is the answer of the other firewall.
      const resets = how === 'reject' ? 'tcp flags rst accept;' : '';
      const chain = `type filter hook input priority 0; ${resets} ${from} ${verdicts[how]};`;
      const table = `table inet cut { chain input { ${chain} }; }`;
      return hosts.map((host) => this.run(host, ['nft', table]));
    };
    await Promise.all([...block(one, other), ...block(other, one)]);
    return () => {
      return Promise.all(
        [...one, ...other].map((host) => this.run(host, ['nft', 'delete table inet cut'])),
      );
    };
  }

  /**
   * Blocks new connections from other hosts to a port. Open connections keep working.
   *
   * @returns a function that opens the port
   */
  async closePort(host: Host, port: number, how: Firewall): Promise<() => Promise<unknown>> {
    const rule = `iifname eth0 tcp dport ${port} tcp flags & (syn | ack) == syn ${verdicts[how]}`;
    const chain = `type filter hook input priority 0; ${rule};`;
    await this.run(host, ['nft', `table inet port { chain input { ${chain} }; }`]);
    return () => this.run(host, ['nft', 'delete table inet port']);
  }

  async #begin({ search }: Layout): Promise<void> {
    this.#hub = await this.#newHost('--net', '--mount');
    // A bridge without an address of its own changes it as hosts come and go.
    await this.#ip(this.hub, 'link add name eth0 address 02:00:00:00:00:01 type bridge');
    await this.#connect(this.hub);
    const file = this.write('resolv.conf', `nameserver ${this.hub.address}\nsearch ${search}\n`);
    await this.run(this.hub, ['mount', '--bind', file, '/etc/resolv.conf']);
  }

  async #newHost(...namespaces: readonly string[]): Promise<Host> {
    const number = ++this.#hosts;
    const address = this.#isIpv6 ? `fd00::${number}` : `10.1.${number >> 8}.${number & 255}`;
    const command = ['unshare', ...namespaces, 'sh', '-c', 'echo; exec sleep infinity'];
    const keeper = this.#spawn(command, { stdio: ['ignore', 'pipe', 'inherit'] });
    const [code] = await Promise.race([
      once(keeper, 'exit'),
      once(keeper.stdout ?? keeper, 'data'),
    ]);
    assert(Buffer.isBuffer(code), 'unshare cannot create a network namespace');
    return { address, keeper };
  }

  #connect(host: Host): Promise<unknown> {
    const address = `${host.address}${this.#isIpv6 ? '/64 nodad' : '/16'}`;
    return this.#ip(host, `link set lo up\naddress add ${address} dev eth0\nlink set eth0 up`);
  }

  #ip(host: Host, lines: string): Promise<unknown> {
    return this.run(host, ['ip', '-batch', '-'], `${lines}\n`);
  }

  #enter({ keeper }: Host): string[] {
    // Only then is the id certainly not that of another process.
    for (const { exitCode, signalCode } of [keeper, this.hub.keeper]) {
      assert((exitCode ?? signalCode) === null, 'The host was removed');
    }
    const mount = `--mount=/proc/${this.hub.keeper.pid}/ns/mnt`;
    return ['nsenter', mount, `--net=/proc/${keeper.pid}/ns/net`, `--wdns=${this.folder}`];
  }

  #spawn(command: readonly string[], options: SpawnOptions): ChildProcess {
    // In a session of its own, it gets its own share of the processor, as a container does.
    const child = spawn('setpriv', [...mortal, ...command], { detached: true, ...options });
    this.#children.push(child);
    return child;
  }

  #end(): void {
    for (const child of this.#children) child.kill('SIGKILL');
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
