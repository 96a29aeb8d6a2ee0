/** A site's DNS: one dnsmasq serves the records, and a second one caches them. */

import type { ChildProcess } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from './site.ts';

export const domain = 'site.test';

export class NameServer {
  readonly #site: Site;
  readonly #name: string;
  readonly #addresses = new Set<string>();
  readonly #origin: ChildProcess;
  readonly #cache: ChildProcess;

  /** Serves `name` below `domain`. It does not resolve until an address is listed. */
  static async start(site: Site, name: string, cacheSeconds: number): Promise<NameServer> {
    const origin = await dnsmasq(site, [
      '--port=5353',
      '--local=/#/',
      `--local-ttl=${cacheSeconds}`,
      `--addn-hosts=${site.write('records', '')}`,
    ]);
    const cache = await dnsmasq(site, ['--server=127.0.0.1#5353', '--cache-size=1000']);
    return new NameServer(site, name, [origin, cache]);
  }

  private constructor(site: Site, name: string, servers: readonly [ChildProcess, ChildProcess]) {
    this.#site = site;
    this.#name = name;
    [this.#origin, this.#cache] = servers;
  }

  list(...addresses: readonly string[]): void {
    for (const address of addresses) this.#addresses.add(address);
    this.#publish();
  }

  unlist(address: string): void {
    this.#addresses.delete(address);
    this.#publish();
  }

  /** Look-ups get no answer. @returns a function that ends this */
  stop(): () => void {
    this.#cache.kill('SIGSTOP');
    return () => this.#cache.kill('SIGCONT');
  }

  #publish(): void {
    const lines = [...this.#addresses].map((address) => `${address} ${this.#name}.${domain}\n`);
    renameSync(this.#site.write('next', lines.join('')), join(this.#site.folder, 'records'));
    this.#origin.kill('SIGHUP');
  }
}

/** It reads no file of the machine, and knows no other server. */
function dnsmasq(site: Site, flags: readonly string[]): Promise<ChildProcess> {
  const alone = ['--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--pid-file='];
  // A change of the user would end the tie to the parent.
  const attached = ['--keep-in-foreground', '--user=root', '--group=root', '--log-facility=-'];
  const command = ['dnsmasq', ...alone, ...attached, ...flags];
  const child = site.start(site.hub, command, { stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  return new Promise((resolve, reject) => {
    child.stderr?.on('data', (text) => {
      log = log.slice(-1_000) + text;
      if (log.includes('started, version')) resolve(child);
    });
    child.on('close', () => {
      reject(new Error(`dnsmasq has exited: ${log}`));
    });
  });
}
