/** Defines the error for a failed CLI command, reported as one line on stderr and an exit code. */

import { messageOf } from '../../peer/api/thrown-values.ts';
import { type OutputFlags, print, printJson } from './output.ts';

const exitCodes = {
  'not-taken': 1,
  usage: 2,
  refused: 3,
  unreachable: 3,
  failed: 3,
  // The codes for `run` follow sysexits.h and shell conventions. They are high because the user's
  // command may exit with a low code.
  'no-mesh': 69,
  held: 75,
  lost: 76,
  'not-executable': 126,
  'not-found': 127,
} as const;

export class Failure extends Error {
  readonly code: keyof typeof exitCodes;
  /** The suggested fix, as a sentence. */
  readonly fix: string;

  constructor(code: Failure['code'], what: string, fix: string) {
    super(/[.?]$/.test(what) ? what : `${what}.`);
    this.code = code;
    this.fix = fix;
  }
}

export function printFailure(error: unknown, flags: OutputFlags): void {
  const { code, message, fix } =
    error instanceof Failure
      ? error
      : new Failure('failed', `The command failed: ${messageOf(error)}`, 'Run it again.');
  process.exitCode = exitCodes[code];
  print([`${message} ${fix}`], process.stderr);
  if (flags.json) printJson({ error: { code, what: message, mend: fix } });
}
