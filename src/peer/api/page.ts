/**
 * The options and the handler of the web page.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';

/** Options of `peer.page()`. */
export interface PageOptions {
  /**
   * A password of at least 8 characters, for the page only. Every request must have it, also on
   * loopback, and the secret of the mesh is not accepted. Set it if a proxy can reach the page.
   */
  readonly password?: string | undefined;
}

/**
 * A request listener of node:http, and a route handler of Express and Fastify. It answers every
 * request that it gets, whatever the path is.
 */
export type PageHandler = (
  request: IncomingMessage | { readonly raw: IncomingMessage },
  response: ServerResponse | { readonly raw: ServerResponse; hijack(): unknown },
) => void;
