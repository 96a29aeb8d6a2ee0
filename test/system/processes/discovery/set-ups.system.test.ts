/**
 * Setups in which instances see different address lists. In each, either a lock has at most one
 * holder, or the default logger warns. `doctor` must report the same message as the peer.
 */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { test } from 'vitest';
import { projectRoot } from '../../../support/project-root.ts';
import { until } from '../../../support/until.ts';
import { domain, NameServer } from './name-server.ts';
import { type Host, Site } from './site.ts';
import type { TakerOptions } from './taker.ts';

const secret = randomBytes(32).toString('hex');
const name = `billing.${domain}`;
const network = { secret, lease: 4_000, discoveryDelay: 1_000, listen: { port: 7400 } };
const byName = { ...network, discover: `${name}:7400` };
const ownPort = ['--url', 'ws://127.0.0.1:7400'];

/** A peer that could found a mesh would have done so in this time. */
const foundingMs = network.discoveryDelay + network.lease + 2_000;

const cases: Readonly<Record<string, (lab: Lab) => Promise<unknown>>> = {
  'a volume that is deleted and recreated': async (lab) => {
    const [outside, discover] = [lab.folder('outside'), lab.folder('volume')];
    const mounts = `mount --bind ${outside} ${discover}`;
    const old = await lab.start({ discover, secret }, { mounts }).then(holds);
    const waiter = await lab.start({ discover, secret }, { mounts });
    rmSync(outside, { recursive: true, maxRetries: 5 }); // a new peer may still create its files
    lab.folder('outside');
    await lab.start({ discover, secret }, { mounts }).then(holds);
    await says(waiter, /was deleted while it was still mounted/);
    await lab.explains(old, /was deleted while it was still mounted/, ['--discover', discover]);
    await lab.hasHolders(1);
  },

  'a directory that is deleted while its voter is paused': async (lab) => {
    const discover = lab.folder('locks');
    const old = await lab.start({ discover, secret }).then(holds);
    old.child.kill('SIGSTOP');
    rmSync(discover, { recursive: true });
    const fresh = await lab.start({ discover, secret }, old);
    await lab.explains(fresh, /its socket file is not in that directory/, ['--discover', discover]);
    old.child.kill('SIGCONT');
    await lab.hasHolders(1);
    old.child.kill('SIGKILL');
    await holds(fresh);
  },

  'a private /tmp for each unit': async (lab) => {
    const discover = '/var/tmp/billing-locks';
    const unit = (id: string) => `mount --bind ${lab.folder(`systemd-private-${id}/tmp`)} /var/tmp`;
    const first = await lab.start({ discover, secret }, { mounts: unit('a') }).then(holds);
    await lab.explains(first, /is private to this service/, ['--discover', discover]);
    const second = await lab.start({ discover, secret }, { ...first, mounts: unit('b') });
    await lab.explains(second, /its socket file is not in that directory/, [
      '--discover',
      discover,
    ]);
    await lab.hasHolders(1);
  },

  'loopback once for each machine': async (lab) => {
    const options = { ...network, list: ['127.0.0.1:7400', '127.0.0.1:7400'] };
    await lab.start(options);
    await lab.explains(await lab.start(options), /more than once/, ownPort);
    await lab.hasHolders(0);
  },

  'loopback once for all machines': async (lab) => {
    const options = { ...network, list: ['127.0.0.1:7400'] };
    await lab.explains(await lab.start(options), /set listen.host to 127.0.0.1/, ownPort);
    await lab.start({ ...options, listen: { host: '127.0.0.1', port: 7400 } }).then(holds);
    await lab.hasHolders(1);
  },

  "the address of Docker's bridge": (lab) => commonAddress(lab, 'docker0'),

  "a load balancer's address on the loopback interface": (lab) => commonAddress(lab, 'lo'),

  'one IPv4 record among IPv6 records': async (lab) => {
    const [first, second] = [await lab.site.addHost(), await lab.site.addHost()];
    await lab.sh(first, 'ip address add fd00::2/64 dev eth0 nodad');
    await lab.sh(second, 'ip address add fd00::3/64 dev eth0 nodad');
    lab.dns.list('fd00::2');
    const old = await lab.start(byName, { host: first }).then(holds);
    // Only the new instance can make the contact.
    await lab.drop(second, 'tcp dport 7400 iif eth0');
    lab.dns.list('fd00::3', second.address);
    await lab.start(byName, { host: second });
    await lab.explains(old, /only by its IPv6 address/, ['--discover', byName.discover]);
    await lab.hasHolders(1);
  },

  'both kinds of record, and a firewall that drops IPv6': async (lab) => {
    const hosts = [await lab.site.addHost(), await lab.site.addHost()];
    for (const [at, host] of hosts.entries()) {
      await lab.sh(host, `ip address add fd00::${at + 2}/64 dev eth0 nodad`);
      await lab.drop(host, 'meta nfproto ipv6 tcp dport 7400');
      lab.dns.list(host.address, `fd00::${at + 2}`);
    }
    const takers = await Promise.all(hosts.map((host) => lab.start(byName, { host })));
    const holder = await Promise.any(takers.map(holds));
    await lab.hasHolders(1);
    assert.match(await lab.doctor(holder, ['--discover', byName.discover]), /No problems found\./);
  },

  'a hosts file that maps the name to each machine': async (lab) => {
    const host = await lab.site.addHost();
    lab.dns.list(host.address);
    const file = lab.site.write('hosts', `${host.address} other\n`);
    const place = { host, mounts: `mount --bind ${file} /etc/hosts` };
    const early = await lab.start(byName, place).then(holds);
    lab.site.write('hosts', `${host.address}\tweb ${name.toUpperCase()} # this site\n`);
    await lab.explains(early, /maps \S+ to this host only/, ['--discover', byName.discover]);
    await says(await lab.start(byName, place), /Cannot create peer: \/etc\/hosts maps/);
  },

  'a hosts file with all machines': async (lab) => {
    const hosts = [await lab.site.addHost(), await lab.site.addHost()];
    const file = lab.site.write('hosts', hosts.map((it) => `${it.address} ${name}\n`).join(''));
    const mounts = `mount --bind ${file} /etc/hosts; export RESOLV_MULTI=on`;
    await Promise.any(hosts.map((host) => lab.start(byName, { host, mounts }).then(holds)));
    await lab.hasHolders(1);
  },

  'an unset environment variable for discover': async (lab) => {
    const taker = await lab.start({ secret, listen: network.listen });
    await says(taker, /Cannot create peer: the "discover" option is undefined/);
    await lab.hasHolders(0);
  },

  'a Windows path': async (lab) => {
    const discover = 'C:\\locks';
    await lab.explains(await lab.start({ discover }), /the Windows path/, ['--discover', discover]);
  },

  'a full thread pool': async (lab) => {
    await lab.sh(lab.site.hub, 'mkfifo pipe');
    await says(await lab.start({ ...byName, pipe: 'pipe' }), /thread pool, which is full/);
  },
};

