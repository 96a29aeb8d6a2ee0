/** Writes the files of `lockmesh trace`, and never over a recording. */

import {
  type BigIntStats,
  closeSync,
  fchmodSync,
  fstatSync,
  openSync,
  readSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { resolve } from 'node:path';
import { Failure } from './failure.ts';
import { decoderFor, isCompressed } from './recordings.ts';

export interface TraceFile {
  readonly flag: string;
  readonly path: string;
}

/** A second copy of each record would look like a broken guarantee. */
export function requireDistinct(inputs: readonly string[]): void {
  const identities = inputs.map(identityOf);
  const repeated = inputs.find((_, at) => identities.indexOf(identities[at] ?? '') < at);
  if (repeated === undefined) return;
  throw new Failure('usage', `The file ${repeated} is listed twice`, 'Pass each file only once.');
}

/** Of `--html *.ndjson`, the shell makes `--html a.ndjson b.ndjson`. */
export function requireWritable(files: readonly TraceFile[], inputs: readonly string[]): void {
  const uses = new Map(inputs.map((path) => [identityOf(path), 'is also an input']));
  for (const { flag, path } of files) {
    const identity = identityOf(path);
    const use =
      uses.get(identity) ?? (isRecording({ flag, path }, inputs) ? 'is a recording' : null);
    if (use !== null) {
      const mend = `Specify a new output file before the inputs: --${flag} NEW-FILE a.ndjson`;
      throw new Failure('usage', `--${flag} would overwrite ${path}, which ${use}`, mend);
    }
    uses.set(identity, `is also the output of --${flag}`);
  }
}

/** The file shows the names of locks, so only its owner may read it, as with a recording. */
export function writePrivately(path: string, parts: Iterable<string>): void {
  const file = openSync(path, 'w', 0o600);
  try {
    restrict(file);
    for (const part of parts) writeFileSync(file, part);
  } finally {
    closeSync(file);
  }
}

/** An existing file would keep its mode. A terminal or a pipe must keep it. */
function restrict(file: number): void {
  try {
    if (fstatSync(file, { bigint: true }).isFile()) fchmodSync(file, 0o600);
  } catch {
    // The file belongs to another user, or its file system has no modes.
  }
}

/** The same for all names of one file. */
function identityOf(path: string): string {
  const stats = path === '-' ? fstatSync(0, { bigint: true }) : statOf(path);
  return stats?.isFile() ? `${stats.dev} ${stats.ino}` : resolve(path);
}

function statOf(path: string): BigIntStats | undefined {
  return statSync(path, { bigint: true, throwIfNoEntry: false });
}

function isRecording({ flag, path }: TraceFile, inputs: readonly string[]): boolean {
  if (!statOf(path)?.isFile()) return false;
  // A peer that has just started has an empty file.
  if (flag !== 'out' && /\.(ndjson|jsonl)$/i.test(path)) return true;
  const head = headOf(path);
  if (isCompressed(head)) return true;
  const record = /^.{0,3}\{.*"(sequence|op)"\s*:.*/m.exec(decoderFor(head).ofChunk(head))?.[0];
  if (record === undefined) return false;
  // `--out` may replace what it wrote before. Peers record no causes.
  if (flag !== 'out' || !record.includes('"cause":')) return true;
  // A simulation records causes, too. If an input follows its name, a pattern may have matched it.
  const next = process.argv[process.argv.lastIndexOf(path) + 1];
  return record.includes('"at":') && inputs.some((input) => input === next);
}

function headOf(path: string): Buffer {
  const head = Buffer.alloc(65_536);
  const file = openSync(path, 'r');
  try {
    return head.subarray(0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}
