/**
 * Routes the TCP connections of programs over the simulated links. A node's id is its host name.
 * The scenario's servers are outside all nodes, under the host names on which they listen.
 */

import type { Kernel } from './kernel.ts';
import type { Link } from './link.ts';
import type { Death, Network, NetworkWatcher } from './network.ts';
import type { Actor } from './schedule.ts';
import { TcpEnd } from './tcp-end.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A program's request to an external system. */
export interface OutsideRequest {
  /** Identifies the requests that can share a transaction. */
  readonly connection: object;
  /** Returns the SQL, request line or label. It parses a stream, so call it once, and in order. */
  describe(): string;
  /** Breaks the request's connection. */
  reset(): void;
}

interface Listener {
  readonly process: Actor | null;
  accept(end: TcpEnd): void;
  /** Creates a function that describes the requests on one connection. The default knows HTTP. */
  createDescriber?(): (bytes: Buffer) => string;
}

interface TcpSetup {
  readonly kernel: Kernel;
  readonly network: Network;
  /** The name of the machine that stands for everything outside the nodes. */
  readonly outside: string;
  isNode(name: string): boolean;
  onPoint(point: 'request made' | 'request sent', node: string, request: OutsideRequest): void;
  onRequest(request: { host: string; label: string; delayMs: number }): void;
}

export class Tcp implements NetworkWatcher {
  /** Functions that free real resources when the run ends. */
  readonly cleanups: Set<() => unknown> = new Set();
  readonly #setup: TcpSetup;
  /** By `host:port`. The value is `null` once its server has closed. */
  readonly #listeners = new Map<string, Listener | null>();
  readonly #ends = new Set<TcpEnd>();
  #lastPort = 49_151;
  #connectionCount = 0;

  constructor(setup: TcpSetup) {
    this.#setup = setup;
  }

  /** Port 0 selects a free port. @returns `null` if the address is in use */
  listen(address: Address, listener: Listener): { port: number; close(): void } | null {
    const port = address.port || ++this.#lastPort;
    const key = `${listener.process?.name ?? nameOf(address.host)}:${port}`;
    if (this.#listenerAt(key) !== null) return null;
    this.#listeners.set(key, listener);
    const close = (): void => {
      if (this.#listeners.get(key) === listener) this.#listeners.set(key, null);
    };
    return { port, close };
  }

  /** @returns `null` if the address is unknown */
  connect(process: Actor | null, { host, port }: Address): TcpEnd | null {
    const { isNode, network, onPoint, outside } = this.#setup;
    const from = process?.name ?? outside;
    // The scenario's servers on localhost, such as a database, are reachable from every node.
    const names = nameOf(host) === 'localhost' ? [from, 'localhost'] : [nameOf(host)];
    const name = isNode(host) ? host : names.find((it) => this.#listeners.has(`${it}:${port}`));
    if (name === undefined) return null;
    const end = this.#createEnd(process, network.link(from, isNode(name) ? name : outside));
    // Below the ports that `listen` selects.
    end.clientPort = 32_768 + (this.#connectionCount++ % 16_384);
    if (process !== null && !isNode(name)) {
      const listener = this.#listenerAt(`${name}:${port}`);
      const describe = listener?.createDescriber?.() ?? createHttpDescriber(name);
      end.onRequest = (bytes) => {
        const request = {
          connection: end,
          describe: () => describe(bytes),
          reset: () => end.reset(),
        };
        return (point) => onPoint(point, from, request);
      };
    }
    end.deliver = (segment) => segment === 'open' && this.#accept(end, `${name}:${port}`);
    if (process?.isAlive === false) end.state = 'closed';
    else end.send('open');
    return end;
  }

  /** Adds a request that has arrived at `end` to the failure report and the trace. */
  report(end: TcpEnd, label: string, madeAtUs: number): void {
    const { kernel, onRequest, outside } = this.#setup;
    const { from, to } = end.link;
    const delayMs = (kernel.nowUs - madeAtUs) / 1_000;
    if (to !== outside) onRequest({ host: to, label, delayMs });
    else if (from !== outside) onRequest({ host: from, label: `receives ${label}`, delayMs });
  }

  onReset(one: string, other: string): void {
    for (const end of [...this.#ends]) {
      const { from, to } = end.link;
      if ((from === one && to === other) || (from === other && to === one)) end.reset();
    }
  }

  onDied(process: Actor, how: Death): void {
    for (const end of [...this.#ends]) {
      if (end.process !== process) continue;
      if (how === 'silent') end.state = 'silent';
      else end.close('end');
      end.onAbandoned();
    }
  }

  /** A restarted machine resets its old connections. */
  onPowerOn(machine: string): void {
    for (const end of [...this.#ends])
      if (end.state === 'silent' && end.link.from === machine) end.close('ECONNRESET');
  }

  async close(): Promise<void> {
    for (const end of [...this.#ends]) end.onAbandoned();
    for (const cleanUp of this.cleanups) await cleanUp();
  }

  #accept(client: TcpEnd, key: string): void {
    const { network } = this.#setup;
    const { from, refusesDials, to } = client.link;
    const listener = refusesDials ? null : this.#listenerAt(key);
    const server = this.#createEnd(listener?.process ?? null, network.link(to, from));
    server.clientPort = client.clientPort;
    server.deliver = (segment) => client.receive(segment);
    client.deliver = (segment, madeAtUs) => server.receive(segment, madeAtUs);
    if (network.isPoweredOff(to)) server.state = 'silent';
    else if (listener === null) {
      server.send('ECONNREFUSED');
      server.close('end');
    } else {
      // The operating system accepts a connection even while the process is paused.
      server.send('open');
      server.inTask(() => {
        if (this.#listenerAt(key) === listener) listener.accept(server);
        else server.close('ECONNRESET');
      });
    }
  }

  #listenerAt(key: string): Listener | null {
    const listener = this.#listeners.get(key);
    return listener && listener.process?.isAlive !== false ? listener : null;
  }

  #createEnd(process: Actor | null, link: Link): TcpEnd {
    const { kernel } = this.#setup;
    const end: TcpEnd = new TcpEnd({
      kernel,
      link,
      process,
      onClose: () => this.#ends.delete(end),
    });
    this.#ends.add(end);
    return end;
  }
}

/** A body belongs to the preceding request line. In other protocols, all writes look alike. */
function createHttpDescriber(host: string): (bytes: Buffer) => string {
  let latest = `data to ${host}`;
  return (bytes) => {
    latest = /^[A-Z]+ \/[^\s;?]*/.exec(bytes.toString('latin1', 0, 1_000))?.[0] ?? latest;
    return latest;
  };
}

function nameOf(host: string): string {
  return /^(127\.0\.0\.1|0\.0\.0\.0|::1?)?$/.test(host) ? 'localhost' : host.toLowerCase();
}
