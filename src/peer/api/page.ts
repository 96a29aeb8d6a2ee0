/**
 * The options and the handler of the web page.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';

/**
 * Options of `peer.page()`.
 *
 * The browser signs in by HTTP Basic authentication, with any user name. It sends the password with
 * every request, also to neighbouring paths. So use HTTPS or a tunnel beyond loopback.
 *
 * Each address gets one wrong guess per second. Its next 32 attempts wait in line, right or wrong,
 * and further ones get status 429. Beyond 256 guessing addresses, the others share one line. No
 * address is banned.
 *
 * Behind a proxy, all visitors have one address, so a flood of guesses can keep a new browser out.
 * Then use the commands, or a second page on a private port. A browser that has signed in gets a
 * cookie, and passes the line until the process restarts.
 */
export interface PageOptions {
  /**
   * A password of at least 8 characters, for the page only. The page then asks for this password,
   * and does not accept the secret of the mesh. Set it if a proxy can reach the page.
   * `npx lockmesh keygen` makes a good one.
   */
  readonly password?: string | undefined;
  /**
   * Whether a browser on this machine sees the page without signing in. Its request must come from
   * loopback, with `localhost` or a loopback address as `Host`, and show no sign of a proxy. The
   * signs are HTTP/1.0, and headers such as `Forwarded`, `X-Forwarded-For`, `X-Real-IP` and `Via`.
   * Without a password or a secret, other requests get status 403.
   *
   * A local proxy or sidecar that leaves no sign opens the page to all its visitors. A plain
   * `proxy_pass` of nginx 1.29.7 or later does that. There, set `password` and leave this option
   * out.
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