for (const [title, play] of Object.entries(cases)) {
  test.concurrent(title, async () => {
    await Site.use({ search: domain }, async (site) => {
      await play(new Lab(site, await NameServer.start(site, 'billing', 0)));
    });
  });
}

/** Each machine has the listed address. Only the machine that names it founds a mesh. */
async function commonAddress(lab: Lab, device: string): Promise<void> {
  const ip = '172.17.0.1';
  const start = async (options: TakerOptions): Promise<Taker> => {
    const host = await lab.site.addHost();
    await lab.sh(host, 'ip link add docker0 up type veth peer name end; ip link set end up');
    await lab.sh(host, `ip address add ${ip}/32 dev ${device}`);
    return lab.start(options, { host });
  };
  lab.dns.list(ip);
  await lab.explains(await start(byName), /set listen.host to 172/, [
    '--discover',
    byName.discover,
  ]);
  await start({ ...byName, listen: { host: ip, port: 7400 } }).then(holds);
  await lab.hasHolders(1);
}

interface Taker {
  readonly host: Host;
  readonly child: ChildProcess;
  /** Its last message, or `ended`. */
  state: string;
  log: string;
}

class Lab {
  readonly site: Site;
  readonly dns: NameServer;
  readonly #takers: Taker[] = [];
  #holdersMax = 0;

