/** Lines of JSON, the text format of traces and histories, in the forms that editors save. */

import { printable } from '../peer/api/printable.ts';

/** The text after the last line end is a line, too. */
export interface JsonLine {
  /** From 1. */
  readonly number: number;
  /** Without spaces or a byte order mark around it. */
  readonly text: string;
}

export type ParsedLine =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly problem: string };

export const lineEnd: RegExp = /\r\n?|\n/;

export function linesOf(text: string): readonly JsonLine[] {
  return text.split(lineEnd).map((line, index) => ({ number: index + 1, text: line.trim() }));
}

/** `problem` continues a sentence about the line. */
export function parseLine(text: string): ParsedLine {
  let reason = 'The line contains too many arrays or objects to parse';
  try {
    if (!isDense(text)) return { ok: true, value: JSON.parse(text) };
  } catch (error) {
    reason = printable((error as SyntaxError).message);
  }
  // Other text may be a secret file that a pattern of the shell has matched.
  const isJson = /^\uFFFD*\0?[[{]/.test(text);
  const received = isJson
    ? `${shorten(text)}. ${hintFor(text) ?? reason}`
    : 'text that is not JSON';
  return { ok: false, problem: `must be a JSON object, received ${received}` };
}

/** A value for a message: short, and safe to print. */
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

/** Parsed brackets take fifty times their size. No record has that many, so none is parsed. */
function isDense(text: string): boolean {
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
