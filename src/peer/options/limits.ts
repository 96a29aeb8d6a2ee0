/**
 * How much of a trace may wait, and how much there may be.
 */

import { defaultLimits, type Limits } from '../../protocol/model/options.ts';
import { numberOf, type RawOptions, recordOf } from './option-checks.ts';
/** A bound for everything that grows. */
export interface LinkLimits {
  /** Accepted connections that have not proved who they are; beyond it the oldest gives way. */
  readonly strangersMax: number;
  /**
   * How long a connection may take from the dial, or its acceptance, to the end of the handshake,
   * at most; half a lease if that is less, but 250 ms.
   */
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

/** Bounds of a trace. */
export interface TraceLimits {
  /** Bytes that may wait to be written. */
  readonly traceBacklogBytesMax: number;
  /** Bytes of a file that was named by its path. */
  readonly traceFileBytesMax: number;
}

/** The limits used unless the peer's options say otherwise. */
export const defaultTraceLimits: TraceLimits = Object.freeze({
  traceBacklogBytesMax: 16_777_216,
  traceFileBytesMax: 1_000_000_000,
});

/** The limits that users set; how long a handshake may take is not among them. */
const limitNames = Object.freeze(
  [defaultLimits, defaultLinkLimits, defaultTraceLimits]
    .flatMap((limits) => Object.keys(limits))
    .filter((name) => name !== 'handshakeTimeoutMs'),
);

export interface ResolvedLimits {
  readonly limits: Limits;
  readonly linkLimits: LinkLimits;
  readonly traceLimits: TraceLimits;
}

export function limitsOf(raw: RawOptions): ResolvedLimits {
  const given = raw.limits === undefined ? {} : recordOf('limits', raw.limits, limitNames);
  const checked: Record<string, number> = {};
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    const min = /bytesmax$/i.test(name) ? 65_536 : 1;
    checked[name] = numberOf(`limits.${name}`, value, { min, max: 1_000_000_000, whole: true });
  }
  return {
    limits: overlay(defaultLimits, checked),
    linkLimits: overlay(defaultLinkLimits, checked),
    traceLimits: overlay(defaultTraceLimits, checked),
  };
}

/** `base` with the values of `given` in place of those of the same name. */
function overlay<Values extends object>(base: Values, given: Record<string, number>): Values {
  const names = Object.keys(base);
  const known = Object.entries(given).filter(([name]) => names.includes(name));
  return { ...base, ...Object.fromEntries(known) };
}
