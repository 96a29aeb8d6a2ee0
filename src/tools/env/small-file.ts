/**
 * Reads the file that an environment variable points to, with limits on size and time. The file may
 * be a pipe.
 */

import { isUtf8 } from 'node:buffer';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { ConfigError } from '../../peer/api/errors.ts';
import { codeOf } from '../../peer/api/thrown-values.ts';
import { describeDenial } from '../../peer/runtime/permission-model.ts';
import { type Environment, parsePath, readVariable, refuseVariable } from './values.ts';

/** Maximum wait for a pipe: long enough to unlock a password manager that writes to it. */
const waitMsMax = 30_000;
const pauseMs = 10;

/**
 * Returns the file's text, or `null` if the variable is unset. Errors include neither the path
 * nor a `cause`, because the variable may contain the secret instead of a path by mistake.
 */
export function readSmallFile(env: Environment, variable: string, bytesMax: number): string | null {
  const path = readVariable(env, variable);
  if (path === undefined) return null;
  let bytes: Buffer;
  try {
    bytes = readFirstBytes(parsePath(path, variable), bytesMax + 1, variable);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    const fix =
      describeDenial(error, 'read', 'that file') ??
      'Check that the file exists and that this process can read it';
    return refuseVariable(variable, `cannot read the file (${codeOf(error)}). ${fix}`);
  }
  if (bytes.length > bytesMax) {
    const limit = `${bytesMax.toLocaleString('en-US')} bytes`;
    refuseVariable(variable, `the file is larger than the limit of ${limit}. Check the path`);
  }
  // UTF-16 without a byte order mark can be valid UTF-8, with a NUL beside each ASCII character.
  // A PEM file's comments may have any encoding, because only its ASCII blocks are used.
  const isSecret = variable === 'LOCKMESH_SECRET_FILE';
  if (bytes.includes(0) || (isSecret && !isUtf8(bytes))) {
    const why =
      'the file is not UTF-8 text, or contains a NUL character. It may be binary, or UTF-16 ' +
      '(the default when you redirect output in Windows PowerShell)';
    const form = isSecret ? 'or generate a secret with: npx lockmesh keygen' : 'in PEM format';
    refuseVariable(variable, `${why}. Save it as UTF-8, ${form}`);
  }
  const text = bytes.toString();
  return text.trim() === '' ? refuseVariable(variable, 'the file is empty') : text;
}

function readFirstBytes(path: string, length: number, variable: string): Buffer {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    // A named pipe reports end-of-file until its writer opens it. A pipe that a shell provides
    // already has a writer, so its end-of-file is real.
    const isNamedPipe =
      fstatSync(file, { bigint: true }).isFIFO() && !/^\/(dev\/(fd|stdin)|proc)\b/.test(path);
    const buffer = Buffer.alloc(length);
    let filled = 0;
    let waitedMs = 0;
    while (filled < length) {
      const count = readAvailable(file, buffer.subarray(filled));
      if (count === 0 && (filled > 0 || !isNamedPipe)) break;
      filled += count ?? 0;
      if (count) continue;
      if (waitedMs >= waitMsMax) {
        const why = `timed out after ${waitMsMax / 1_000} s while reading from a pipe or device`;
        refuseVariable(variable, `${why}. Make sure the writer closes its end when it is done`);
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
      waitedMs += pauseMs;
    }
    return buffer.subarray(0, filled);
  } finally {
    closeSync(file);
  }
}

/** Returns the number of bytes read: 0 at end-of-file, or `null` if a pipe has no data yet. */
function readAvailable(file: number, buffer: Buffer): number | null {
  try {
    return readSync(file, buffer);
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return null;
    if (codeOf(error) === 'EOF') return 0; // a pipe on Windows
    throw error;
  }
}
