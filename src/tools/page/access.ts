/** Decides which HTTP requests may access the dashboard. */

import { createHash, randomUUID, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PageHandler, PageOptions } from '../../peer/api/page.ts';
import { Guesses } from './guesses.ts';

export interface Access extends PageOptions {
  /** The mesh secrets. Without a secret or a password, at most local requests are served. */
  readonly secrets?: readonly string[] | undefined;
  /** The function that `peer.page()` returned, which identifies the dashboard's own server. */
  readonly handler?: PageHandler;
}

export interface Refusal {
  readonly status: 401 | 403 | 429;
  readonly body: string;
}

const loopbackAddress = /^(::1|(::ffff:)?127(\.\d+){3})$/;
const loopbackHost = /^(localhost|\[::1\]|127(\.\d+){3})(:\d+)?$/i;
const proxyHeader = /^(via$|forwarded$|x-forwarded-|x-envoy-)|-(real|client|connecting)-ip$/;

const localOnly =
  'This dashboard has no password, so it only accepts local requests. Either open it on ' +
  '127.0.0.1 without a proxy, or set a password with peer.page({ password }).';
const mounted =
  'This dashboard has no password and is mounted in an application, where a visitor who comes ' +
  'through a proxy can look like a local user. Either set a password with ' +
  'peer.page({ password }), or give the dashboard its own server with ' +
  "createServer(peer.page()).listen(7480, '127.0.0.1').";
const tooManyAttempts =
  'Too many failed sign-in attempts from your address. Try again in a minute.';

export class Guard {
  readonly #passwords: readonly string[];
  readonly #trustLoopback: boolean | undefined;
  readonly #handler: PageHandler | undefined;
  readonly #signIn: Refusal;
  readonly #guesses = new Guesses();
  /**
   * Cookie that lets a signed-in browser skip the delay caused by wrong passwords from clients
   * behind the same proxy. It does not replace the password.
   */
  readonly #cookie = `lockmesh-page=${randomUUID()}`;

  constructor({ handler, password, secrets = [], trustLoopback }: Access) {
    const passwords = password === undefined ? secrets : [password];
    // A password read from a file may end with a line break, which a browser cannot send.
    this.#passwords = passwords.flatMap((each) => [each, each.replace(/\r?\n$/, '')]);
    this.#trustLoopback = trustLoopback;
    this.#handler = handler;
    const what = password === undefined ? 'mesh secret' : 'dashboard password';
    this.#signIn = { status: 401, body: `Sign in with any username and the ${what}.` };
  }

  /** Resolves to `null` if the request is allowed. A refusal reveals nothing about the mesh. */
  async refusalOf(request: IncomingMessage, response: ServerResponse): Promise<Refusal | null> {
    const hasNoPassword = this.#passwords.length === 0;
    // An application is often published through a local proxy, which `isLocal` may not detect.
    const isTrusting = this.#trustLoopback ?? (hasNoPassword && isServedBy(this.#handler, request));
    if (isTrusting && isLocal(request)) return null;
    if (hasNoPassword) return { status: 403, body: isTrusting ? localOnly : mounted };
    const given = passwordOf(request);
    if (given === undefined) return this.#signIn;
    const isRight = this.#passwords.some((password) => isSame(password, given));
    const [cookie = ''] = /lockmesh-page=[\w-]+/.exec(request.headers.cookie ?? '') ?? [];
    if (isRight && isSame(this.#cookie, cookie)) return null;
    const hadTurn = await this.#guesses.turn(request.socket.remoteAddress ?? '', isRight);
    if (!hadTurn) return { status: 429, body: tooManyAttempts };
    if (!isRight) return this.#signIn;
    if (!response.headersSent) {
      const secure = isHttps(request) ? '; Secure' : '';
      response.appendHeader('Set-Cookie', `${this.#cookie}; HttpOnly; SameSite=Strict${secure}`);
    }
    return null;
  }
}

/**
 * Returns whether the server that accepted the connection was created for `handler`. No header can
 * affect this. Later listeners are allowed, because shutdown libraries add one to count requests.
 */
function isServedBy(handler: PageHandler | undefined, { socket }: IncomingMessage): boolean {
  return handler !== undefined && socket.server?.listeners('request')[0] === handler;
}

function isLocal({ headers, httpVersion, socket }: IncomingMessage): boolean {
  // By default, nginx adds no proxy header and replaces Host. Before version 1.29.7, it can be
  // recognized by its use of HTTP/1.0.
  if (httpVersion === '1.0') return false;
  if (Object.keys(headers).some((name) => proxyHeader.test(name))) return false;
  // A malicious site can point its hostname at 127.0.0.1 (DNS rebinding), so check Host too.
  const host = String(headers[':authority'] ?? headers.host);
  return loopbackHost.test(host) && loopbackAddress.test(socket.remoteAddress ?? '');
}

/** The header needs no trusted proxy, because a false value affects only the sender's cookie. */
function isHttps({ headers, socket }: IncomingMessage): boolean {
  return 'encrypted' in socket || /^https\b/i.test(`${headers['x-forwarded-proto']}`);
}

function passwordOf({ headers }: IncomingMessage): string | undefined {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(headers.authorization ?? '') ?? [];
  return /:(.+)/s.exec(Buffer.from(encoded, 'base64').toString())?.[1];
}

/** Compares fixed-length digests, so that the timing does not reveal a password's length. */
function isSame(one: string, other: string): boolean {
  return timingSafeEqual(digest(one), digest(other));
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
