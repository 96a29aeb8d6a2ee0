/**
 * Defines the defaults for the `limits` option, and validates it.
 */

import { defaultLimits, type Limits } from '../../protocol/model/options.ts';
import { numberOf, optionGroupOf, type RawOptions } from './checks.ts';
export interface LinkLimits {
  /** Maximum number of unauthenticated inbound connections. Beyond it, the oldest is closed. */
  readonly strangersMax: number;
  /** Maximum handshake duration. A short lease reduces it to half a lease, but at least 250 ms. */
  readonly handshakeTimeoutMs: number;
  /** Maximum number of unsent bytes on a link. Beyond it, the link is closed as too slow. */
  readonly backlogBytesMax: number;
  /** Maximum number of links and remembered incarnations for non-voting peers. */
  readonly membersMax: number;
}

export const defaultLinkLimits: LinkLimits = Object.freeze({
  backlogBytesMax: 16 * 1024 * 1024,
  handshakeTimeoutMs: 5_000,
  membersMax: 4_096,
  strangersMax: 64,
});

export interface TraceLimits {
  /** Maximum number of bytes waiting to be written. */
  readonly traceBacklogBytesMax: number;
  /** Maximum file size in bytes, if the `trace` option is a path. */
  readonly traceFileBytesMax: number;
}

export const defaultTraceLimits: TraceLimits = Object.freeze({
  traceBacklogBytesMax: 16_777_216,
  traceFileBytesMax: 1_000_000_000,
});

/** Users can set all limits except the handshake timeout. */
export const limitNames: readonly string[] = Object.freeze(
  [defaultLimits, defaultLinkLimits, defaultTraceLimits]
    .flatMap((limits) => Object.keys(limits))
    .filter((name) => name !== 'handshakeTimeoutMs'),
);

export interface ResolvedLimits {
  readonly limits: Required<Limits>;
  readonly linkLimits: LinkLimits;
  readonly traceLimits: TraceLimits;
}

/** Higher defaults with `discover`, where hundreds of instances may dial one voter concurrently. */
const discoveryLinkLimits: Partial<LinkLimits> = { strangersMax: 1_024 };

export function limitsOf(raw: RawOptions): ResolvedLimits {
  const given = raw.limits === undefined ? {} : optionGroupOf('limits', raw.limits, limitNames);
  const checked: Record<string, number> = {};
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    const min = /bytesmax$/i.test(name) ? 65_536 : 1;
    checked[name] = numberOf(`limits.${name}`, value, { min, max: 1_000_000_000, whole: true });
  }
  return {
    limits: overlay(defaultLimits, checked),
    linkLimits: overlay(defaultLinkLimits, {
      ...(raw.discover !== undefined && discoveryLinkLimits),
      ...checked,
    }),
    traceLimits: overlay(defaultTraceLimits, checked),
  };
}

/** Returns `base` with its values overridden by `given`. Ignores keys that are not in `base`. */
function overlay<Values extends object>(base: Values, given: Record<string, number>): Values {
  const names = Object.keys(base);
  const known = Object.entries(given).filter(([name]) => names.includes(name));
  return { ...base, ...Object.fromEntries(known) };
}

/**
 * Maximum time that a new process waits for the process that it replaces. PM2 starts to stop the
 * old process 3 s after the new one starts, and the deployment recipes kill it 30 s later.
 */
export const oldProcessMsMax = 40_000;
