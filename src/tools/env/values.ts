/**
 * Validates environment variables, and parses them into names, numbers, durations, booleans, paths
 * and lists.
 */

import { isIPv6 } from 'node:net';
import { ConfigError } from '../../peer/api/errors.ts';
import { describeValue } from '../../peer/api/words.ts';
import { isPlaceholder } from '../../peer/options/placeholder.ts';

/** Environment variables by name, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * A parser for one variable. It may return an invalid string unchanged, so that option validation
 * rejects the string and shows it in the error.
 */
export type Parser = (text: string, variable: string) => unknown;

const msByUnit: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
};

/** @throws {ConfigError} always */
export function refuseVariable(variable: string, why: string): never {
  throw new ConfigError(`Check ${variable}: ${why}`, { field: variable });
}

/**
 * Returns the trimmed value. Rejects an empty variable, because that usually comes from a template
 * with a missing value.
 */
export function readText(env: Environment, variable: string): string | undefined {
  const text = env[variable]?.trim();
  if (text !== undefined && /.LOCKMESH_[A-Z_]{1,40}=/s.test(text)) {
    refuseVariable(
      variable,
      'the value contains another variable assignment. Put each variable on its own line, ' +
        'with LF or CRLF line endings',
    );
  }
  if (text !== '') return text;
  return refuseVariable(variable, 'the variable is empty. Give it a value, or unset it');
}

/**
 * Returns the trimmed value, and rejects quotes, comments and placeholders that a shell or template
 * should have removed. They are not stripped, because a deployed peer may already use them as part
 * of its state file path. Errors never show the value, because it may be a secret in the wrong
 * variable.
 */
export function readVariable(env: Environment, variable: string): string | undefined {
  const text = readText(env, variable);
  if (text === undefined) return undefined;
  if (/^["'`‘“„]|["'`’”]$/.test(text)) {
    refuseVariable(
      variable,
      'the value is quoted (docker --env-file does not strip quotes). Remove the quotes',
    );
  }
  if (/\s#/.test(text)) {
    refuseVariable(variable, 'the value contains a comment. Move the comment to its own line');
  }
  if (isPlaceholder(text) || /\$[{(]|\{\{|<no value>|<nil>/.test(text)) {
    const fix = 'Check the template or script that sets this variable';
    refuseVariable(
      variable,
      `the value contains an unexpanded placeholder, such as $NAME or <no value>. ${fix}`,
    );
  }
  return text;
}

/**
 * Splits a list at commas and line breaks. Rejects an empty comma-separated entry, because it may
 * come from a template with a missing value.
 */
export function parseList(text: string, variable: string): string[] {
  const parts = text.split(',');
  const empty = parts.findIndex((part) => part.trim() === '');
  if (empty >= 0) {
    const where = empty === parts.length - 1 ? 'ends with a comma' : 'has an empty entry';
    refuseVariable(variable, `the list ${where}. Add the missing entry, or remove the comma`);
  }
  const entries = text.split(/[,\n]/).map((entry) => entry.trim());
  return entries.filter((entry) => entry !== '');
}

export function parseWord(text: string): string {
  return text.toLowerCase();
}

/**
 * Parses a number, including exponent notation, because Helm writes a million as `1e+06`. Returns a
 * word, such as `majority`, in lowercase.
 */
export function parseNumber(text: string, variable: string): number | string {
  if (/^[1-9]\d{0,2}([.,'’\s]\d{3})+$|^\d+,\d+$/.test(text)) {
    const fix = 'Omit thousands separators and use a period for decimals, as in 100000 or 1.5';
    refuseVariable(variable, `the number ${describeValue(text)} is ambiguous. ${fix}`);
  }
  if (/^infinity$/i.test(text)) return Infinity;
  if (/^\d+(_\d{3})*(\.\d+)?(e[+-]?\d{1,2})?$/i.test(text)) return Number(text.replaceAll('_', ''));
  return /^[a-z]+$/i.test(text) ? parseWord(text) : text;
}

/** Parses a duration, such as `10s`, into milliseconds. */
export function parseDuration(text: string, variable: string): number {
  const [, amount = text, unit = 'ms'] = /^(.*\d) ?(ms|s|m|min|h)$/.exec(text) ?? [];
  const number = parseNumber(amount, variable);
  // Round away floating-point error: 1.1 * 3600000 is not an integer.
  if (typeof number === 'number') return Number((number * (msByUnit[unit] ?? 1)).toPrecision(15));
  const fix = 'Use a value such as 5000, 500ms, 10s, 2m or 1h';
  return refuseVariable(variable, `invalid duration ${describeValue(text)}. ${fix}`);
}

export function parseBoolean(text: string): boolean | string {
  if (/^(true|yes|on|1)$/i.test(text)) return true;
  return /^(false|no|off|0)$/i.test(text) ? false : text;
}

/** Removes the brackets around an IPv6 address. URLs need them, but `listen` takes none. */
export function parseHost(text: string): string {
  const inner = text.slice(1, -1);
  return text === `[${inner}]` && isIPv6(inner) ? inner : text;
}

/**
 * Validates a file path. Errors omit the path, which may be a misplaced secret, unless it is a
 * keyword such as `false`.
 */
export function parsePath(text: string, variable: string): string {
  if (/^(~|\$\w|%\w|undefined[/\\])|\/\$[A-Z_]|%[A-Z_]+%/.test(text)) {
    const why = 'the path contains an unexpanded ~ or variable';
    refuseVariable(variable, `${why}. Use the full path`);
  }
  if (/[\p{Cc}\p{Cf}\uFFFD]/u.test(text)) {
    const fix =
      'Retype the path with forward slashes (\\n inside double quotes can become a line break). ' +
      'If you set the variable in a file, save that file as UTF-8';
    refuseVariable(variable, `the path contains a line break or non-printing character. ${fix}`);
  }
  if (parseBoolean(text) !== text || /^(null|none|stdout|stderr|-)$/i.test(text)) {
    const fix =
      'If you do not need a file, unset the variable. ' +
      `To use a file named "${text}", set the variable to ./${text}`;
    refuseVariable(variable, `the value must be a file path, received "${text}". ${fix}`);
  }
  return text;
}

/**
 * Validates a discovery source: a DNS name with a port, a directory, or a Kubernetes pod selector.
 * A selector is not checked as a path, although its label key may contain a slash.
 */
export function parseSource(text: string, variable: string): string {
  if (!/[/\\]/.test(text) || text.startsWith('kubernetes:')) return text;
  return parseHomePath(text, variable);
}

/** Validates a path that may start with `~/`, which the peer expands to the home directory. */
export function parseHomePath(text: string, variable: string): string {
  parsePath(text.replace(/^~(?=[/\\])/, ''), variable);
  return text;
}

/** Parses a trace file path. The value `false` disables a trace that the code has enabled. */
export function parseTrace(text: string, variable: string): string | undefined {
  return parseBoolean(text) === false ? undefined : parsePath(text, variable);
}
