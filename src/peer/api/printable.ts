/** Escapes untrusted text for display. This file has no imports, so it also runs in a browser. */

/** Characters that control a terminal, reorder text or are invisible. */
const hidden = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Whitespace that is easy to miss: leading, trailing or repeated spaces, and all other kinds. */
const hiddenSpace = /(?<![^ ]) | (?![^ ])|[^\S ]/g;

/** Escapes hidden characters, as in `\x1b` or `\u202e`. Idempotent. */
export function printable(text: string): string {
  return text.replace(hidden, escapeOf);
}

/**
 * Escapes a lock name that is shown without quotes. Also escapes hidden spaces, because a name with
 * a trailing space would look like a different name.
 */
export function printableName(name: string): string {
  return printable(name).replace(hiddenSpace, escapeOf);
}

/** Returns JSON that is safe on a terminal. `JSON.stringify` misses some hidden characters. */
export function printableJson(value: unknown): string {
  return JSON.stringify(value).replace(hidden, (character) => {
    return character.replace(/./gs, (unit) => `\\u${hex(unit.charCodeAt(0), 4)}`);
  });
}

function escapeOf(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  if (code <= 0xff) return `\\x${hex(code, 2)}`;
  return code <= 0xffff ? `\\u${hex(code, 4)}` : `\\u{${hex(code, 5)}}`;
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, '0');
}
