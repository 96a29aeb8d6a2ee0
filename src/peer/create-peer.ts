/**
 * Makes a peer out of its options, on Node's own clocks, timers, disk and sockets.
 */

import type { PeerOptions } from './api/options.ts';
import type { Peer } from './api/peer.ts';
import { Log } from './events/log.ts';
import { MeshPeer } from './mesh-peer.ts';
import { resolveOptions } from './options/resolve-options.ts';
import { newIdentity } from './runtime/identity.ts';
import { NodeRuntime } from './runtime/node-runtime.ts';
import { WebSocketTransport } from './sockets/websocket-transport.ts';
import { openSink } from './trace/trace-sinks.ts';
import { Tracer } from './trace/tracer.ts';

/**
 * Starts a peer. Without options, it is a mesh of one: it grants locks at once, and no other
 * process has to run. If its port is in use, it waits up to 40 s for the old process to end.
 *
 * @returns the peer, once it listens. It links with the other peers by itself (see `ready()`)
 * @throws {ConfigError} if an option is invalid, the peer cannot listen on the address, or it
 * cannot use the state file or the trace
 */
export async function createPeer(options?: PeerOptions): Promise<Peer> {
  const resolved = resolveOptions(options, newIdentity);
  const { id, listen, logger, mesh, tls, stateFile, trace, traceLimits } = resolved;
  const transport = new WebSocketTransport({
    ...(listen !== null && { listen }),
    ...(tls !== null && { tls }),
  });
  // The port comes first. While the old process has it, that process votes and writes its files.
  // So the state file is read, and recovery begins (rule 7.3), only after that process has stopped.
  const log = new Log(logger, { peer: id, mesh: mesh.name });
  const port = await transport.takePort((message) => log.write('warn', message));
  try {
    const watcher = trace === null ? null : new Tracer(await openSink(trace, traceLimits));
    const isAlone = options?.voters === undefined;
    const runtime = new NodeRuntime({ stateFile, transport, watcher, isAlone });
    return await MeshPeer.open(resolved, runtime);
  } catch (error) {
    await port?.close();
    throw error;
  }
}
