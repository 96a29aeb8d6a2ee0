/** Decides which requests may see the page. */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { PageOptions } from '../peer/api/page.ts';

export interface Access extends PageOptions {
  /** The secrets of the mesh. Without these or a password, only loopback is served. */
  readonly secrets?: readonly string[] | undefined;
}

export interface Refusal {
  readonly status: 401 | 403;
  readonly body: string;
}

const loopbackAddress = /^(::1|(::ffff:)?127(\.\d+){3})$/;
const loopbackHost = /^(localhost|\[::1\]|127(\.\d+){3})(:\d+)?$/i;
const proxyHeader = /^(via$|forwarded$|x-forwarded-|x-envoy-)|-(real|client|connecting)-ip$/;

/** Returns `null` if the request may see the page. A refusal says nothing about the mesh. */
export function refusalOf(request: IncomingMessage, access: Access): Refusal | null {
  const { password, secrets = [] } = access;
  if (password !== undefined) {
    if (hasPassword(request, [password])) return null;
    return { status: 401, body: 'Sign in with any user name and the password of this page.' };
  }
  if (isLocal(request) || hasPassword(request, secrets)) return null;
  if (secrets.length > 0) {
    return { status: 401, body: 'Sign in with any user name and the secret of the mesh.' };
  }
  const mend = 'Open it on 127.0.0.1 without a proxy, or use peer.page({ password }).';
  return { status: 403, body: `This page has no password, so it is local only. ${mend}` };
}

function isLocal({ headers, httpVersion, socket }: IncomingMessage): boolean {
  // By default, nginx 1.22 adds no header and replaces Host. Only its HTTP version shows the proxy.
  if (httpVersion === '1.0') return false;
  if (Object.keys(headers).some((name) => proxyHeader.test(name))) return false;
  // A foreign site can point its own name to 127.0.0.1 (DNS rebinding). Host then has that name.
  const host = String(headers[':authority'] ?? headers.host);
  return loopbackHost.test(host) && loopbackAddress.test(socket.remoteAddress ?? '');
}

function hasPassword({ headers }: IncomingMessage, passwords: readonly string[]): boolean {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(headers.authorization ?? '') ?? [];
  const [, given] = /:(.+)/s.exec(Buffer.from(encoded, 'base64').toString()) ?? [];
  if (given === undefined) return false;
  return passwords.some((password) => timingSafeEqual(digest(password), digest(given)));
}

/** Digests have one length, so the time of a comparison does not show a password's length. */
function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
