/**
 * Parses newline-delimited JSON, the format of traces and histories. Accepts any line endings and
 * byte order marks, because editors may add them.
 */

import { printable } from '../../peer/api/printable.ts';

/** One line of a file. The text after the last line break also counts as a line. */
export interface JsonLine {
  /** The line number, starting at 1. */
  readonly number: number;
  /** The text, without surrounding whitespace or a byte order mark. */
  readonly text: string;
}

export type ParsedLine =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly problem: string };

export function linesOf(text: string): readonly JsonLine[] {
  return text.split(/\r\n?|\n/).map((line, index) => ({ number: index + 1, text: line.trim() }));
}

/** Parses a line. On failure, `problem` completes a sentence whose subject is the line. */
export function parseLine(text: string): ParsedLine {
  let reason = 'The line contains too many arrays or objects to parse';
  try {
    if (!hasTooManyBrackets(text)) return { ok: true, value: JSON.parse(text) };
  } catch (error) {
    reason = printable((error as SyntaxError).message);
  }
  // Never quote text that is not JSON, because a shell glob may have matched a file with secrets.
  const isJson = /^\uFFFD*\0?[[{]/.test(text);
  const received = isJson
    ? `${shorten(text)}. ${hintFor(text) ?? reason}`
    : 'text that is not JSON';
  return { ok: false, problem: `must be a JSON object, received ${received}` };
}

/** Formats a value for an error message, truncated and safe to print. */
export function showValue(value: unknown): string {
  try {
    return shorten(
      typeof value === 'number' ? String(value) : (JSON.stringify(value) ?? 'nothing'),
    );
  } catch {
    return 'a value that is nested too deeply';
  }
}

function shorten(text: string): string {
  return printable(text.length <= 60 ? text : `${text.slice(0, 60)}…`);
}

/**
 * Whether a long line has at least one opening bracket per 12 characters. Such a line is never
 * valid. It is not parsed, because a parsed bracket takes fifty times its size in memory.
 */
function hasTooManyBrackets(text: string): boolean {
  if (text.length < 100_000) return false;
  const brackets = /[[{]/g;
  let left = text.length / 12;
  while (left > 0 && brackets.test(text)) left -= 1;
  return left <= 0;
}

function hintFor(text: string): string | null {
  if (/^\uFFFD*\0?\{\0/.test(text)) return 'The file is encoded as UTF-16. Convert it to UTF-8';
  if (text === '{' || text.startsWith('['))
    return 'Put each JSON object on a single line, for example with jq -c';
  if (text.endsWith('},')) return 'Remove the trailing comma';
  if (text.startsWith('{') && !text.endsWith('}')) return 'The line is truncated. Fix or remove it';
  return null;
}
