/**
 * Parses the list of secrets in an environment variable or a file. Every entry grants access to the
 * mesh, so a comment must not be accepted as a secret. Malformed text is never repaired, because
 * that would change the secret of a running mesh. Error messages never include the text.
 */

import { isGeneratedKey } from '../../peer/options/generated-key.ts';
import { secretLengthMin } from '../../peer/options/resolve-access.ts';
import { parseList, refuseVariable } from './values.ts';

/** Patterns that a secret must not match, each with its error message. */
const faults: readonly (readonly [RegExp, string])[] = [
  [
    /(?![\t\u200c\u200d])[\p{Cc}\p{Cf}\uFFFD]/u,
    'contains a non-printing or invalid character. Retype it',
  ],
  [/^(#+|\/\/|;)\s/, 'is a comment. Remove it'],
  [
    /^(export )?LOCKMESH_\w+ ?[=:]/,
    'starts with a variable name. Remove the name and keep only the value',
  ],
  [/^[[{]\s*"\w/, 'is JSON. Use a plain comma-separated list of secrets'],
  [
    /^\[[\w+/=-]{32,}([ ,][^\]]*\]|\]?)$|^- [\w+/=-]{32,}$/,
    'is a Helm or YAML list. Use a plain comma-separated list of secrets',
  ],
  [
    /: (command not found|not found$|No such file or directory$|Permission denied$)/,
    'is a shell error message. Generate a secret with: npx lockmesh keygen',
  ],
];

export function parseSecrets(text: string, variable: string): readonly string[] {
  const secrets = parseList(text, variable);
  if (text.includes('\n')) checkLines(text, secrets, variable);
  else checkOneLine(text, secrets, variable);
  const short = secrets.findIndex(({ length }) => length < secretLengthMin);
  if (secrets.length === 1 || short < 0) return secrets;
  const why = `${entryOf(short, secrets)} has fewer than ${secretLengthMin} characters`;
  const fix = 'Commas and line breaks are separators, so a secret cannot contain them';
  return refuseVariable(variable, `${why}. ${fix}`);
}

/**
 * Checks a multi-line list, and rejects lines that look like comments. Other suspicious entries
 * cause only a warning, because they may be valid random passwords.
 */
function checkLines(text: string, secrets: readonly string[], variable: string): void {
  const commentIndex = text.split('\n').findIndex((line) => isCommentLine(line.trim()));
  if (commentIndex >= 0) {
    const why = `line ${commentIndex + 1} looks like a comment, but would be used as a secret`;
    refuseVariable(
      variable,
      `${why}. If it is a comment, remove the line. If it is a passphrase, put all the secrets ` +
        'on one line, separated by commas (for example, OLD,NEW)',
    );
  }
  for (const [index, secret] of secrets.entries()) {
    if (isGeneratedKey(secret) && !isQuoted(secret) && faultOf(secret) === undefined) continue;
    const entry = entryOf(index, secrets);
    const why = `${entry} does not look like a generated key, but still grants access to the mesh`;
    const fix =
      'Remove any entry that is not a secret. To generate a key, run: npx lockmesh keygen';
    // Use a process warning, because there is no peer or logger yet.
    process.emitWarning(`Check ${variable}: ${why}. ${fix}.`);
  }
}

function isCommentLine(line: string): boolean {
  const entries = line.split(/\s*,\s*/).filter((entry) => entry !== '');
  return entries.some(isComment) || (/\s/.test(line) && !entries.every(isGeneratedKey));
}

function isComment(entry: string): boolean {
  // One base64 key in 4,096 starts with `//`. Its length is a multiple of 4, whereas a base64 key
  // that was commented out with `//` has two extra characters.
  const isBase64 = entry.length % 4 === 0 && /^\/\/(?![\da-f]+$)[a-z\d+/]{20,}=*$/i.test(entry);
  return /^([#;]|\/\/)/.test(entry) && !(isBase64 && isGeneratedKey(entry));
}

function checkOneLine(text: string, secrets: readonly string[], variable: string): void {
  if ([text, ...secrets].some(isQuoted)) {
    const fix =
      'Remove the quotes. If they are already part of the secret that your running peers use, ' +
      'first read "Secrets" in docs/api/lockmesh.env.md';
    refuseVariable(
      variable,
      `the secret is quoted, and the quotes would become part of it. ${fix}`,
    );
  }
  for (const [index, secret] of secrets.entries()) {
    const fault = faultOf(secret) ?? (secrets.length > 1 ? faultInList(secret, text) : undefined);
    if (fault !== undefined) refuseVariable(variable, `${entryOf(index, secrets)} ${fault}`);
  }
}

function entryOf(index: number, { length }: readonly string[]): string {
  return length > 1 ? `entry ${index + 1} of ${length}` : 'the secret';
}

function isQuoted(text: string): boolean {
  return /^(["'`]).*\1(\s+#.*)?$|^[‘“„].*[’”“]$/s.test(text);
}

function faultOf(secret: string): string | undefined {
  const [first = '', rest] = secret.split(/\s|;(?=\w{16}|$)|\\[nr](?=\w{16}|\\n|$)/, 2);
  if (rest !== undefined && /^[\w+/=-]{32,}$/.test(first) && isGeneratedKey(first)) {
    return (
      'is a key followed by other text. Remove the extra text. ' +
      'To list several keys, separate them with commas'
    );
  }
  return faults.find(([pattern]) => pattern.test(secret))?.[1];
}

/**
 * Detects a comment in a single-line list. Whitespace alone is not enough evidence, because the
 * list may contain passphrases.
 */
function faultInList(secret: string, list: string): string | undefined {
  if (/^#[a-z]+(-[a-z\d]+)*$/.test(secret)) return 'looks like a comment. Remove it';
  if (!/,\s/.test(list) || !/\s/.test(secret)) return undefined;
  if (!/[\w+/=-]{32}/.test(list) && !/[.!?]$|(^|\s)#/.test(secret)) return undefined;
  const fix =
    'If it is a comment, remove it. If it is a secret, you can skip this check by removing the ' +
    'spaces after the commas in the list';
  return `looks like a comment, but would be used as a secret. ${fix}`;
}
