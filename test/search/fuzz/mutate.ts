/** Randomly mutates a sample: its bytes, one of its words, or one of its values. */

import { pack } from 'msgpackr';
import { decode } from '../../../src/peer/codec/codec.ts';
import type { Stream } from '../../../src/sim/world/random.ts';

/** A change that knows the format, so that the result passes the first check of a parser. */
export type Mutation = (sample: Uint8Array, chance: Stream) => Uint8Array;

/** Limits of signed and unsigned bytes, line ends, and the heads of long MessagePack values. */
const oddBytes = [0, 10, 13, 0x7f, 0x80, 0xc1, 0xc6, 0xc9, 0xcb, 0xcf, 0xdb, 0xdd, 0xdf, 0xff];

const oddValues: readonly unknown[] = [
  ...[null, true, false, [], {}, [[]], [null], { type: 'constructor' }],
  ...[0, 1, -1, 0.5, 33, 2 ** 31, 2 ** 53 - 1, 2 ** 53, 1e308],
  ...['', ' ', 'a', 'z', '__proto__', 'toString', '\u202e', '\ud800', '1', 'x'.repeat(2_000)],
];

const oddWords = [
  ...['', ' ', ',', '=', '"', "'", '\n', '\r\n', '\\n', '\ufeff', '#', '~', '%', '@', '[', '//'],
  ...['0', '-1', '1e9', '1.000', '99999999999999999999', '10s', 'true', 'null', 'constructor'],
];

/** One to three changes. One in four ignores the format. */
export function mutate(sample: Uint8Array, chance: Stream, inFormat: Mutation): Uint8Array {
  let result = sample;
  for (let left = chance.pick([1, 1, 2, 3]); left > 0; left--) {
    result = (chance.chance(0.25) ? changeBytes : inFormat)(result, chance);
  }
  return result;
}

export const changeBytes: Mutation = (sample, chance) => {
  const at = chance.below(sample.length + 1);
  const from = chance.below(sample.length + 1);
  const [head, tail] = [sample.subarray(0, at), sample.subarray(at + 1)];
  const parts = chance.pick([
    [head],
    [head, tail],
    [head, Uint8Array.of(chance.pick(oddBytes)), tail],
    [head, Uint8Array.of((sample[at] ?? 0) ^ (1 << chance.below(8))), tail],
    [head, sample.subarray(from, from + chance.between(1, 16)), sample.subarray(at)],
  ]);
  return Buffer.concat(parts);
};

export const changeWord: Mutation = (sample, chance) => {
  const words = Buffer.from(sample).toString().split(/\b/);
  words.splice(chance.below(words.length), chance.below(2), chance.pick(oddWords));
  return Buffer.from(words.join(''));
};

export const changeMessagePack: Mutation = (sample, chance) => {
  const decoded = decode(sample);
  if (!decoded.ok) return changeBytes(sample, chance);
  return Buffer.from(pack(changeValue(decoded.value, chance)));
};

/** Changes a value in one line of JSON. Sometimes it drops, repeats or moves the line instead. */
export const changeJsonLines: Mutation = (sample, chance) => {
  const lines = Buffer.from(sample)
    .toString()
    .split(/(?<=\n)/);
  const at = chance.below(lines.length);
  const line = lines[at] ?? '';
  if (lines.length > 1 && chance.chance(0.2)) {
    lines.splice(at, chance.below(2));
    if (chance.chance(0.7)) lines.splice(chance.below(lines.length), 0, line);
    return Buffer.from(lines.join(''));
  }
  try {
    lines[at] = `${JSON.stringify(changeValue(JSON.parse(line), chance))}\n`;
    return Buffer.from(lines.join(''));
  } catch {
    return changeBytes(sample, chance);
  }
};

/** Replaces or removes one value at any depth. The new value is odd, or is from another place. */
function changeValue(root: unknown, chance: Stream): unknown {
  const top = { root };
  const places = placesIn(top);
  const [parent, key] = chance.pick(places);
  const [otherParent, otherKey] = chance.pick(places);
  const old = parent[key];
  if (old instanceof Uint8Array) parent[key] = changeMessagePack(old, chance);
  else if (parent !== top && chance.chance(0.15)) remove(parent, key);
  else if (typeof old === 'number' && chance.chance(0.3)) parent[key] = old + chance.pick([-1, 1]);
  else {
    const value = chance.chance(0.3) ? otherParent[otherKey] : chance.pick(oddValues);
    parent[key] = structuredClone(value);
  }
  return top.root;
}

type Parent = Record<string, unknown>;

function placesIn(value: unknown): (readonly [Parent, string])[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  return Object.entries(value).flatMap(([key, child]) => {
    return [[value as Parent, key] as const, ...placesIn(child)];
  });
}

function remove(parent: Parent, key: string): void {
  if (Array.isArray(parent)) parent.splice(Number(key), 1);
  else delete parent[key];
}
