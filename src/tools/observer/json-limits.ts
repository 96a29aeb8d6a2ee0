/**
 * Checks the size and structure of incoming JSON, part by part, before it is parsed. `JSON.parse`
 * has no limits: parsing megabytes of brackets takes seconds, and uses fifty times as much memory
 * as the input.
 */

import { randomInt } from 'node:crypto';

export interface JsonLimits {
  readonly bytesMax: number;
  /** Maximum total number of array items and object fields. */
  readonly valuesMax: number;
}

/** Maximum nesting depth. A mesh report has nine levels. */
const depthMax = 32;

/**
 * Minimum JSON bytes per array or object, beyond the first `freeContainers`. An empty object takes
 * 64 bytes of memory. Real reports contain at least 30 bytes of JSON per container.
 */
const bytesPerContainerMin = 16;
const freeContainers = 4_096;

/**
 * Limits on object keys. V8 creates a hidden class for each distinct key list (a layout), at almost
 * 1 kB per key. The layouts of all real reports have about 200 keys in total. A wide object has
 * many keys or numeric keys, and every such object is expensive. In real reports, only the totals
 * per voter group are wide.
 */
const layoutKeysMax = 2_048;
const narrowKeysMax = 32;
const wideKeysMax = 16_384;

/** Random hash seed, so that a sender cannot craft two key lists with the same hash. */
const seed = randomInt(2 ** 31);

const [quote, backslash, colon, comma, openArray, closeArray, openObject, closeObject] =
  Buffer.from('"\\:,[]{}');

export class JsonLimiter {
  readonly #limits: JsonLimits;
  /** Stack of unclosed arrays and objects, each with the count and hash of its keys. */
  readonly #open: { keys: number; hash: number; isWide: boolean }[] = [];
  readonly #layouts = new Set<number>();
  readonly #counts = { bytes: 0, commas: 0, containers: 0, layoutKeys: 0, wideKeys: 0 };
  #state: 'between' | 'start' | 'string' | 'escape' = 'between';
  /** Whether the latest string starts with a digit, or with an escape that may encode one. */
  #mayBeNumber = false;
  /** Hash of the latest string and the preceding keys in its object. */
  #hash = seed;

  constructor(limits: JsonLimits) {
    this.#limits = limits;
  }

  /**
   * Scans the next part, and returns whether the JSON is within the limits. The JSON may still be
   * invalid.
   */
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
