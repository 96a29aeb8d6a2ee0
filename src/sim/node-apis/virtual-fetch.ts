/**
 * Gives Node's own `fetch`, and the undici package, a dispatcher that uses simulated TCP. Their
 * default dispatcher shares one connection pool and one real timer among all callers.
 */

import { Agent, ClientRequest, type IncomingMessage } from 'node:http';
import { type ParsedUrlQueryInput, stringify } from 'node:querystring';
import { types } from 'node:util';
import zlib from 'node:zlib';
import { currentRun } from '../world/run-context.ts';
import { guardWith, type Patch, patchOwn } from './patch.ts';
import type { StandIn } from './stand-in.ts';

interface DispatchOptions {
  readonly origin: string | URL;
  readonly path: string;
  readonly method: string;
  readonly query?: ParsedUrlQueryInput;
  readonly headers?: object | null;
  readonly body?: unknown;
  readonly headersTimeout?: number | null;
  readonly bodyTimeout?: number | null;
}

/** undici 7 renamed these callbacks, and a handler can have either set. */
type Handler = Readonly<Record<string, ((...args: unknown[]) => unknown) | undefined>>;

/** A zlib stream would use the thread pool, so compression is hidden from `fetch`. */
interface Compression {
  /** Whether `accept-encoding` comes from the caller. Node's default value is not sent. */
  readonly isRequested: boolean;
  /** The `content-encoding` of the last response. */
  encoding?: string | undefined;
}

const headersMsMax = 300_000;

const decoders = new Map<unknown, (bytes: Buffer) => Buffer>([
  ['br', zlib.brotliDecompressSync],
  ['deflate', zlib.inflateSync],
  ['gzip', zlib.gunzipSync],
  ['x-gzip', zlib.gunzipSync],
  ['zstd', Reflect.get(zlib, 'zstdDecompressSync')],
]);

/** Node's `fetch` also keeps an idle connection for 4 s, just below a server's default of 5 s. */
const agent = new Agent({ keepAlive: true, timeout: 4_000 });

/** msw wraps the exports of `node:http`, and would otherwise intercept each request twice. */
const NodeRequest = ClientRequest.prototype.constructor as typeof ClientRequest;

export const virtualFetch: StandIn = async ({ clock, real }, input: string, init?: RequestInit) => {
  const headers = new Headers(init?.headers ?? Object(input).headers);
  const compression: Compression = { isRequested: headers.has('accept-encoding') };
  const dispatcher = {
    dispatch: (options: DispatchOptions, handler: Handler) =>
      new Exchange(options, handler, compression).start(),
  };
  const body = hasBlob(init?.body) ? blobOf(await readBody(init?.body, headers)) : undefined;
  // Any `init` resets these two fields of a `Request`.
  const { referrer, referrerPolicy } = init ?? inheritedFrom(Object(input));
  // A spread would drop the getters of an `init` that is a `Request` or an `AbortController`.
  const options = new Proxy(
    { body, dispatcher, headers, referrer, referrerPolicy },
    { get: (own, name) => Reflect.get(own, name) ?? Object(init)[name] },
  );
  try {
    const response = (await real(input, options)) as Response;
    if (compression.encoding === undefined) return response;
    const value = new Headers(response.headers);
    value.set('content-encoding', compression.encoding);
    return Object.defineProperty(response, 'headers', { value });
  } catch (error) {
    // Reject in a task of the process, so that an abort does not wake a paused or crashed one.
    if ((init?.signal ?? Object(input).signal)?.aborted)
      await new Promise<void>((resolve) => clock.sleep(0, resolve));
    throw error;
  }
};

