/** Makes a `net.Server` listen on a simulated port. */

import { AsyncResource } from 'node:async_hooks';
import { Server, Socket } from 'node:net';
import { listen } from '../../peer/runtime/abort-signals.ts';
import { type Clock, callCatching } from '../world/run-context.ts';
import type { Actor } from '../world/schedule.ts';
import type { Address, Tcp } from '../world/tcp.ts';
import type { TcpEnd } from '../world/tcp-end.ts';
import { guardWith, isCallable, type Patch, patch, patchOwn, unpatch } from './patch.ts';
import { VirtualSocket } from './virtual-socket.ts';
import { VirtualTimer } from './virtual-timers.ts';

export interface Caller {
  readonly clock: Clock;
  /** `null` for the scenario. */
  readonly process: Actor | null;
  readonly tcp: Tcp;
}

/** The servers that are listening, or are waiting for their last connection to close. */
const servers = new WeakMap<Server, VirtualServer>();

const replacedMembers = ['address', 'getConnections', 'listening', 'ref', 'unref'];

/** An HTTP server's methods whose order of closing depends on real time and memory addresses. */
const closingMethods = ['closeAllConnections', 'closeIdleConnections'];

/** Guards the prototype, because an HTTP server calls `net.Server.prototype.close` directly. */
export function patchServerClose(): Patch {
  const guard = guardWith(Server.prototype.close, {
    apply: (target, server, args) => {
      const virtual = servers.get(server);
      if (virtual === undefined) return Reflect.apply(target, server, args);
      if (isCallable(args[0])) server.once('close', args[0]);
      virtual.close();
      return server;
    },
  });
  return patch(Server.prototype, 'close', guard);
}

export class VirtualServer {
  readonly #server: Server;
  readonly #caller: Caller;
  #listener: ReturnType<Tcp['listen']> = null;
  #unwatchSignal: (() => void) | null = null;
  /** The open connections, in the order of their arrival. */
  readonly #sockets = new Set<Socket>();
  #patches: readonly Patch[] = [];
  #hasRef = false;

  constructor(server: Server, caller: Caller) {
    this.#server = server;
    this.#caller = caller;
  }

  listen({ host, port: wanted }: Address, signal?: AbortSignal): void {
    const { process: owner, tcp } = this.#caller;
    const server = this.#server;
    const context = new AsyncResource('VirtualServer');
    const accept = (end: TcpEnd): void => {
      const address = { host: owner?.name ?? host, port };
      context.runInAsyncScope(() => callCatching(() => this.#accept(end, address)));
    };
    this.#listener = tcp.listen({ host, port: wanted }, { process: owner, accept });
    const port = this.#listener?.port ?? wanted;
    if (this.#listener === null) {
      const error = new Error(`listen EADDRINUSE: address already in use ${host}:${port}`);
      Object.assign(error, { code: 'EADDRINUSE', port, syscall: 'listen' });
      return process.nextTick(() => server.emit('error', error));
    }
    servers.set(server, this);
    Object.assign(server, {
      address: () => this.#listener && { address: '127.0.0.1', family: 'IPv4', port },
      getConnections: (callback: () => void) => {
        process.nextTick(callback, null, this.#sockets.size);
        return server;
      },
      ref: () => this.#setRef(this.#listener !== null),
      unref: () => this.#setRef(false),
    }).ref();
    this.#patches = closingMethods.flatMap((name) => {
      const method = Reflect.get(server, name);
      if (!isCallable(method)) return [];
      return patchOwn(server, name, (...args: unknown[]) => {
        return this.#destroyInOrder(() => Reflect.apply(method, server, args));
      });
    });
    const get = (): boolean => this.#listener !== null;
    Object.defineProperty(server, 'listening', { get, configurable: true });
    tcp.cleanups.add(() => {
      // An HTTP server has a real interval timer, which would keep the whole run in memory.
      if (this.#listener !== null) server.close();
      this.#detach();
    });
    if (signal?.aborted) process.nextTick(() => server.close());
    else if (signal) this.#unwatchSignal = listen(signal, () => server.close());
    process.nextTick(() => this.#listener && server.emit('listening'));
  }

  close(): void {
    if (this.#listener === null) return;
    this.#unwatchSignal?.();
    this.#listener.close();
    this.#listener = null;
    this.#setRef(false);
    this.#emitCloseIfDrained();
  }

  #accept(end: TcpEnd, address: Address): void {
    const { clock, tcp } = this.#caller;
    const server = this.#server;
    const socket = new Socket({ allowHalfOpen: Reflect.get(server, 'allowHalfOpen') });
    const virtual = new VirtualSocket(socket, { address, clock, end });
    end.onSegment = (segment, madeAtUs) => {
      const start = typeof segment === 'string' ? '' : segment.toString('latin1', 0, 2_000);
      const [, method, path] = /^([A-Z]+) (\S+) HTTP\/1/.exec(start) ?? [];
      if (method) tcp.report(end, `${method} ${address.host}:${address.port}${path}`, madeAtUs);
      virtual.receive(segment);
    };
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#emitCloseIfDrained();
    });
    server.emit('connection', Object.assign(socket, { server }));
  }

  /** Lets `choose` select the connections by destroying them, and then destroys them in order. */
  #destroyInOrder(choose: () => unknown): unknown {
    const sockets = [...this.#sockets];
    const chosen = new Set<Socket>();
    const patches = sockets.map((socket) => patchOwn(socket, 'destroy', () => chosen.add(socket)));
    try {
      return choose();
    } finally {
      unpatch(patches);
      for (const socket of sockets) if (chosen.has(socket)) socket.destroy();
    }
  }

  #emitCloseIfDrained(): void {
    if (this.#listener !== null || this.#sockets.size > 0) return;
    new VirtualTimer(this.#caller.clock, 0, () => {
      this.#detach();
      this.#server.emit('close');
    });
  }

  /** Restores the server, so that it can be used outside the run. */
  #detach(): void {
    if (servers.get(this.#server) !== this) return;
    servers.delete(this.#server);
    unpatch(this.#patches);
    for (const name of replacedMembers) Reflect.deleteProperty(this.#server, name);
  }

  #setRef(hasRef: boolean): Server {
    const { application } = this.#caller.clock;
    if (application) application.activeCount += Number(hasRef) - Number(this.#hasRef);
    this.#hasRef = hasRef;
    return this.#server;
  }
}
