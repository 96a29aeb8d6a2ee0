/**
 * Implements `fetch` on Node's HTTP client. Node's own version shares one connection pool and one
 * real timer among all callers.
 */

import http, { type IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import zlib from 'node:zlib';
import { listen } from '../../peer/runtime/listen.ts';
import { currentRun } from './run-context.ts';

/** One request in a chain of redirects. */
interface Hop {
  readonly url: URL;
  readonly method: string;
  readonly headers: Headers;
  readonly body: Buffer | undefined;
}

const redirectStatuses = [301, 302, 303, 307, 308];
const bodilessStatuses = [204, 205, 304];
const redirectsMax = 20;
const headersMsMax = 300_000;

const defaultPorts: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

const decoders = new Map<unknown, (bytes: Buffer) => Buffer>([
  ['br', zlib.brotliDecompressSync],
  ['deflate', zlib.inflateSync],
  ['gzip', zlib.gunzipSync],
]);

/** Node's `fetch` also keeps an idle connection for 4 s, just below a server's default of 5 s. */
const agent = new http.Agent({ keepAlive: true, timeout: 4_000 });

export async function virtualFetch(input: string | Request, init?: RequestInit): Promise<Response> {
  const request = new Request(input, init);
  // The signal of a new `Request` stops following the original once the request is collected.
  const signal: AbortSignal | undefined = init?.signal ?? Object(input).signal;
  const { headers, method, redirect } = request;
  const body = request.body ? Buffer.from(await readBody(request, init)) : undefined;
  let hop: Hop = { url: new URL(request.url), method, headers, body };
  try {
    for (let redirects = 0; redirects <= redirectsMax; redirects++) {
      signal?.throwIfAborted();
      const message = await send(hop, signal);
      const next = redirect === 'manual' ? null : redirectOf(hop, message);
      if (next === null) {
        return Object.defineProperties(responseOf(hop, message, signal), {
          redirected: { value: redirects > 0 },
          url: { value: hop.url.href.replace(/#.*/, '') },
        });
      }
      message.resume();
      if (redirect === 'error') throw new Error('unexpected redirect');
      hop = next;
    }
    throw new Error('redirect count exceeded');
  } catch (cause) {
    throw signal?.aborted ? signal.reason : new TypeError('fetch failed', { cause });
  }
}

function readBody(request: Request, init: RequestInit | undefined): Promise<ArrayBuffer> {
  const reading = request.arrayBuffer();
  // Since Node 24, reading a blob takes real time. A caller's own stream may need virtual time.
  const hasBlob = ['Blob', 'File', 'FormData'].includes(Object(init?.body)[Symbol.toStringTag]);
  return (hasBlob && currentRun()?.simulation?.real('fetch()', () => reading)) || reading;
}

function send({ body, headers, method, url }: Hop, signal?: AbortSignal): Promise<IncomingMessage> {
  const defaultPort = defaultPorts[url.protocol];
  if (defaultPort === undefined) throw new Error('unknown scheme');
  const length = body && { 'content-length': body.length };
  const options = {
    agent,
    defaultPort,
    headers: { accept: '*/*', 'user-agent': 'node', ...Object.fromEntries(headers), ...length },
    host: url.hostname.replace(/^\[|\]$/g, ''),
    method,
    path: url.pathname + url.search,
    port: url.port || defaultPort,
  };
  return new Promise((resolve, reject) => {
    const request = http.request(options, resolve).on('error', reject).end(body);
    // The `signal` option would emit an error on a socket that no longer has a listener.
    const stopListening = listen(signal, () => request.destroy());
    const timer = setTimeout(() => request.destroy(timeoutError()), headersMsMax).unref();
    request.once('response', () => clearTimeout(timer));
    request.once('close', () => {
      clearTimeout(timer);
      stopListening?.();
    });
  });
}

function timeoutError(): Error {
  return Object.assign(new Error('Headers Timeout Error'), { code: 'UND_ERR_HEADERS_TIMEOUT' });
}

function redirectOf(
  hop: Hop,
  { headers: { location }, statusCode = 0 }: IncomingMessage,
): Hop | null {
  if (location === undefined || !redirectStatuses.includes(statusCode)) return null;
  const url = new URL(location, hop.url);
  const headers = new Headers(hop.headers);
  if (url.origin !== hop.url.origin)
    for (const name of ['authorization', 'cookie', 'host']) headers.delete(name);
  const becomesGet =
    statusCode === 303 ? hop.method !== 'HEAD' : statusCode < 303 && hop.method === 'POST';
  if (!becomesGet) return { ...hop, url, headers };
  for (const name of ['content-encoding', 'content-length', 'content-type']) headers.delete(name);
  return { url, method: 'GET', headers, body: undefined };
}

function responseOf({ method }: Hop, message: IncomingMessage, signal?: AbortSignal): Response {
  const { headersDistinct, statusCode: status = 200, statusMessage: statusText = '' } = message;
  const headers = new Headers();
  for (const [name, values = []] of Object.entries(headersDistinct))
    for (const value of values) headers.append(name, value);
  const hasBody = method !== 'HEAD' && !bodilessStatuses.includes(status);
  if (!hasBody) message.resume();
  return new Response(hasBody ? bodyOf(message, signal) : null, { headers, status, statusText });
}

/** Reads eagerly, so that the connection is freed even if the caller ignores the body. */
function bodyOf(message: IncomingMessage, signal?: AbortSignal): ReadableStream<Uint8Array> {
  const decode = decoders.get(message.headers['content-encoding']);
  const pump = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
    try {
      // A zlib stream would use the thread pool.
      if (decode) {
        const bytes = await buffer(message);
        if (bytes.length > 0) controller.enqueue(new Uint8Array(decode(bytes)));
      } else for await (const chunk of message) controller.enqueue(new Uint8Array(chunk));
      controller.close();
    } catch (cause) {
      controller.error(signal?.aborted ? signal.reason : new TypeError('terminated', { cause }));
    }
  };
  return new ReadableStream({
    start: (controller) => void pump(controller),
    cancel: () => void message.destroy(),
  });
}
