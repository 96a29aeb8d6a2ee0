/**
 * Measures a JSON text part by part, before it is parsed. `JSON.parse` has no limits: it takes
 * seconds, and fifty times the size of the text, for megabytes of brackets.
 */

import { randomInt } from 'node:crypto';

export interface JsonLimits {
  readonly bytesMax: number;
  /** Counts the items of all arrays, and the fields of all objects. */
  readonly valuesMax: number;
}

/** A report of the mesh has nine levels. */
const depthMax = 32;

/** An empty object takes 64 bytes of memory. Reports have 30 bytes of text or more for each. */
const bytesPerContainerMin = 16;
const freeContainers = 4_096;

/**
 * V8 makes a class for each new list of keys, at almost 1 kB for each key. All reports together
 * have about 200 keys in such lists. A wide object has many keys, or numbers as keys, and is costly
 * each time. Only the counts for the groups of voters are one.
 */
const layoutKeysMax = 2_048;
const narrowKeysMax = 32;
const wideKeysMax = 16_384;

/** The sender must not be able to give two lists of keys the same hash. */
const seed = randomInt(2 ** 31);

const [quote, backslash, colon, comma, openArray, closeArray, openObject, closeObject] =
  Buffer.from('"\\:,[]{}');

export class JsonGauge {
  readonly #limits: JsonLimits;
  /** The arrays and objects that have not ended, with the number and the hash of their keys. */
  readonly #open: { keys: number; hash: number; isWide: boolean }[] = [];
  readonly #layouts = new Set<number>();
  readonly #counts = { bytes: 0, commas: 0, containers: 0, layoutKeys: 0, wideKeys: 0 };
  #state: 'between' | 'start' | 'string' | 'escape' = 'between';
  /** Whether the latest string begins with a digit, or with an escape that may be one. */
  #mayBeNumber = false;
  /** Covers the latest string, and the keys before it in its object. */
  #hash = seed;

  constructor(limits: JsonLimits) {
    this.#limits = limits;
  }

  /** Returns whether the text is still within the limits. It may be invalid all the same. */
  add(part: Uint8Array): boolean {
    const counts = this.#counts;
    counts.bytes += part.length;
    if (counts.bytes > this.#limits.bytesMax) return false;
    for (let at = 0; at < part.length; at++) {
      const byte = part[at] ?? 0;
      if (this.#state === 'between') this.#readBetween(byte);
      else this.#readInString(byte);
      if (this.#open.length > depthMax) return false;
    }
    return (
      counts.commas + counts.containers <= this.#limits.valuesMax &&
      counts.containers <= freeContainers + counts.bytes / bytesPerContainerMin &&
      counts.layoutKeys <= layoutKeysMax &&
      counts.wideKeys <= wideKeysMax
    );
  }

  #readInString(byte: number): void {
    const mixed = Math.imul(this.#hash ^ byte, 0x2c1b3c6d);
    this.#hash = ((mixed ^ (mixed >>> 15)) + seed) | 0;
    if (this.#state === 'start') {
      this.#mayBeNumber = byte === backslash || (byte >= 0x30 && byte <= 0x39);
      this.#state = 'string';
    }
    if (this.#state === 'escape') this.#state = 'string';
    else if (byte === backslash) this.#state = 'escape';
    else if (byte === quote) this.#state = 'between';
  }

  #readBetween(byte: number): void {
    const inner = this.#open.at(-1);
    if (byte === quote) {
      this.#state = 'start';
      this.#hash = inner?.hash ?? seed;
    } else if (byte === openArray || byte === openObject) {
      this.#counts.containers += 1;
      this.#open.push({ keys: 0, hash: seed, isWide: false });
    } else if (byte === comma) this.#counts.commas += 1;
    else if (inner === undefined) return;
    else if (byte === colon) {
      inner.keys += 1;
      inner.hash = this.#hash;
      inner.isWide ||= this.#mayBeNumber || inner.keys > narrowKeysMax;
    } else if (byte === closeArray || byte === closeObject) {
      this.#open.pop();
      if (inner.isWide) this.#counts.wideKeys += inner.keys;
      else if (!this.#layouts.has(inner.hash)) {
        this.#layouts.add(inner.hash);
        this.#counts.layoutKeys += inner.keys;
      }
    }
  }
}
