/**
 * All that the commands print passes here, so no name can control the terminal.
 */

import { printable, printableJson } from '../../peer/api/printable.ts';
import type { Line, Tone } from '../report/line.ts';

export type Lines = readonly (Line | string)[];

/** The result of a command, for people and for programs. */
export interface Answer {
  /** 0: yes. 1: no. 2: the call is invalid. 3: there is no answer. */
  readonly exitCode: 0 | 1 | 2 | 3;
  readonly lines: Lines;
  readonly json: object;
}

export interface OutputFlags {
  readonly json?: true;
}

const styles: Record<Tone, number> = {
  bad: 31,
  dim: 2,
  good: 32,
  plain: 0,
  strong: 1,
  warning: 33,
};

export function printAnswer({ exitCode, lines, json }: Answer, flags: OutputFlags): void {
  process.exitCode = exitCode;
  if (flags.json) printJson(json);
  else print(lines);
}

export function print(lines: Lines, stream: NodeJS.WriteStream = process.stdout): void {
  stream.write(lines.map((line) => `${paint(line, stream)}\n`).join(''));
}

export function printJson(value: object): void {
  process.stdout.write(`${printableJson(value)}\n`);
}

export function paint(line: Line | string, stream: NodeJS.WriteStream = process.stdout): string {
  if (typeof line === 'string') return printable(line);
  const text = printable(line.text);
  return line.tone !== 'plain' && hasColour(stream)
    ? `\x1b[${styles[line.tone]}m${text}\x1b[0m`
    : text;
}

/** Whether the stream is a terminal that understands escape sequences. */
export function isScreen(stream: NodeJS.WriteStream = process.stdout): boolean {
  return stream.isTTY === true && process.env.TERM !== 'dumb';
}

export function hasColour(stream: NodeJS.WriteStream = process.stdout): boolean {
  return isScreen(stream) && !process.env.NO_COLOR;
}

/**
 * Node makes a pipe non-blocking when it opens it, for all processes that share the pipe. The
 * command of another `lockmesh run` then fails with EAGAIN. Node has no public call to undo that.
 */
export function keepOutputBlocking(): void {
  for (const name of ['stdout', 'stderr'] as const) {
    Reflect.get(process[name], '_handle')?.setBlocking?.(true);
  }
}

/** Ends quietly when a reader such as `head` has read enough. */
export function exitWhenOutputFails(): void {
  process.stderr.on('error', () => {}); // there is no other place to report this
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
    if (code === 'EPIPE') process.exit();
    print([`Cannot write the output: ${code}. Check that stdout is writable.`], process.stderr);
    process.exit(3);
  });
}
