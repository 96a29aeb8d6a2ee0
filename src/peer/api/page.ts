/**
 * The options and the handler of the web page.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';

/**
 * Options for the dashboard that `peer.page()` serves.
 *
 * The dashboard uses HTTP Basic authentication and accepts any user name. Browsers send the
 * password with every request, including requests to other paths under the same parent path, so use
 * HTTPS or a tunnel for anything other than loopback access.
 *
 * Sign-in attempts are rate limited to one wrong password per second for each client address. While
 * an address is being limited, up to 32 of its attempts are queued, even those with the correct
 * password. Any further attempts receive status 429. If more than 256 addresses are being limited,
 * the additional addresses share one queue. Addresses are never banned.
 *
 * Behind a proxy, all visitors have the same address, so a flood of wrong passwords can prevent new
 * browsers from signing in. If that happens, use the CLI or serve a second dashboard on a private
 * port. A browser that has already signed in has a cookie that lets it skip the queue until the
 * process restarts.
 */
export interface PageOptions {
  /**
   * Password for the dashboard, at least 8 characters long. When it is set, the dashboard requires
   * this password and does not accept the mesh secret. Set it if the dashboard can be reached
   * through a proxy. You can generate one with `npx lockmesh keygen`.
   */
  readonly password?: string | undefined;
  /**
   * Whether a browser on this machine can open the dashboard without signing in. The request must
   * meet all of these conditions:
   *
   * - It comes from a loopback address.
   * - Its `Host` header is `localhost` or a loopback address.
   * - It does not appear to come through a proxy. A request counts as proxied if it uses HTTP/1.0
   *   or has a header such as `Forwarded`, `X-Forwarded-For`, `X-Real-IP` or `Via`.
   *
   * If you have not set a password or a secret, all other requests receive status 403.
   *
   * Some local proxies and sidecars cannot be detected, such as nginx 1.29.7 or later with a plain
   * `proxy_pass`. Everyone who can reach such a proxy could then open the dashboard. If you use
   * one, set `password` and omit this option.
   *
   * @default false if a password or secret is set, otherwise true
   */
  readonly trustLoopback?: boolean | undefined;
}

/**
 * The dashboard's request handler. Use it as a `node:http` request listener, or as a route handler
 * in Express or Fastify. It responds to every request that it receives, regardless of the path.
 */
export type PageHandler = (
  request: IncomingMessage | { readonly raw: IncomingMessage },
  response: ServerResponse | { readonly raw: ServerResponse; hijack(): unknown },
) => void;
