/** TCP proxies on loopback, through which the processes reach each other. */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { exposedHost } from '../../support/exposed-host.ts';

/** Selects directions of connections, by the names of the sending and the receiving process. */
export type Directions = (from: string, to: string) => boolean;

export function around(name: string): Directions {
  return (from, to) => (from === name) !== (to === name);
}

export function between(one: string, other: string): Directions {
  return (from, to) => around(one)(from, to) && around(other)(from, to);
}

/** @returns a function that is called at the end of the fault */
type OnFault = (what: string, directions: Directions) => () => void;

/** One direction of one connection. */
interface Flow {
  readonly from: string;
  readonly to: string;
  readonly source: Socket;
  readonly target: Socket;
  /** What has not been delivered. As in TCP, silence delays bytes, and never leaves a gap. */
  readonly backlog: Buffer[];
  /** Number of chunks that are still delayed, and have not reached the backlog. */
  delayed: number;
}

export class Network {
  readonly #servers: Server[] = [];
  readonly #flows = new Set<Flow>();
  readonly #silences = new Set<Directions>();
  readonly #onFault: OnFault;
  readonly #delayMs: number;

  /** @param roundTripMs is added to every connection, half in each direction */
  constructor(onFault: OnFault, roundTripMs = 0) {
    this.#onFault = onFault;
    this.#delayMs = roundTripMs / 2;
  }

  /** @returns the URL by which the process `from` reaches `port` of the process `to` */
  async proxy(from: string, to: string, port: number): Promise<string> {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: '127.0.0.1', port, noDelay: true });
      this.#forward({ from, to, source: near, target: far, backlog: [], delayed: 0 });
      this.#forward({ from: to, to: from, source: far, target: near, backlog: [], delayed: 0 });
    });
    this.#servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `ws://${exposedHost}:${(server.address() as AddressInfo).port}`;
  }

  /** Lets nothing through, not even the end of a connection. @returns a function that heals */
  silence(directions: Directions): () => void {
    const end = this.#onFault('silence', directions);
    const deliver = this.holdBack(directions);
    return () => {
      end();
      deliver();
    };
  }

  /** A silence that is not recorded as a fault, for a short delay. */
  holdBack(directions: Directions): () => void {
    this.#silences.add(directions);
    return () => {
      this.#silences.delete(directions);
      for (const flow of this.#flows) this.#deliver(flow);
    };
  }

  /** Sends a TCP reset to the senders. Bytes that are under way are lost. */
  reset(directions: Directions): void {
    this.#onFault('reset', directions)();
    for (const { from, to, source } of this.#flows) {
      if (directions(from, to) && source.readyState === 'open') source.resetAndDestroy();
    }
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const { source } of this.#flows) source.destroy();
  }

  #forward(flow: Flow): void {
    this.#flows.add(flow);
    const arrive = (bytes: Buffer): void => {
      flow.delayed--;
      flow.backlog.push(bytes);
      this.#deliver(flow);
    };
    flow.source.on('data', (bytes: Buffer) => {
      flow.delayed++;
      if (this.#delayMs === 0) arrive(bytes);
      else setTimeout(arrive, this.#delayMs, bytes);
    });
    flow.source.on('error', () => {}); // 'close' follows
    flow.source.on('close', () => this.#deliver(flow));
  }

  #deliver(flow: Flow): void {
    const { from, to, source, target, backlog } = flow;
    for (const isSilent of this.#silences) if (isSilent(from, to)) return;
    for (const bytes of backlog.splice(0)) if (target.writable) target.write(bytes);
    if (!source.destroyed || flow.delayed > 0) return;
    target.end();
    this.#flows.delete(flow);
  }
}
