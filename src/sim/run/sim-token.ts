/**
 * Formats and parses replay tokens, such as `sim1-v5-0f3c9a21-7-1ab`. After `sim1`, a token
 * contains the version, a fingerprint of the options, the seed, and an optional bitmask of the
 * faults to inject. The seed and the bitmask are in base 36.
 */

import { describeValue } from '../../peer/api/words.ts';
import { coreVersion } from '../../protocol/wire/version.ts';

/**
 * Tokens include the core version, because a different core turns the same seed into a different
 * run, which might pass.
 */
const tokenVersion = coreVersion;

/** The token format. A token without a version field is from version 2. */
const tokenShape = /^sim1-(?:v(\d+)-)?([0-9a-f]{8})-([0-9a-z]{1,11})(?:-([0-9a-z]{1,200}))?$/;

/** The contents of a replay token, which identify one run of a scenario. */
export interface ReplayTokenFields {
  readonly fingerprint: string;
  readonly seed: number;
  /** Indices of the faults to inject, or `null` for all faults. */
  readonly kept: readonly number[] | null;
}

export interface ParsedToken extends ReplayTokenFields {
  /** The core version that produced the token. */
  readonly version: number;
}

export function formatToken({ fingerprint, seed, kept }: ReplayTokenFields): string {
  const token = `sim1-v${tokenVersion}-${fingerprint}-${seed.toString(36)}`;
  if (kept === null) return token;
  const bits = kept.reduce((sum, index) => sum | (1n << BigInt(index)), 0n);
  return `${token}-${bits.toString(36)}`;
}

/** @throws `TypeError` if the token is invalid */
export function parseToken(token: unknown): ParsedToken {
  const text = typeof token === 'string' ? token.trim() : '';
  const match = tokenShape.exec(text);
  if (match === null) throw invalidToken(token);
  const [, version = '2', fingerprint = '', seed = '', bits] = match;
  const number = Number.parseInt(seed, 36);
  if (!Number.isSafeInteger(number)) throw invalidToken(token);
  const kept = bits === undefined ? null : indicesIn(bits);
  return { fingerprint, seed: number, kept, version: Number(version) };
}

function invalidToken(token: unknown): TypeError {
  return new TypeError(
    `Cannot replay: invalid token (received ${describeValue(token)}). Copy the token from a ` +
      `failure report. A valid token looks like sim1-v${tokenVersion}-0f3c9a21-7`,
  );
}

function indicesIn(bits: string): readonly number[] {
  let rest = 0n;
  for (const digit of bits) rest = rest * 36n + BigInt(Number.parseInt(digit, 36));
  const indices: number[] = [];
  for (let index = 0; rest > 0n; index += 1, rest >>= 1n) if (rest & 1n) indices.push(index);
  return indices;
}
