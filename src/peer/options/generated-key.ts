/** Tells a random key from a text that a person chose, such as `billing-production` or a date. */

/** Titles that change as often as a key: `billing-k8s-eu1`, `ProdClusterEu1` or a time stamp. */
const title = /^[a-z\d]{1,15}([_.-][a-z\d]{1,15})+$|^[a-z]*([A-Z][a-z]+\d*)+$|^\d{1,31}$/;

/** A step that is rare in words: `aB`, `a1`, `1a`, `ABc` or `a$`. */
const change = /[a-z](?=[A-Z\d])|[A-Z](?=\d|[A-Z][a-z])|\d(?=[A-Za-z])|\w(?=[!#$%&*+?@^~])/g;

/**
 * A key is hexadecimal, or is longer than any word, or often changes between letters, capitals,
 * digits and signs. This is a guess: many short random passwords fail it.
 */
export function isGeneratedKey(text: string): boolean {
  if (/\s|:\/\//.test(text)) return false;
  if (/^[\da-f]{8}[\da-f-]{8,}$/i.test(text) && /[a-f]/i.test(text)) return true;
  if (title.test(text)) return false;
  return /[a-z\d]{24}/i.test(text) || (text.match(change)?.length ?? 0) >= 4;
}
