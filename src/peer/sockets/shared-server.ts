/**
 * Accepts a peer's connections on the application's HTTP server. All other requests reach the
 * application unchanged.
 */

import type { Server as HttpServer, IncomingMessage } from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { Duplex } from 'node:stream';
import { ConfigError } from '../api/errors.ts';
import type { SharedServer } from '../options/resolve-access.ts';
import { nodeTimers } from '../runtime/node-timers.ts';
import type { Listener } from '../runtime/transport.ts';
import { type OnUpgrade, urlOf } from './own-port.ts';

type Server = HttpServer | HttpsServer;

/** The hook that Node calls to decide whether a request is an upgrade. */
interface UpgradeHook {
  shouldUpgradeCallback: (request: IncomingMessage) => boolean;
}

/** Time that the peer has to close after `server.close()`, before its sockets are destroyed. */
const graceMs = 1_000;

/** Accepts upgrades at `path`. The server does not have to be listening yet. */
export function listenOnServer({ server, path }: SharedServer, onUpgrade: OnUpgrade): Listener {
  const upgrades = upgradesOf.get(server) ?? new Upgrades(server);
  upgradesOf.set(server, upgrades);
  upgrades.add(path, onUpgrade);
  return {
    get url(): string {
      return urlOf(server, isSecure(server), path);
    },
    async close(): Promise<void> {
      upgrades.delete(path);
    },
  };
}

const upgradesOf = new WeakMap<Server, Upgrades>();

/** Routes one server's upgrade requests to the peers that share it, by path. */
class Upgrades {
  readonly #server: Server;
  readonly #handlers = new Map<string, OnUpgrade>();
  readonly #sockets = new Set<Duplex>();

  constructor(server: Server) {
    this.#server = server;
    this.#intercept();
  }

  add(path: string, onUpgrade: OnUpgrade): void {
    if (this.#handlers.has(path)) {
      throw new ConfigError(
        `Cannot listen: another peer already uses the path ${path} on this HTTP server; give ` +
          'each peer its own path',
        { field: 'listen.path' },
      );
    }
    // Node treats a request as an upgrade only if this event has a listener.
    if (this.#handlers.size === 0) this.#server.on('upgrade', placeholderListener);
    this.#handlers.set(path, onUpgrade);
  }

  delete(path: string): void {
    if (this.#handlers.delete(path) && this.#handlers.size === 0) {
      this.#server.off('upgrade', placeholderListener);
    }
  }

  /**
   * Wraps `emit`, because a listener cannot hide an event from other listeners. For example, an
   * application's `new WebSocketServer({ server, path })` would reject the peer's upgrades.
   */
  #intercept(): void {
    const server = this.#server as Server & UpgradeHook;
    const { close, emit, shouldUpgradeCallback } = server;
    server.shouldUpgradeCallback = (request) => {
      if (this.#handlerOf(request) !== undefined) return true;
      return this.#hasAppListener && Reflect.apply(shouldUpgradeCallback, server, [request]);
    };
    server.emit = (event: string, ...args: unknown[]): boolean => {
      if (event === 'upgrade' && this.#take(...(args as Parameters<OnUpgrade>))) return true;
      return Reflect.apply(emit, server, [event, ...args]);
    };
    // `close()` waits for all connections to close, and a link would stay open indefinitely.
    server.close = (callback) => {
      nodeTimers.setTimeout(() => this.#destroySockets(), graceMs).unref();
      return Reflect.apply(close, server, [callback]);
    };
  }

  /** Returns false if the application's listeners must handle the upgrade. */
  #take(request: IncomingMessage, socket: Duplex, head: Buffer): boolean {
    const onUpgrade = this.#handlerOf(request);
    if (onUpgrade !== undefined) {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      onUpgrade(request, socket, head);
      return true;
    }
    if (this.#hasAppListener) return false;
    // The application has replaced the hook. Node also closes an upgrade that has no listener.
    socket.destroy();
    return true;
  }

  #handlerOf(request: IncomingMessage): OnUpgrade | undefined {
    const isWebSocket = request.headers.upgrade?.toLowerCase() === 'websocket';
    return isWebSocket ? this.#handlers.get(pathOf(request)) : undefined;
  }

  /** Whether the application has its own `upgrade` listener. */
  get #hasAppListener(): boolean {
    return this.#server.listeners('upgrade').some((listener) => listener !== placeholderListener);
  }

  #destroySockets(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

function placeholderListener(): void {}

function isSecure(server: Server): boolean {
  return 'setSecureContext' in server;
}

function pathOf(request: IncomingMessage): string {
  const url = request.url ?? '/';
  const query = url.indexOf('?');
  return query === -1 ? url : url.slice(0, query);
}
