/**
 * Health check endpoints (`/livez`, `/readyz` and `/joined`) for node:http, Express and Fastify.
 *
 * @module lockmesh/health
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Peer } from '../../peer/api/peer.ts';
import { describeValue } from '../../peer/api/words.ts';
import { flagOf, optionsOf } from '../../peer/options/checks.ts';

/**
 * A handler that works as a node:http request listener, Express middleware or a Fastify `onRequest`
 * hook. Requests for paths other than the probes are passed to `next()`. If no `next` function is
 * provided, they receive a 404 response.
 */
export type HealthHandler = (
  request: Pick<IncomingMessage, 'method' | 'url'>,
  response: ServerResponse | { readonly raw: ServerResponse; hijack(): unknown },
  next?: () => void,
) => void;

/** Options for {@link healthHandler}. */
export interface HealthOptions {
  /**
   * Whether to serve `/joined`. Set it to `false` if your application handles that path itself.
   *
   * @default true
   */
  readonly joined?: boolean | undefined;
}

/**
 * Creates a handler for the `/livez`, `/readyz` and `/joined` probes, which respond with 200 or
 * 503. The first two report `peer.health()`. Responses never include lock names, peer IDs or
 * addresses, so the probes do not need authentication.
 *
 * The liveness probe, `/livez`, fails only if a fatal error has closed the peer. It keeps passing
 * when the mesh loses its quorum, because a failing probe would make your orchestrator restart
 * every peer and prolong the outage.
 *
 * `/readyz` responds with 200 and the body `ready`, or with 503 and a reason:
 *
 * - `this peer has not joined a mesh yet`: the peer uses `discover`, and is still looking for a
 *   mesh or bootstrapping one.
 * - `the mesh is still choosing its voters`: this peer can already acquire locks, but the mesh
 *   might not survive a crash yet.
 * - `the Kubernetes API has listed no instances for this peer`: see the log for the cause.
 * - `1 of 3 voters voting, 2 required`: there is no quorum.
 * - `this voter is copying the job history`: the voter has just started.
 * - `this voter is not voting`: a fixed voter is recovering from a restart, cannot write its state
 *   file, or has mesh-wide options that differ from those of other voters.
 * - `closing`, `closed`: your code has called `close()`.
 * - `the peer closed because of a fatal error`: the peer must be restarted.
 *
 * `/joined` responds with the value of `peer.status().state`. The status code is 200 for `ready`
 * and `unready`, and 503 otherwise.
 *
 * If you use `discover`, point the readiness probe at `/joined`. A rolling update then waits for
 * each new instance to join, but your service stays up if the mesh loses its quorum. If you use
 * fixed voters, point the readiness probe at `/readyz`.
 *
 * @throws `TypeError` if `peer` is not a peer, or if an option is invalid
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
    throw new TypeError(
      `Cannot create health handler: the peer must be ${wanted}, received ${describeValue(peer)}`,
    );
  }
  const operation = 'create health handler';
  const known = optionsOf(options, operation, ['joined']);
  const joined = flagOf(known.joined ?? true, 'joined', operation);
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
