/**
 * Implements the client side of the WebSocket opening handshake (RFC 6455, section 4.1).
 *
 * ws would call `http.request`, which msw, nock and global-agent replace. The dial would then reach
 * a mock or a proxy, and a proxy's refusal would be mistaken for proof that the peer has exited.
 */

import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import querystring from 'node:querystring';
import type { URL } from 'node:url';
import { randomHex } from '../runtime/node-runtime.ts';

/** Node's size limit for response headers. */
const headBytesMax = 16 * 1_024;

const keySuffix = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';

export interface UpgradeRequest {
  readonly url: URL;
  /** Maximum time without socket activity. */
  readonly timeoutMs: number;
  /** @param head the bytes received after the response headers */
  onUpgraded(head: Buffer): void;
  /** Called after the socket closes. Errors use the wording of Node and ws, for `readCause`. */
  onFailed(error: NodeJS.ErrnoException): void;
}

/**
 * Requests an upgrade, and calls either `onUpgraded` or `onFailed` exactly once.
 *
 * @param socket a socket that has not connected yet. Destroy it to cancel the request
 */
export function requestUpgrade(socket: Socket, request: UpgradeRequest): void {
  const { onFailed, onUpgraded, timeoutMs, url } = request;
  const key = Buffer.from(randomHex(16), 'hex').toString('base64');
  let received: Buffer = Buffer.alloc(0);
  let failure: Error | undefined;
  const fail = (error: Error): void => {
    failure ??= error;
    socket.destroy();
  };
  const onTimeout = (): void => fail(new Error('Opening handshake has timed out'));
  const onClose = (): void => {
    failure ??= Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
    onFailed(failure);
  };
  const onData = (chunk: Buffer): void => {
    if (socket.destroyed) return;
    received = Buffer.concat([received, chunk]);
    const text = received.toString('latin1', 0, headBytesMax);
    const end = text.indexOf('\r\n\r\n');
    const fault = end < 0 ? faultOfPartialResponse(text) : faultOfResponse(text.slice(0, end), key);
    if (fault !== null) return fail(new Error(fault));
    if (end < 0) return;
    socket.off('data', onData).off('error', fail).off('close', onClose).off('timeout', onTimeout);
    socket.setTimeout(0);
    onUpgraded(received.subarray(end + 4));
  };
  socket.on('data', onData).on('error', fail).on('close', onClose).on('timeout', onTimeout);
  socket.setTimeout(timeoutMs);
  // The URL may contain a password, which must not be sent before the certificate is verified.
  const connected = 'encrypted' in socket ? 'secureConnect' : 'connect';
  socket.once(connected, () => socket.setNoDelay().write(requestFor(url, key)));
}

function requestFor({ host, password, pathname, search, username }: URL, key: string): string {
  const login = Buffer.from(querystring.unescape(`${username}:${password}`));
  const lines = [
    `GET ${pathname}${search} HTTP/1.1`,
    `Host: ${host}`,
    'Connection: Upgrade',
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    `Sec-WebSocket-Key: ${key}`,
    ...(username || password ? [`Authorization: Basic ${login.toString('base64')}`] : []),
  ];
  return `${lines.join('\r\n')}\r\n\r\n`;
}

const notHttp = 'Parse Error: Expected HTTP/';

/** Checks an incomplete response, because a non-HTTP service may send one line and then wait. */
function faultOfPartialResponse(text: string): string | null {
  if (!'HTTP/'.startsWith(text.slice(0, 5))) return notHttp;
  return text.length < headBytesMax ? null : 'Parse Error: Header overflow';
}

function faultOfResponse(text: string, key: string): string | null {
  const [, status] = /^HTTP\/1\.[01] (\d{3})\b/.exec(text) ?? [];
  if (status === undefined) return notHttp;
  if (status !== '101') return `Unexpected server response: ${status}`;
  const header = (name: string) => new RegExp(`^${name}:(.*)`, 'im').exec(text)?.[1]?.trim();
  if (header('Upgrade')?.toLowerCase() !== 'websocket') return 'Invalid Upgrade header';
  const accept = createHash('sha1').update(`${key}${keySuffix}`).digest('base64');
  if (header('Sec-WebSocket-Accept') !== accept) return 'Invalid Sec-WebSocket-Accept header';
  const unrequested = ['Sec-WebSocket-Extensions', 'Sec-WebSocket-Protocol'].find(header);
  return unrequested === undefined ? null : `Invalid ${unrequested} header`;
}
