/** Distinguishes a random key from a chosen string, such as `billing-production` or a date. */

/** Names that could pass for a key, such as `billing-k8s-eu1`, `ProdClusterEu1` or a timestamp. */
const namePattern = /^[a-z\d]{1,15}([_.-][a-z\d]{1,15})+$|^[a-z]*([A-Z][a-z]+\d*)+$|^\d{1,31}$/;

/** A change of character class that is rare in words: `aB`, `a1`, `1a`, `ABc` or `a$`. */
const classChange = /[a-z](?=[A-Z\d])|[A-Z](?=\d|[A-Z][a-z])|\d(?=[A-Za-z])|\w(?=[!#$%&*+?@^~])/g;

/**
 * Returns whether `text` is hexadecimal, is longer than any word, or switches often between
 * lowercase, uppercase, digits and symbols. This heuristic misses many short random passwords.
 */
export function isGeneratedKey(text: string): boolean {
  if (/\s|:\/\//.test(text)) return false;
  if (/^[\da-f]{8}[\da-f-]{8,}$/i.test(text) && /[a-f]/i.test(text)) return true;
  if (namePattern.test(text)) return false;
  return /[a-z\d]{24}/i.test(text) || (text.match(classChange)?.length ?? 0) >= 4;
}
