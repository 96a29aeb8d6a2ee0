/** Decides which requests may see the page. */

import { createHash, randomUUID, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PageOptions } from '../../peer/api/page.ts';
import { Guesses } from './guesses.ts';

export interface Access extends PageOptions {
  /** The secrets of the mesh. Without these or a password, only loopback is served. */
  readonly secrets?: readonly string[] | undefined;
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
const crowded = 'Too many failed sign-in attempts from your address. Try again in a minute.';

export class Guard {
  readonly #passwords: readonly string[];
  readonly #trustsLoopback: boolean;
  readonly #signIn: Refusal;
  readonly #guesses = new Guesses();
  /** Lets a browser that has signed in pass the guessers of its proxy. It is no password. */
  readonly #cookie = `lockmesh-page=${randomUUID()}`;

  constructor({ password, secrets = [], trustLoopback }: Access) {
    const passwords = password === undefined ? secrets : [password];
    // A text from a file ends with a line break, which no browser can send.
    this.#passwords = passwords.flatMap((each) => [each, each.replace(/\r?\n$/, '')]);
    this.#trustsLoopback = trustLoopback ?? this.#passwords.length === 0;
    const what = password === undefined ? 'mesh secret' : 'dashboard password';
    this.#signIn = { status: 401, body: `Sign in with any username and the ${what}.` };
  }

  /** Resolves to `null` if the request may see the page. A refusal says nothing about the mesh. */
  async refusalOf(request: IncomingMessage, response: ServerResponse): Promise<Refusal | null> {
    if (this.#trustsLoopback && isLocal(request)) return null;
    if (this.#passwords.length === 0) return { status: 403, body: localOnly };
    const given = passwordOf(request);
    if (given === undefined) return this.#signIn;
    const isRight = this.#passwords.some((password) => isSame(password, given));
    const [cookie = ''] = /lockmesh-page=[\w-]+/.exec(request.headers.cookie ?? '') ?? [];
    if (isRight && isSame(this.#cookie, cookie)) return null;
    const hadTurn = await this.#guesses.turn(request.socket.remoteAddress ?? '', isRight);
    if (!hadTurn) return { status: 429, body: crowded };
    if (!isRight) return this.#signIn;
    if (!response.headersSent) {
      response.appendHeader('Set-Cookie', `${this.#cookie}; HttpOnly; SameSite=Strict`);
    }
    return null;
  }
}

function isLocal({ headers, httpVersion, socket }: IncomingMessage): boolean {
  // By default, nginx adds no header and replaces Host. Before 1.29.7, its HTTP version shows it.
  if (httpVersion === '1.0') return false;
  if (Object.keys(headers).some((name) => proxyHeader.test(name))) return false;
  // A foreign site can point its own name to 127.0.0.1 (DNS rebinding). Host then has that name.
  const host = String(headers[':authority'] ?? headers.host);
  return loopbackHost.test(host) && loopbackAddress.test(socket.remoteAddress ?? '');
}

function passwordOf({ headers }: IncomingMessage): string | undefined {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(headers.authorization ?? '') ?? [];
  return /:(.+)/s.exec(Buffer.from(encoded, 'base64').toString())?.[1];
}

/** Digests have one length, so the time of a comparison does not show a password's length. */
function isSame(one: string, other: string): boolean {
  return timingSafeEqual(digest(one), digest(other));
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
