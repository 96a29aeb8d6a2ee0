/**
 * Finds the secrets in the text of a variable or a file. Each secret opens the mesh, so no comment
 * may become one. A doubtful text is refused, because a repair would change the secret of a running
 * mesh. No error shows any of the text.
 */

import { secretLengthMin } from '../../peer/options/resolve-access.ts';
import { parseList, refuseVariable } from './values.ts';

/** What no secret may look like, and what the error says about it. */
const faults: readonly (readonly [RegExp, string])[] = [
  [/(?![\t\u200c\u200d])[\p{Cc}\p{Cf}\uFFFD]/u, 'has a hidden or damaged character. Type it again'],
  [/^(#+|\/\/|;)\s/, 'is a comment. Remove it'],
  [/^(export )?LOCKMESH_\w+ ?[=:]/, 'begins with the name of a variable. Keep only the value'],
  [/^[[{]\s*"\w/, 'is JSON. Keep only the secrets, with commas between them'],
  [
    /^\[[\w+/=-]{32,}([ ,][^\]]*\]|\]?)$|^- [\w+/=-]{32,}$/,
    'is a list of Helm or YAML. Keep only the secrets, with commas between them',
  ],
  [
    /: (command not found|not found$|No such file or directory$|Permission denied$)/,
    'is the error of a shell. Make a secret with: npx lockmesh keygen',
  ],
];

/** Titles that change as often as a key: `billing-k8s-eu1`, `ProdClusterEu1` or a time stamp. */
const title = /^[a-z\d]{1,15}([_.-][a-z\d]{1,15})+$|^[a-z]*([A-Z][a-z]+\d*)+$|^\d{1,31}$/;

/** A step that is rare in words: `aB`, `a1`, `1a`, `ABc` or `a$`. */
const change = /[a-z](?=[A-Z\d])|[A-Z](?=\d|[A-Z][a-z])|\d(?=[A-Za-z])|\w(?=[!#$%&*+?@^~])/g;

export function parseSecrets(text: string, variable: string): readonly string[] {
  const secrets = parseList(text, variable);
  if ([text, ...secrets].some(isQuoted)) {
    const mend = 'Remove them. If running peers have them too, see "Secrets" in docs/options.md';
    refuseVariable(variable, `the secret has quotes, which would be part of it. ${mend}`);
  }
  const faultInList = secrets.length > 1 ? listCheckOf(text) : undefined;
  for (const [index, secret] of secrets.entries()) {
    const fault = faultOf(secret) ?? faultInList?.(secret);
    if (fault === undefined) continue;
    const what = secrets.length > 1 ? `entry ${index + 1} of ${secrets.length}` : 'the secret';
    refuseVariable(variable, `${what} ${fault}`);
  }
  if (secrets.length === 1 || secrets.every(({ length }) => length >= secretLengthMin))
    return secrets;
  const why = `a comma separates secrets, and one has fewer than ${secretLengthMin} characters`;
  return refuseVariable(variable, `${why}. Use secrets without commas`);
}

function isQuoted(text: string): boolean {
  return /^(["'`]).*\1(\s+#.*)?$|^[‘“„].*[’”“]$/s.test(text);
}

function faultOf(secret: string): string | undefined {
  const [first = '', rest] = secret.split(/\s|;(?=\w{16}|$)|\\[nr](?=\w{16}|\\n|$)/, 2);
  if (rest !== undefined && /^[\w+/=-]{32,}$/.test(first) && isGenerated(first)) {
    return 'is a key with more text after it. Remove the text, or put a comma between two keys';
  }
  return faults.find(([pattern]) => pattern.test(secret))?.[1];
}

/** Lines hold generated keys only. A list on one line may hold passphrases, too. */
function listCheckOf(text: string): (secret: string) => string | undefined {
  if (text.includes('\n')) return faultOfLine;
  const hasSpace = /,\s/.test(text);
  const hasKey = /[\w+/=-]{32}/.test(text);
  return (secret) => {
    if (/^#[a-z]+(-[a-z\d]+)*$/.test(secret)) return 'looks like a comment. Remove it';
    if (!hasSpace) return undefined;
    if (!/\s/.test(secret) || !(hasKey || /[.!?]$|(^|\s)#/.test(secret))) return undefined;
    const mend = 'Remove it. If it is a secret, write no space after the comma';
    return `looks like a note, but each entry would open the mesh. ${mend}`;
  };
}

function faultOfLine(secret: string): string | undefined {
  if (isGenerated(secret) && !/^([#;]|\/\/[\da-f]+$)/.test(secret)) return undefined;
  const why = 'is not a generated key, but each line would open the mesh';
  return `${why}. Remove comments and other text. To rotate a passphrase, write one line: OLD,NEW`;
}

/**
 * Tells a random key from a title such as `billing-production` or a date. A key is hexadecimal, or
 * is longer than any word, or often changes between letters, capitals, digits and signs.
 */
function isGenerated(text: string): boolean {
  if (/\s|:\/\//.test(text)) return false;
  if (/^[\da-f]{8}[\da-f-]{8,}$/i.test(text) && /[a-f]/i.test(text)) return true;
  if (title.test(text)) return false;
  return /[a-z\d]{24}/i.test(text) || (text.match(change)?.length ?? 0) >= 4;
}