  constructor(site: Site, dns: NameServer) {
    this.site = site;
    this.dns = dns;
  }

  get holders(): number {
    return this.#takers.filter(({ state }) => state === 'holds').length;
  }

  /** Starts an instance with its own mounts, by default on a new host. */
  async start(options: TakerOptions, place: { host?: Host; mounts?: string } = {}): Promise<Taker> {
    const { host = await this.site.addHost(), mounts = ':' } = place;
    const program = fileURLToPath(new URL('./taker.ts', import.meta.url));
    const shell = ['unshare', '--mount', 'sh', '-ec', `${mounts}; exec "$@"`, 'sh'];
    const command = [...shell, process.execPath, program, JSON.stringify(options)];
    const child = this.site.start(host, command, { stdio: ['ignore', 'inherit', 'pipe', 'ipc'] });
    const taker = { host, child, state: 'new', log: '' };
    const set = (state: string): void => {
      taker.state = state;
      this.#holdersMax = Math.max(this.#holdersMax, this.holders);
    };
    child.on('message', set).on('exit', () => set('ended'));
    child.stderr?.on('data', (text) => {
      taker.log += text;
    });
    this.#takers.push(taker);
    return untilTaker(taker, 'start', () => taker.state !== 'new');
  }

  /** Allows time for a bootstrap, then checks that the lock has `count` holders, never more. */
  async hasHolders(count: number): Promise<void> {
    await sleep(foundingMs);
    assert.deepEqual([this.holders, this.#holdersMax], [count, count]);
  }

  async explains(taker: Taker, words: RegExp, flags: readonly string[]): Promise<void> {
    await says(taker, words);
    assert.match(await this.doctor(taker, flags), words);
  }

  /** Runs the command with the mounts of the instance. @returns its output, as one line */
  async doctor({ child, host, state }: Taker, flags: readonly string[]): Promise<string> {
    const enter = state === 'ended' ? [] : ['nsenter', `--mount=/proc/${child.pid}/ns/mnt`];
    const cli = [process.execPath, join(projectRoot(), 'dist/package/cli.cjs'), 'doctor'];
    const shell = ['sh', '-c', `LOCKMESH_SECRET=${secret} "$@" 2>&1 || true`, 'sh'];
    return (await this.site.run(host, [...enter, ...shell, ...cli, ...flags])).replace(/\s+/g, ' ');
  }

  folder(path: string): string {
    mkdirSync(join(this.site.folder, path), { mode: 0o700, recursive: true });
    return join(this.site.folder, path);
  }

  sh(host: Host, script: string): Promise<string> {
    return this.site.run(host, ['sh', '-ec', script]);
  }

  drop(host: Host, packets: string): Promise<string> {
    const chain = `type filter hook input priority 0; ${packets} drop;`;
    return this.site.run(host, ['nft', `table inet wall { chain input { ${chain} }; }`]);
  }
}

function holds(taker: Taker): Promise<Taker> {
  return untilTaker(taker, 'get the lock', () => taker.state === 'holds');
}

function says(taker: Taker, words: RegExp): Promise<Taker> {
  return untilTaker(taker, `say ${words}`, () => words.test(taker.log));
}

async function untilTaker(taker: Taker, what: string, isDone: () => boolean): Promise<Taker> {
  await until(what, isDone, 60_000).catch(() => {
    assert.fail(`An instance did not ${what} within a minute. Its log:\n${taker.log}`);
  });
  return taker;
}
