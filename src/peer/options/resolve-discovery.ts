/** Validates the `discover` option, and the options that depend on it or conflict with it. */

import { isIP } from 'node:net';
import {
  kubernetes,
  network,
  type Platform,
  singleHost,
} from '../../protocol/discovery/platform.ts';
import type { DesiredOptions } from '../../protocol/discovery/report.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import { ConfigError } from '../api/errors.ts';
import type { ListAddresses } from '../api/options.ts';
import { describeValue } from '../api/words.ts';
import { numberOf, type RawOptions, throwInvalidOption } from './checks.ts';
import { directoryPathOf, isDirectoryPath } from './directory-path.ts';
import { parseAddress } from './ip-addresses.ts';
import { listenOf, type ResolvedListen } from './resolve-access.ts';

export interface KubernetesSource {
  readonly kind: 'kubernetes';
  readonly selector: string;
  readonly port: number;
}

export type Source =
  | KubernetesSource
  | { readonly kind: 'name'; readonly name: string; readonly port: number }
  | { readonly kind: 'folder'; readonly path: string }
  | { readonly kind: 'function'; readonly list: ListAddresses };

export interface ResolvedDiscovery {
  readonly source: Source;
  readonly platform: Platform;
  readonly delayMs: number;
  readonly zone: string;
  /** Whether `zone` was set as an option. If not, `zone` identifies the host. */
  readonly isZoneSet: boolean;
  /** The address at which other peers reach this peer, if no local interface has it (rule 13.2). */
  readonly advertise?: string | undefined;
  /** Whether this peer belongs to `lockmesh run`, rather than to an instance of the service. */
  readonly isCommand?: boolean;
  /**
   * The mesh options that this peer requests. For any option omitted here, it accepts the mesh's
   * current value (rule 13.14).
   */
  readonly desiredOptions: Partial<DesiredOptions>;
}

/** The id and default zone of a process with `discover`. The simulator supplies its own values. */
export interface Identity {
  readonly id: PeerId;
  readonly zone: string;
}

/** A running voter restores its deleted socket file within this time (rule 13.13). */
const singleHostDelayMs = 250;

/** The discovery rules (`Platform`) and default `discoveryDelay` for each kind of source. */
const kinds: Readonly<Record<Source['kind'], { platform: Platform; defaultMs: number }>> = {
  // CoreDNS and NodeLocal DNS may cache a result for this entire delay of 30 s. If a new instance
  // takes any longer to be listed, the only margin against split brain is the additional lease
  // period that a bootstrapping peer waits (rule 13.7).
  name: { platform: network, defaultMs: 30_000 },
  function: { platform: network, defaultMs: 30_000 },
  // The delay is short because no cache can hide a pod, and a peer votes only once it is listed.
  kubernetes: { platform: kubernetes, defaultMs: 2_000 },
  folder: { platform: singleHost, defaultMs: singleHostDelayMs },
};

/** The options that conflict with `discover`, each with the reason. */
const excluded = {
  voters: 'With discovery, voters are chosen automatically',
  id: 'With discovery, each process generates its own id',
  quorum: 'With discovery, the quorum is always a majority',
  replicas: 'With discovery, all voters take part in every lock request',
  stateFile: 'With discovery, a restarted peer gets a new id and does not need its old state',
} as const;

const notInSingleHost =
  'must be omitted when "discover" is a directory, because peers connect through socket files';

/** Throws for an option that is missing, or that is not allowed regardless of its value. */
function refuseUse(field: string, why: string): never {
  throw new ConfigError(`Cannot create peer: ${field} ${why}`, { field });
}

/** @throws {ConfigError} for the first invalid option */
export function discoveryOf(
  raw: RawOptions,
  zone: string,
): Omit<ResolvedDiscovery, 'desiredOptions'> {
  const source = sourceOf(raw.discover);
  for (const [name, why] of Object.entries(excluded)) {
    if (raw[name] === undefined) continue;
    throwInvalidOption(
      name,
      'omitted when "discover" is set',
      `${describeValue(raw[name])}. ${why}`,
    );
  }
  if (raw.members === false)
    throwInvalidOption('members', 'true or omitted when "discover" is set', 'false');
  const { defaultMs, platform } = kinds[source.kind];
  const delay = raw.discoveryDelay ?? defaultMs;
  const delayMs = Math.ceil(numberOf('discoveryDelay', delay, { min: 0, max: 3_600_000 }));
  return {
    source,
    platform,
    // A voter needs this long to restore a deleted socket file. With a shorter delay, a peer could
    // miss that voter and bootstrap, which would cause split brain.
    delayMs: source.kind === 'folder' ? Math.max(delayMs, singleHostDelayMs) : delayMs,
    zone: zoneOf(raw.zone ?? zone),
    isZoneSet: (raw.zone ?? null) !== null,
    advertise: advertiseOf(raw.advertise, source),
  };
}

