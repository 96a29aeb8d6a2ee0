/**
 * Validates observer options, and creates an observer that uses Node's real clocks and sockets.
 */

import { ConfigError } from '../../peer/api/errors.ts';
import type { DialOptions } from '../../peer/connections/dial.ts';
import {
  numberOf,
  optionGroupOf,
  type RawOptions,
  throwInvalidOption,
} from '../../peer/options/checks.ts';
import { secretsOf, tlsOf } from '../../peer/options/resolve-access.ts';
import { describeSource, sourceOf } from '../../peer/options/resolve-discovery.ts';
import { describeUrl, voterUrlOf } from '../../peer/options/voter-url.ts';
import { NodeRuntime } from '../../peer/runtime/node-runtime.ts';
import type { Transport } from '../../peer/runtime/transport.ts';
import { checkTls } from '../../peer/sockets/secure-options.ts';
import { WebSocketTransport } from '../../peer/sockets/websocket-transport.ts';
import { openSource } from '../../peer/sources/open-source.ts';
import { unreachableFix } from '../../peer/sources/service-account.ts';
import type { DiscoverObserverOptions, Observer, ObserverOptions } from './observer.ts';
import { defaultTimeoutMs } from './queries.ts';
import { type ObserverSetup, RemoteObserver } from './remote-observer.ts';

/**
 * Creates an observer and connects it to a mesh. Pass either the `url` option (a voter's URL) or
 * the `discover` option. An observer does not join the mesh, so it needs no ID or mesh-wide
 * options. Close the observer to allow the process to exit.
 *
 * @throws `ConfigError` if an option is invalid
 * @throws {@link ObserverError} if no peer at any of the addresses accepts the connection
 * @example
 * ```ts
 * import { createObserver } from 'lockmesh/observer';
 *
 * await using observer = await createObserver({ discover: '~/.billing-locks' });
 * const { peers } = await observer.report();
 * console.log(peers.length); // => 3
 * ```
 */
export async function createObserver(
  options: ObserverOptions | DiscoverObserverOptions,
): Promise<Observer> {
  return await RemoteObserver.open(setupOf(options));
}

/** @throws `ConfigError` for an invalid option */
export function setupOf(options: unknown): ObserverSetup {
  try {
    return resolve(
      optionGroupOf('options', options, ['discover', 'secret', 'timeout', 'tls', 'url']),
    );
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    // The validators are shared with `createPeer`, so their messages mention a peer.
    const message = error.message.replace('create peer', 'create observer');
    throw new ConfigError(message, { field: error.field });
  }
}

function resolve(raw: RawOptions): ObserverSetup {
  const tls = tlsOf(raw.tls);
  if (tls !== null) checkTls(tls);
  const timeoutMs = numberOf('timeout', raw.timeout ?? defaultTimeoutMs, {
    min: 1,
    max: 3_600_000,
  });
  const access = { limits: { handshakeTimeoutMs: timeoutMs }, ...(tls !== null && { tls }) };
  const dialOptionsFor = (transport: Transport): DialOptions => {
    const runtime = new NodeRuntime({ storage: null, transport, watcher: null, isAlone: false });
    return { runtime, secrets: secretsOf(raw.secret), timeoutMs };
  };
  if (raw.discover === undefined) {
    const given: readonly unknown[] = Array.isArray(raw.url) ? raw.url : [raw.url];
    if (given.length === 0) throwInvalidOption('url', 'at least one URL', 'an empty array');
    const urls = given.map((url) => urlOf(url, tls !== null));
    return { urls, ...dialOptionsFor(new WebSocketTransport(access)) };
  }
  if (raw.url !== undefined) {
    const message = 'Cannot create observer: url must be omitted when "discover" is set';
    throw new ConfigError(message, { field: 'url' });
  }
  const source = sourceOf(raw.discover);
  if (source.kind === 'folder' && tls !== null) {
    const message = 'Cannot create observer: tls must be omitted when "discover" is a directory';
    throw new ConfigError(message, { field: 'tls' });
  }
  const { discovery, transport } = openSource(source, access);
  const scheme = tls === null ? 'ws' : 'wss';
  const list = (signal: AbortSignal) => discovery.list(false, signal);
  const timeoutFix = source.kind === 'kubernetes' ? unreachableFix : undefined;
  const name = describeSource(source);
  return { source: { name, scheme, timeoutFix, list }, ...dialOptionsFor(transport) };
}

function urlOf(value: unknown, hasTls: boolean): string {
  const url = voterUrlOf('url', value);
  if (!/^wss?:\/\/[^\s\p{Cc}#]+$/u.test(url)) {
    return throwInvalidOption('url', 'a URL such as ws://10.0.0.1:7400', describeUrl(url));
  }
  if (!hasTls || url.startsWith('wss:')) return url;
  return throwInvalidOption('url', 'a wss:// URL when tls is set', describeUrl(url));
}
