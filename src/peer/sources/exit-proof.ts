/**
 * Decides, for each operating system, whether a socket file that refuses connections proves that
 * its owner has exited (rule 13.13).
 */

import {
  closeSync,
  constants,
  existsSync,
  openSync,
  readdirSync,
  renameSync,
  unlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { codeOf } from '../api/thrown-values.ts';
import { ignoreErrors } from '../runtime/ignore-errors.ts';

/** One operating system's proof of exit. Each `socket` parameter is a socket file's path. */
export interface ExitProof {
  /** Whether other peers will be able to prove that this peer has exited. */
  readonly isOffered: boolean;
  /** Returns the state of the file's owner. The result is meaningful only after a failed dial. */
  ownerOf(socket: string): 'runs' | 'ended' | 'unknown';
  /** Creates or restores this peer's liveness file. Never throws. */
  keep?(socket: string, onError: (error: unknown) => void): void;
  /** Removes this peer's liveness file when the peer stops listening. */
  release?(socket: string): void;
  /**
   * Returns the running peers that are missing from `listed`, and deletes the liveness files that
   * exited peers have left behind.
   */
  findUnlisted?(directory: string, listed: readonly string[]): readonly string[];
}

/** On Linux, a socket file refuses connections only if its listener has closed. */
export const proofByRefusal: ExitProof = { isOffered: true, ownerOf: () => 'ended' };

/** On other systems, a full backlog also causes refusals, for example during a long pause. */
export const noProof: ExitProof = { isOffered: false, ownerOf: () => 'unknown' };

/** O_SHLOCK and O_EXLOCK on macOS. Node passes these flags through, but does not define them. */
const sharedLock = 0x10;
const exclusiveLock = 0x20;

const livenessFileName = /^[\da-f]{10}\.held$/;

/**
 * On macOS, a peer locks a liveness file next to its socket file, and the kernel releases the lock
 * when the process exits.
 */
export class LivenessFiles implements ExitProof {
  #file: number | null = null;
  /** Whether a test of this peer's own file showed that the disk or runtime ignores file locks. */
  #ignoresLocks = false;

  get isOffered(): boolean {
    return this.#file !== null;
  }

  ownerOf(socket: string): 'runs' | 'ended' | 'unknown' {
    if (this.#ignoresLocks) return 'unknown';
    const code = tryLock(livenessPathOf(socket));
    if (code === null) return 'ended';
    // After any error other than ENOENT, such as EMFILE, the owner may still be running.
    return code === 'ENOENT' ? 'unknown' : 'runs';
  }

  /** Recreates a missing liveness file, because macOS deletes old files in /tmp and $TMPDIR. */
  keep(socket: string, onError: (error: unknown) => void): void {
    const path = livenessPathOf(socket);
    if (this.#ignoresLocks || (this.#file !== null && existsSync(path))) return;
    // The kernel creates a file before locking it. Under its final name, the unlocked file would
    // look like proof of an exit.
    const temporary = `${path}.temp`;
    let unused: number | null = null;
    try {
      const { O_CREAT, O_NONBLOCK, O_RDWR } = constants;
      unused = openSync(temporary, O_CREAT | O_RDWR | O_NONBLOCK | exclusiveLock, 0o600);
      const code = tryLock(temporary);
      this.#ignoresLocks = code === null;
      if (code !== 'EAGAIN') return onError(lockTestError(code));
      renameSync(temporary, path);
      [this.#file, unused] = [unused, this.#file];
    } catch (error) {
      // These two codes mean that locks are unsupported. After any other error, the next call
      // retries.
      this.#ignoresLocks = codeOf(error) === 'ENOTSUP' || codeOf(error) === 'EINVAL';
      onError(error);
    } finally {
      remove(temporary);
      if (unused !== null) closeSync(unused);
    }
  }

  release(socket: string): void {
    if (this.#file === null) return;
    remove(livenessPathOf(socket));
    closeSync(this.#file);
    this.#file = null;
  }

  /**
   * Finds peers by their liveness files, because a peer that ignores those files may have deleted a
   * paused peer's socket file, which the paused peer cannot restore.
   */
  findUnlisted(directory: string, listed: readonly string[]): readonly string[] {
    return readdirSync(directory).flatMap((entry) => {
      const name = entry.replace(/held$/, 'sock');
      const socket = join(directory, name);
      if (!livenessFileName.test(entry) || listed.includes(name)) return [];
      const owner = this.ownerOf(socket);
      if (owner === 'ended' && !existsSync(socket)) remove(join(directory, entry));
      return owner === 'runs' ? name : [];
    });
  }
}

function livenessPathOf(socket: string): string {
  return socket.replace(/sock$/, 'held');
}

/** Tests a file's lock. Returns `null` if the file is unlocked, and otherwise the error code. */
function tryLock(path: string): unknown {
  try {
    closeSync(openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | sharedLock));
    return null;
  } catch (error) {
    return codeOf(error);
  }
}

function lockTestError(code: unknown): Error {
  if (code === null) return new Error('the disk or the JavaScript runtime ignores file locks');
  return Object.assign(new Error(`the test of the file lock failed with ${code}`), { code });
}

function remove(path: string): void {
  // Another peer may have deleted the file, or this process may have read-only access.
  ignoreErrors(() => unlinkSync(path));
}