function advertiseOf(value: unknown, source: Source): string | undefined {
  if (value === undefined) return undefined;
  const received = describeAddress(value);
  if (source.kind === 'folder') return refuseUse('advertise', notInSingleHost);
  const address = typeof value === 'string' ? parseAddress(value) : null;
  if (address === null) {
    const hint =
      'Use the address that discovery lists for this instance, such as 10.0.0.1:7400 or ' +
      '[fd00::1]:7400';
    return throwInvalidOption('advertise', 'an IP address and port', `${received}. ${hint}`);
  }
  if (source.kind === 'function' || address.endsWith(`:${source.port}`)) return address;
  const wanted = `an address with the same port as the "discover" option (${source.port})`;
  return throwInvalidOption(
    'advertise',
    wanted,
    `${received}. To advertise a different port, set the "discover" option to a function that ` +
      'returns the addresses of all instances',
  );
}

/** Describes a value for an error message. Hides URLs, which may contain a password. */
export function describeAddress(value: unknown): string {
  return typeof value === 'string' && /:\/\/|@/.test(value) ? 'a URL' : describeValue(value);
}

/** @throws {ConfigError} unless `value` is a pod selector, DNS name, directory or function */
export function sourceOf(value: unknown): Source {
  if (isFunction(value)) return { kind: 'function', list: value };
  const text = typeof value === 'string' ? value : '';
  if (isDirectoryPath(text)) return { kind: 'folder', path: directoryPathOf(text) };
  // `kubernetes:7400` is a DNS name with its port.
  if (/^kubernetes:(?!\d+$)/i.test(text)) return podsOf(text);
  const [, name = '', digits] = /^([\w-][\w.-]{0,252}):(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (isIP(name) !== 0) {
    const wanted = 'a DNS name that resolves to all instances';
    const hint = 'To use fixed IP addresses, pass a function that returns them';
    return throwInvalidOption('discover', wanted, `${describeValue(value)}. ${hint}`);
  }
  if (port >= 1 && port <= 65_535) return { kind: 'name', name: name.toLowerCase(), port };
  const hint =
    'Use one of the following: a DNS name and port (billing-peers:7400), an absolute directory ' +
    'path (~/.billing-locks), a Kubernetes selector and port (kubernetes:app=billing:7400), or a ' +
    'function that returns addresses';
  return throwInvalidOption(
    'discover',
    'a valid discovery source',
    `${describeValue(value)}. ${hint}`,
  );
}

/**
 * Parses a pod selector and port. Rejects an empty selector, which would match all pods, and leaves
 * the selector's syntax to the API server.
 */
function podsOf(text: string): KubernetesSource {
  const [, terms = '', digits] = /^kubernetes:([\w ./=!,()<>-]{1,900}):(\d{1,5})$/.exec(text) ?? [];
  const selector = terms.trim();
  const port = Number(digits);
  if (selector !== '' && port >= 1 && port <= 65_535) return { kind: 'kubernetes', selector, port };
  const wanted = 'a label selector and a port, in the form kubernetes:app=billing:7400';
  return throwInvalidOption('discover', wanted, describeAddress(text));
}

function isFunction(value: unknown): value is ListAddresses {
  return typeof value === 'function';
}

/** Describes the discovery source for messages and `status()`. */
export function describeSource(source: Source): string {
  if (source.kind === 'function') return 'the discover function';
  if (source.kind === 'kubernetes') return `kubernetes:${source.selector}:${source.port}`;
  return source.kind === 'name' ? `${source.name}:${source.port}` : source.path;
}

function zoneOf(value: unknown): string {
  if (typeof value === 'string' && value.length >= 1 && value.length <= 256) return value;
  return throwInvalidOption('zone', 'a string of 1 to 256 characters', describeValue(value));
}

/**
 * Returns where the peer listens (rule 13.2), or `null` in single-host mode, which uses a socket
 * file instead.
 */
export function resolveDiscoveryListen(source: Source, raw: RawOptions): ResolvedListen | null {
  if (source.kind === 'folder') {
    for (const name of ['listen', 'tls']) {
      if (raw[name] !== undefined) refuseUse(name, notInSingleHost);
    }
    return null;
  }
  const listen = listenOf(raw.listen) ?? ('port' in source ? { port: source.port } : null);
  if (listen === null) {
    return refuseUse(
      'listen',
      'must be set when "discover" is a function. For example, use listen: { port: 7400 }',
    );
  }
  if ('server' in listen) {
    const why = 'must be omitted when "discover" is set, because each peer needs its own port';
    return refuseUse('listen.server', why);
  }
  if (source.kind === 'function' || listen.port === source.port) return listen;
  // With `advertise`, NAT or a port mapping may forward the advertised port to `listen.port`.
  if (raw.advertise !== undefined) return listen;
  return throwInvalidOption(
    'listen.port',
    `the same as the port in the "discover" option (${source.port})`,
    String(listen.port),
  );
}

/** Rejects discovery options without `discover`, where they do nothing and suggest a mistake. */
export function requireNoDiscovery(raw: RawOptions): void {
  for (const name of ['advertise', 'discoveryDelay', 'zone']) {
    if (raw[name] !== undefined)
      refuseUse(name, 'can only be used with the "discover" option, which is not set');
  }
}
