/**
 * Makes a peer out of its options, on Node's own clocks, timers, disk and sockets.
 */

import type { PeerOptions } from './api/options.ts';
import type { Peer } from './api/peer.ts';
import { Log } from './events/log.ts';
import { warnOfOptions } from './events/option-warnings.ts';
import { MeshPeer } from './mesh-peer.ts';
import { isClusterWorker, withWorkerAdvice } from './options/cluster-worker.ts';
import { mustCheckClients } from './options/resolve-access.ts';
import type { Source } from './options/resolve-discovery.ts';
import { type ResolvedOptions, resolveOptions } from './options/resolve-options.ts';
import { peerParts } from './peer-parts.ts';
import { newIdentity } from './runtime/identity.ts';
import { NodeRuntime, type NodeRuntimeOptions } from './runtime/node-runtime.ts';
import type { Listener } from './runtime/transport.ts';
import {
  defaultWebSocketLimits,
  WebSocketTransport,
  type WebSocketTransportOptions,
} from './sockets/websocket-transport.ts';
import { checkName } from './sources/dns-name.ts';
import { type OpenSource, openSource } from './sources/open-source.ts';
import { openSink } from './trace/trace-sinks.ts';
import { Tracer } from './trace/tracer.ts';

/**
 * Starts a peer. Create one for each process. To share locks, give all instances the same
 * `discover`. Without options, the peer is a mesh of one, and excludes only its own callers.
 *
 * If its port is in use, a peer with `discover` starts at once, and does not vote until it has the
 * port. Any other peer waits up to 40 s for the old process to end.
 *
 * @returns the peer, once it listens. It links with the other peers by itself (see `ready()`)
 * @throws {ConfigError} if an option is invalid, the peer cannot listen on the address, or it
 * cannot use the state file, the trace, or the folder or service account that `discover` needs
 * @example
 * ```ts
 * import { createPeer } from 'lockmesh';
 *
 * // A folder, for one machine. For several: { discover: 'billing-peers:7400', secret }
 * const peer = await createPeer({ discover: '/run/billing/locks' });
 * await peer.locks.request('invoice:42', (lock) => work({ signal: lock.signal }));
 * await peer.close();
 * ```
 */
export async function createPeer(options?: PeerOptions): Promise<Peer> {
  const resolved = resolveOptions(options, newIdentity);
  const { stateFile, trace, traceLimits } = resolved;
  const { port, ...network } = await openNetwork(resolved);
  try {
    const watcher = trace === null ? null : new Tracer(await openSink(trace, traceLimits));
    const isAlone = options?.voters === undefined && resolved.discovery === null;
    const runtime = new NodeRuntime({ ...network, stateFile, watcher, isAlone });
    return await startPeer(options ?? {}, resolved, runtime);
  } catch (error) {
    await port?.close();
    throw error;
  }
}

export async function startPeer(
  given: PeerOptions,
  resolved: ResolvedOptions,
  runtime: NodeRuntime,
): Promise<Peer> {
  const peer = await MeshPeer.open(resolved, runtime);
  warnOfOptions(given, resolved, (warning) => peerParts.get(peer)?.warner.warn(warning));
  return peer;
}

interface Network extends Pick<NodeRuntimeOptions, 'discovery' | 'transport'> {
  /** Set if the peer has taken its port already. */
  readonly port?: Listener | undefined;
}

async function openNetwork(options: ResolvedOptions): Promise<Network> {
  const { discovery, id, listen, logger, mesh } = options;
  if (discovery !== null) return openDiscovery(discovery.source, options);
  const transport = new WebSocketTransport(transportOptionsOf(options));
  const log = new Log(logger, { peer: id, mesh: mesh.name });
  if (listen !== null && 'server' in listen && isClusterWorker()) {
    const fault = 'If other workers share the port of listen.server, dials reach a random worker.';
    log.write('warn', withWorkerAdvice(fault));
  }
  // The port comes first. While the old process has it, that process votes and writes its files.
  // So the state file is read, and recovery begins (rule 7.3), only after that process has stopped.
  return { transport, port: await transport.takePort((message) => log.write('warn', message)) };
}

export async function openDiscovery(source: Source, options: ResolvedOptions): Promise<OpenSource> {
  if (source.kind === 'name') await checkName(source);
  const { limits, ...access } = transportOptionsOf(options);
  // A peer whose port is in use starts without it (rule 13.2).
  const transport = { ...access, limits: { ...limits, portTimeoutMs: 0 } };
  return openSource(source, transport, options.discovery?.advertise);
}

function transportOptionsOf(options: ResolvedOptions): WebSocketTransportOptions {
  const { linkLimits, listen, tls } = options;
  const strangersMax = Math.max(linkLimits.strangersMax, defaultWebSocketLimits.strangersMax);
  return {
    ...(listen !== null && { listen }),
    ...(tls !== null && { tls }),
    checksClients: mustCheckClients(options),
    limits: { strangersMax },
  };
}