/** Covers `undici.request`, and a `fetch` that was saved or wrapped before the run, as by msw. */
export function patchDispatchers(): readonly Patch[] {
  // Node creates its dispatcher when it loads this class.
  Reflect.get(globalThis, 'Headers');
  const dispatchers = [1, 2].map((version) =>
    Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`)),
  );
  return [...new Set(dispatchers)].filter(isPlainAgent).map((dispatcher) => {
    const guard = guardWith(dispatcher.dispatch, {
      apply: (target, self, args) => {
        const [options, handler] = args;
        // In a run, escapes.ts reports what reaches the real dispatcher.
        if (!currentRun()?.clock || options.upgrade || options.method === 'CONNECT')
          return Reflect.apply(target, self, args);
        const isFetch = options.headers?.['sec-fetch-mode'] !== undefined;
        return new Exchange(options, handler, isFetch ? { isRequested: false } : null).start();
      },
    });
    return patchOwn(dispatcher, 'dispatch', guard);
  });
}

/** A guard would silently turn off a `MockAgent`, a `RetryAgent` or an interceptor. */
function isPlainAgent(dispatcher: object | undefined): boolean {
  const name = dispatcher?.constructor?.name ?? '';
  return /^_?(EnvHttpProxy)?Agent$/.test(name) && !types.isProxy(dispatcher);
}

/** One request with its response. It is also the controller that undici's handlers receive. */
class Exchange {
  rawHeaders: Buffer[] = [];
  /** Without this flag, `fetch` takes its own abort for a failure, and follows no redirect. */
  aborted = false;
  readonly #options: DispatchOptions;
  readonly #handler: Handler;
  /** `null` unless the caller is `fetch`. */
  readonly #compression: Compression | null;
  #request: ClientRequest | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;

  constructor(options: DispatchOptions, handler: Handler, compression: Compression | null) {
    this.#options = options;
    this.#handler = handler;
    this.#compression = compression;
  }

  start(): boolean {
    this.#send().catch((error) => this.#fail(error));
    return true;
  }

  abort(reason: unknown): void {
    // `fetch` cancels an unread body during garbage collection, which differs between runs.
    if (!currentRun() && this.#compression !== null) return;
    this.aborted = true;
    this.#fail(reason);
  }

  /** The body is read eagerly, so that the connection is freed even if the caller ignores it. */
  pause(): void {}

  resume(): void {}

  async #send(): Promise<void> {
    const { body, headersTimeout, method, origin, path, query } = this.#options;
    const handler = this.#handler;
    if (handler.onRequestStart) handler.onRequestStart(this, {});
    else handler.onConnect?.((reason: unknown) => this.abort(reason));
    const headers = headersOf(this.#options.headers ?? {});
    if (this.#compression?.isRequested === false) headers.delete('accept-encoding');
    const bytes = body ? await readBody(body, headers) : undefined;
    if (this.#isOver) return;
    if (bytes) headers.set('content-length', String(bytes.length));
    const { hostname, port, protocol } = new URL(origin);
    const defaultPort = protocol === 'https:' ? 443 : 80;
    const search = stringify(query);
    this.#request = new NodeRequest({
      agent,
      defaultPort,
      headers: Object.fromEntries(headers),
      host: hostname.replace(/^\[|\]$/g, ''),
      method,
      path: search ? `${path}?${search}` : path,
      port: port || defaultPort,
    });
    const onError = (error: unknown): void => this.#fail(undiciErrorOf(error));
    this.#request.on('response', (message) => this.#receive(message).catch(onError));
    this.#request.on('error', onError).end(bytes);
    this.#setTimeout('Headers', headersTimeout ?? headersMsMax);
  }

  async #receive(message: IncomingMessage): Promise<void> {
    const { headers, rawHeaders, statusCode, statusMessage } = message;
    const handler = this.#handler;
    this.#setTimeout('Body', this.#options.bodyTimeout ?? 0);
    const encoding = headers['content-encoding'];
    const decode = this.#compression && decoders.get(encoding?.toLowerCase());
    if (this.#compression) {
      this.#compression.encoding = encoding;
      delete headers['content-encoding'];
    }
    this.rawHeaders = rawHeaders
      .filter((_, index) => String(rawHeaders[index - (index % 2)]).toLowerCase() in headers)
      .map((text) => Buffer.from(text, 'latin1'));
    if (handler.onRequestStart) handler.onResponseStart?.(this, statusCode, headers, statusMessage);
    else handler.onHeaders?.(statusCode, this.rawHeaders, this.resume, statusMessage);
    for await (const bytes of decode ? [Buffer.concat(await message.toArray())] : message) {
      if (this.#isOver || bytes.length === 0) break;
      this.#timer?.refresh();
      const chunk = decode ? decode(bytes) : bytes;
      if (handler.onRequestStart) handler.onResponseData?.(this, chunk);
      else handler.onData?.(chunk);
    }
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
    if (handler.onRequestStart) handler.onResponseEnd?.(this, message.trailers);
    else handler.onComplete?.(message.rawTrailers.map((text) => Buffer.from(text, 'latin1')));
  }

  #setTimeout(part: 'Headers' | 'Body', ms: number): void {
    const onTimeout = (): void => {
      const fields = { name: `${part}TimeoutError`, code: `UND_ERR_${part.toUpperCase()}_TIMEOUT` };
      this.#fail(Object.assign(new Error(`${part} Timeout Error`), fields));
    };
    clearTimeout(this.#timer);
    this.#timer = ms > 0 ? setTimeout(onTimeout, ms).unref() : undefined;
  }

  #fail(error: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
    this.#request?.destroy();
    if (this.#handler.onRequestStart) this.#handler.onResponseError?.(this, error);
    else this.#handler.onError?.(error);
  }
}

/** undici accepts an object, an iterable of pairs, or a flat array of names and values. */
function headersOf(given: object): Headers {
  const entries = Symbol.iterator in given ? [...(given as unknown[])] : Object.entries(given);
  const list = typeof entries[0] === 'string' ? entries : entries.flat();
  const headers = new Headers();
  for (let index = 0; index < list.length; index += 2) {
    for (const value of [list[index + 1] ?? []].flat())
      headers.append(String(list[index]), String(value));
  }
  return headers;
}

function hasBlob(body: unknown): boolean {
  return ['Blob', 'File', 'FormData'].includes(Object(body)[Symbol.toStringTag]);
}

/** Returns what `fetch(request)` keeps of the referrer. */
function inheritedFrom({ referrer, referrerPolicy, url }: Request): RequestInit {
  return url ? new Request(new Request(url, { referrer, referrerPolicy })) : {};
}

/** Creates a blob that takes no real time to read. */
function blobOf(bytes: Buffer): Blob {
  return Object.assign(new Blob([bytes as Buffer<ArrayBuffer>]), {
    stream: () => new Response(bytes).body,
  });
}

/** Reads a whole request body. Adds the type of a blob or a form to `headers`. */
async function readBody(body: unknown, headers: Headers): Promise<Buffer> {
  if (typeof body === 'string') return Buffer.from(body);
  if (types.isAnyArrayBuffer(body)) return Buffer.from(body);
  if (ArrayBuffer.isView(body)) return Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (!hasBlob(body)) {
    const chunks = [];
    for await (const chunk of body as AsyncIterable<Uint8Array>) chunks.push(Buffer.from(chunk));
    return Buffer.concat(chunks);
  }
  const encoded = new Response(body as Blob);
  const type = encoded.headers.get('content-type');
  if (type && !headers.has('content-type')) headers.set('content-type', type);
  // Reading a blob takes real time.
  const reading = encoded.arrayBuffer();
  return Buffer.from(await (currentRun()?.simulation?.real('fetch()', () => reading) ?? reading));
}

/** `node:http` also reports an early, orderly close as `ECONNRESET`, but without a `syscall`. */
function undiciErrorOf(error: unknown): unknown {
  const { code, syscall } = Object(error);
  if (code !== 'ECONNRESET' || syscall !== undefined) return error;
  const fields = { name: 'SocketError', code: 'UND_ERR_SOCKET' };
  return Object.assign(new Error('other side closed'), fields);
}
