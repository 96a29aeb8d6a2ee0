/**
 * Recognizes the placeholders that templates and scripts leave when a value is missing.
 */

const placeholders: readonly RegExp[] = [
  /^(undefined|\[object \w+\])$/, // JavaScript
  /^(<[a-z _-]+>|%!\w\(.*\))$/i, // Helm and Go: `<no value>`, `%!s(<nil>)`. Manuals: `<secret>`
  /^(\$\{.*\}|\$\(.*\)|\$[A-Z_]+|\$env:\w+|%[A-Z_]+%)$/, // shells, Compose, Kubernetes, Windows
  /^\{\{.*\}\}$/, // Helm, Ansible
  /^(\*{3,}|\[redacted\])$/i, // a masked value, copied from a log
];

export function isPlaceholder(text: string): boolean {
  return placeholders.some((placeholder) => placeholder.test(text));
}
