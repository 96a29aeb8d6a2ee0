/**
 * How the text of a variable becomes a value: a name, a number, a time, a switch, a path or a list.
 */

import { isIPv6 } from 'node:net';
import { ConfigError } from '../../peer/api/errors.ts';
import { describeValue } from '../../peer/api/words.ts';
import { isPlaceholder } from '../../peer/options/placeholder.ts';

/** Environment variables by name, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** May leave an invalid text unchanged, so that the check of the option refuses and shows it. */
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

/** Refuses an empty variable, because that is usually a template with a missing value. */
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
 * Refuses what a shell or a template should have removed. A repair would give a running peer
 * another state file. No error shows the text, which may be a secret in the wrong variable.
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
    const mend = 'Check the template or script that sets this variable';
    refuseVariable(
      variable,
      `the value contains an unexpanded placeholder, such as $NAME or <no value>. ${mend}`,
    );
  }
  return text;
}

/** Splits at commas and line breaks. An empty entry may be a template with a missing value. */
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

/** Helm writes a million as `1e+06`. A word, such as `majority`, comes back in lower case. */
export function parseNumber(text: string, variable: string): number | string {
  if (/^[1-9]\d{0,2}([.,'’\s]\d{3})+$|^\d+,\d+$/.test(text)) {
    const mend = 'Omit thousands separators and use a period for decimals, as in 100000 or 1.5';
    refuseVariable(variable, `the number ${describeValue(text)} is ambiguous. ${mend}`);
  }
  if (/^infinity$/i.test(text)) return Infinity;
  if (/^\d+(_\d{3})*(\.\d+)?(e[+-]?\d{1,2})?$/i.test(text)) return Number(text.replaceAll('_', ''));
  return /^[a-z]+$/i.test(text) ? parseWord(text) : text;
}

/** Returns milliseconds. */
export function parseTime(text: string, variable: string): number {
  const [, amount = text, unit = 'ms'] = /^(.*\d) ?(ms|s|m|min|h)$/.exec(text) ?? [];
  const number = parseNumber(amount, variable);
  // 1.1 * 3600000 is not whole in floating point.
  if (typeof number === 'number') return Number((number * (msByUnit[unit] ?? 1)).toPrecision(15));
  const mend = 'Use a value such as 5000, 500ms, 10s, 2m or 1h';
  return refuseVariable(variable, `invalid duration ${describeValue(text)}. ${mend}`);
}

export function parseSwitch(text: string): boolean | string {
  if (/^(true|yes|on|1)$/i.test(text)) return true;
  return /^(false|no|off|0)$/i.test(text) ? false : text;
}

/** A URL has an IPv6 address in brackets, and `listen` has it without. */
export function parseHost(text: string): string {
  const inner = text.slice(1, -1);
  return text === `[${inner}]` && isIPv6(inner) ? inner : text;
}

/** No error shows the path, which may be a secret by mistake. */
export function parsePath(text: string, variable: string): string {
  if (/^(~|\$\w|%\w|undefined[/\\])|\/\$[A-Z_]|%[A-Z_]+%/.test(text)) {
    const why = 'the path contains an unexpanded ~ or variable';
    refuseVariable(variable, `${why}. Use the full path`);
  }
  if (/[\p{Cc}\p{Cf}\uFFFD]/u.test(text)) {
    const mend =
      'Retype the path with forward slashes (\\n inside double quotes can become a line break). ' +
      'If you set the variable in a file, save that file as UTF-8';
    refuseVariable(variable, `the path contains a line break or non-printing character. ${mend}`);
  }
  if (parseSwitch(text) !== text || /^(null|none|stdout|stderr|-)$/i.test(text)) {
    const mend =
      'If you do not need a file, unset the variable. ' +
      `To use a file named "${text}", set the variable to ./${text}`;
    refuseVariable(variable, `the value must be a file path, received "${text}". ${mend}`);
  }
  return text;
}

/** A DNS name with a port, a folder, or pods. The key of a label may have a slash. */
export function parseSource(text: string, variable: string): string {
  if (!/[/\\]/.test(text) || text.startsWith('kubernetes:')) return text;
  // The peer itself replaces this ~ with the home.
  parsePath(text.replace(/^~(?=[/\\])/, ''), variable);
  return text;
}

/** `false` turns off a trace that the code asks for. */
export function parseTrace(text: string, variable: string): string | undefined {
  return parseSwitch(text) === false ? undefined : parsePath(text, variable);
}
