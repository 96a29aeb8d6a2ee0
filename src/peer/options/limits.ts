/**
 * The option `limits`: its defaults and its checks.
 */

import { defaultLimits, type Limits } from '../../protocol/model/options.ts';
import { numberOf, optionGroupOf, type RawOptions } from './checks.ts';
export interface LinkLimits {
  /** Unauthenticated inbound connections. Beyond this limit, the oldest is closed. */
  readonly strangersMax: number;
  /** The longest handshake. Half a lease applies if that is shorter, but at least 250 ms. */
  readonly handshakeTimeoutMs: number;
  /** Bytes that may wait to leave on a link before it is closed as too slow. */
  readonly backlogBytesMax: number;
  /** Links and remembered incarnations of peers that are not voters. */
  readonly membersMax: number;
}

export const defaultLinkLimits: LinkLimits = Object.freeze({
  backlogBytesMax: 16 * 1024 * 1024,
  handshakeTimeoutMs: 5_000,
  membersMax: 4_096,
  strangersMax: 64,
});

export interface TraceLimits {
  /** Bytes that may wait to be written. */
  readonly traceBacklogBytesMax: number;
  /** Bytes of the file, if the option `trace` is a path. */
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

/** With `discover`, hundreds of instances may dial one voter at once. */
const open: Partial<LinkLimits> = { strangersMax: 1_024 };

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
    linkLimits: overlay(defaultLinkLimits, { ...(raw.discover !== undefined && open), ...checked }),
    traceLimits: overlay(defaultTraceLimits, checked),
  };
}

/** `base` with the values of `given` in place of those of the same name. */
function overlay<Values extends object>(base: Values, given: Record<string, number>): Values {
  const names = Object.keys(base);
  const known = Object.entries(given).filter(([name]) => names.includes(name));
  return { ...base, ...Object.fromEntries(known) };
}

/**
 * How long a new process waits for the old process of its instance. PM2 stops the old process 3 s
 * after the start of the new one, and the recipes for deployment kill it 30 s later.
 */
export const oldProcessMsMax = 40_000;
