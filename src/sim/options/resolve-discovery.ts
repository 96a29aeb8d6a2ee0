/** Validates a simulation's `discovery` option, and applies its defaults. */

import { knownOptions, msOf, numberOf, throwInvalid, wordOf } from '../input/argument-checks.ts';
import type { DiscoverySetting } from '../world/discovery.ts';
import { hostsMax } from '../world/host.ts';
import type { SimDiscoveryOptions } from './sim-options.ts';

const operation = 'simulate discovery';
const dnsOptions = ['cache', 'cachePerZone', 'records'] as const;
const multiHostOptions = ['cache', 'cachePerZone', 'lag', 'records', 'reuse', 'zones'] as const;

/** @throws `TypeError` for invalid options */
export function discoveryOf(options: SimDiscoveryOptions): DiscoverySetting {
  knownOptions(operation, options, [...multiHostOptions, 'source']);
  const sources = { what: 'source', of: ['dns', 'cluster-ip', 'folder', 'kubernetes'] } as const;
  const source = wordOf(operation, options.source ?? 'dns', sources);
  const isSingleHost = source === 'folder';
  const misplaced = multiHostOptions.find((name) => isSingleHost && options[name] !== undefined);
  if (misplaced !== undefined) {
    throw new TypeError(
      `Cannot ${operation}: the "${misplaced}" option cannot be used with source: 'folder', ` +
        'which takes no other options',
    );
  }
  const isExact = isSingleHost || source === 'kubernetes';
  const unused = dnsOptions.find((name) => isExact && options[name] !== undefined);
  if (unused !== undefined) {
    throw new TypeError(
      `Cannot ${operation}: the "${unused}" option cannot be used with source: 'kubernetes', ` +
        'which only supports the "lag", "reuse" and "zones" options',
    );
  }
  const { cache = isExact ? 0 : 30_000, cachePerZone = false, lag = 2_000, reuse = 0 } = options;
  if (typeof cachePerZone !== 'boolean') {
    throwInvalid(operation, 'the cachePerZone option must be true or false', cachePerZone);
  }
  const countOf = (what: string, value: unknown): number => {
    return numberOf(operation, value, { what, least: 1, most: hostsMax, whole: true });
  };
  return {
    source,
    lagMs: Math.round(msOf(operation, lag, 'lag')),
    cacheMs: msOf(operation, cache, 'cache'),
    isCachePerZone: cachePerZone,
    recordsMax: options.records === undefined ? Infinity : countOf('records', options.records),
    reuse: numberOf(operation, reuse, { what: 'reuse', least: 0, most: 1 }),
    zones: countOf('zones', options.zones ?? (isSingleHost ? 1 : 3)),
  };
}
