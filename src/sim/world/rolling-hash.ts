/** A 64-bit hash for comparing runs: two lanes of FNV-1a (Fowler, Noll and Vo) on 32-bit words. */

export class RollingHash {
  #left = 0x811c9dc5;
  #right = 0x9747b28c;

  /** Adds the lowest 32 bits of `value` to the hash. */
  word(value: number): void {
    this.#left = Math.imul(this.#left ^ value, 0x01000193);
    this.#right = Math.imul(this.#right ^ value ^ (this.#left >>> 15), 0x85ebca6b);
  }

  bytes(bytes: Uint8Array): void {
    const { length } = bytes;
    let at = 0;
    for (; at + 4 <= length; at += 4) {
      const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
      this.word(low | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24));
    }
    for (; at < length; at += 1) this.word(bytes[at] ?? 0);
    this.word(length);
  }

  text(text: string): void {
    for (let at = 0; at < text.length; at += 1) this.word(text.charCodeAt(at));
  }

  /** The hash as 16 hexadecimal digits. */
  get digest(): string {
    return hex(this.#left) + hex(this.#right);
  }
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0');
}
