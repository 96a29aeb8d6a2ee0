/**
 * Makes a peer out of its options, on Node's own clocks, timers, disk and sockets.
 */

import type { PeerOptions } from './api/options.ts';
import type { Peer } from './api/peer.ts';
import { MeshPeer } from './mesh-peer.ts';
import { resolveOptions } from './options/resolve-options.ts';
import { NodeRuntime } from './runtime/node-runtime.ts';
import { WebSocketTransport } from './sockets/websocket-transport.ts';
import { openSink } from './trace/trace-sinks.ts';
import { Tracer } from './trace/tracer.ts';

/**
 * Starts a peer. Without options, it is a mesh of one: it grants locks at once, and no other
 * process has to run.
 *
 * @returns the peer, once it listens. It links with the other peers by itself (see `ready()`)
 * @throws {ConfigError} if an option is invalid, the peer cannot listen on the address, or it
 * cannot use the state file or the trace
 */
export async function createPeer(options?: PeerOptions): Promise<Peer> {
  const resolved = resolveOptions(options);
  const { listen, tls, stateFile, trace, traceLimits } = resolved;
  const watcher = trace === null ? null : new Tracer(await openSink(trace, traceLimits));
  const transport = new WebSocketTransport({
    ...(listen !== null && { listen }),
    ...(tls !== null && { tls }),
  });
  const isAlone = options?.voters === undefined;
  return await MeshPeer.open(resolved, new NodeRuntime({ stateFile, transport, watcher, isAlone }));
}
