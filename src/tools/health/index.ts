/**
 * Answers the probes `/livez` and `/readyz`, in node:http, Express and Fastify.
 *
 * @module lockmesh/health
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Peer } from '../../peer/api/peer.ts';
import { describeValue } from '../../peer/api/words.ts';

/**
 * A request listener of node:http, a middleware of Express, and an `onRequest` hook of Fastify.
 * For other paths, it calls `next`. Without `next`, it answers them with 404.
 */
export type HealthHandler = (
  request: Pick<IncomingMessage, 'method' | 'url'>,
  response: ServerResponse | { readonly raw: ServerResponse; hijack(): unknown },
  next?: () => void,
) => void;

/**
 * Makes a handler that answers `/livez` and `/readyz` with 200 or 503, by `peer.health()`. An
 * answer names no lock, peer or address, so the probes need no authentication.
 *
 * @throws `TypeError` if `peer` is not a peer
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
export function healthHandler(peer: Peer): HealthHandler {
  if (typeof peer?.health !== 'function') {
    const wanted = 'the result of await createPeer()';
    throw new TypeError(`Cannot answer probes: pass ${wanted}, received ${describeValue(peer)}`);
  }
  return ({ method = '', url = '' }, response, next) => {
    const [status, text] = answer(peer, method, url);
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

function answer(peer: Peer, method: string, url: string): [status: number, text: string] {
  const [path] = url.split('?', 1);
  if (path !== '/livez' && path !== '/readyz') return [404, 'not found'];
  if (method !== 'GET' && method !== 'HEAD') return [405, 'use GET'];
  const { live, message, ready } = peer.health();
  if (path === '/readyz') return [ready ? 200 : 503, message];
  return live ? [200, 'live'] : [503, message];
}
