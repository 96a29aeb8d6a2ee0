/**
 * Answers the probes `/livez`, `/readyz` and `/joined`, in node:http, Express and Fastify.
 *
 * @module lockmesh/health
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Peer } from '../../peer/api/peer.ts';
import { describeValue } from '../../peer/api/words.ts';
import { flagOf, optionsOf } from '../../peer/options/checks.ts';

/**
 * A request listener of node:http, a middleware of Express, and an `onRequest` hook of Fastify.
 * For other paths, it calls `next`. Without `next`, it answers them with 404.
 */
export type HealthHandler = (
  request: Pick<IncomingMessage, 'method' | 'url'>,
  response: ServerResponse | { readonly raw: ServerResponse; hijack(): unknown },
  next?: () => void,
) => void;

/** Options of {@link healthHandler}. */
export interface HealthOptions {
  /**
   * Whether to answer `/joined` too. Otherwise, that path is left to your application.
   *
   * @default false
   */
  readonly joined?: boolean | undefined;
}

/**
 * Makes a handler that answers `/livez` and `/readyz` with 200 or 503, by `peer.health()`. An
 * answer names no lock, peer or address, so the probes need no authentication.
 *
 * `/livez` fails only if a fault has closed the peer. It never depends on the quorum, because an
 * orchestrator would then restart all peers during an outage, and make the outage longer.
 *
 * `/readyz` answers 200 `ready`, or 503 with the reason:
 *
 * - `this peer has no mesh yet`: a peer with `discover` still looks for a mesh, or forms one.
 * - `the mesh still chooses its voters`: a new peer takes locks, but a crash could end its mesh.
 * - `the Kubernetes API shows this peer no instance`: the log has the cause.
 * - `1 of 3 voters vote, 2 must`: the quorum is missing.
 * - `this voter copies the records of jobs`: it has just started.
 * - `this voter does not vote`: a fixed voter recovers from a restart, cannot write its state file,
 *   or has other mesh options.
 * - `closing`, `closed`: your code has called `close()`.
 * - `a fault closed the peer`: only a restart helps.
 *
 * With `joined: true`, `/joined` answers with `peer.status().state`: 200 for `ready` and `unready`,
 * otherwise 503. Use it as the readiness probe: an update waits for each new instance, and a lost
 * quorum does not take your service down. Fixed voters need `/readyz` instead.
 *
 * @throws `TypeError` if `peer` is not a peer, or for an invalid option
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * import { healthHandler } from 'lockmesh/health';
 *
 * const server = createServer(healthHandler(peer)).listen(8080, '127.0.0.1');
 * peer.once('close', () => server.close());
 * const response = await fetch('http://127.0.0.1:8080/livez');
 * console.log(response.status); // => 200
 * ```
 */
export function healthHandler(peer: Peer, options?: HealthOptions): HealthHandler {
  if (typeof peer?.health !== 'function') {
    const wanted = 'the result of await createPeer()';
    throw new TypeError(`Cannot answer probes: pass ${wanted}, received ${describeValue(peer)}`);
  }
  const act = 'answer probes';
  // `peers.map(healthHandler)` passes an index.
  const known = optionsOf(typeof options === 'number' ? undefined : options, act, ['joined']);
  const joined = flagOf(known.joined ?? false, 'joined', act);
  const paths = joined ? ['/livez', '/readyz', '/joined'] : ['/livez', '/readyz'];
  return ({ method = '', url = '' }, response, next) => {
    const [path = ''] = url.split('?', 1);
    const [status, text] = paths.includes(path) ? answer(peer, method, path) : [404, 'not found'];
    if (status === 404 && next !== undefined) return next();
    if ('hijack' in response) response.hijack();
    const raw = 'hijack' in response ? response.raw : response;
    raw.writeHead(status, {
      'Cache-Control': 'no-store',
      'Content-Type': 'text/plain; charset=utf-8',
      ...(status === 405 && { Allow: 'GET, HEAD' }),
    });
    raw.end(`${text}\n`);
  };
}

function answer(peer: Peer, method: string, path: string): [status: number, text: string] {
  if (method !== 'GET' && method !== 'HEAD') return [405, 'use GET'];
  if (path === '/joined') {
    const { state } = peer.status();
    return [state === 'ready' || state === 'unready' ? 200 : 503, state];
  }
  const { live, message, ready } = peer.health();
  if (path === '/readyz') return [ready ? 200 : 503, message];
  return live ? [200, 'live'] : [503, message];
}
