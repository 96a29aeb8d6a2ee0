/**
 * The options and the handler of the web page.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';

/** Options of `peer.page()`. */
export interface PageOptions {
  /**
   * A password of at least 8 characters, for the page only. The page then asks for this password,
   * and does not accept the secret of the mesh. Set it if a proxy can reach the page.
   */
  readonly password?: string | undefined;
  /**
   * Whether a browser on this machine sees the page without signing in. A proxy on this machine
   * can look like such a browser, and then opens the page to all its visitors.
   *
   * @default false with a password or a secret, and true with neither
   */
  readonly trustLoopback?: boolean | undefined;
}

/**
 * A request listener of node:http, and a route handler of Express and Fastify. It answers every
 * request that it gets, whatever the path is.
 */
export type PageHandler = (
  request: IncomingMessage | { readonly raw: IncomingMessage },
  response: ServerResponse | { readonly raw: ServerResponse; hijack(): unknown },
) => void;
