/** What a system knows about the owner of a socket file that refuses (rule 13.13). */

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
import { codeOf } from '../api/words.ts';

/** Each `socket` is the path of a socket file. */
export interface EndProof {
  /** Whether other peers can prove the end of this peer. */
  readonly isOffered: boolean;
  /** Means something only after a dial has failed. */
  ownerOf(socket: string): 'runs' | 'ended' | 'unknown';
  /** Makes or restores this peer's proof. Never throws. */
  keep?(socket: string): void;
  /** This peer listens no more. */
  release?(socket: string): void;
  /** The names of running peers that are not `listed`. Deletes the proofs of the other ones. */
  findUnlisted?(folder: string, listed: readonly string[]): readonly string[];
}

/** On Linux, only the file of an ended listener refuses. */
export const byRefusal: EndProof = { isOffered: true, ownerOf: () => 'ended' };

/** On other systems, a full backlog refuses too, as after a long pause. */
export const noProof: EndProof = { isOffered: false, ownerOf: () => 'unknown' };

/** O_SHLOCK and O_EXLOCK of macOS. Node passes them on, but has no names for them. */
const sharedLock = 0x10;
const exclusiveLock = 0x20;

const heldName = /^[\da-f]{10}\.held$/;

/**
 * On macOS, a peer also locks a file beside its socket file. The kernel frees that lock when the
 * process ends. A peer of 0.2.0 or earlier has no such file.
 */
export class HeldFiles implements EndProof {
  #file: number | null = null;
  /** Whether this disk or runtime has failed the test of the own file. */
  #ignoresLocks = false;

  get isOffered(): boolean {
    return this.#file !== null;
  }

  ownerOf(socket: string): 'runs' | 'ended' | 'unknown' {
    if (this.#ignoresLocks) return 'unknown';
    const code = tryLock(heldPathOf(socket));
    if (code === null) return 'ended';
    // Any other error, such as EMFILE, leaves it possible that the owner runs.
    return code === 'ENOENT' ? 'unknown' : 'runs';
  }

  /** macOS deletes old files in /tmp and $TMPDIR. */
  keep(socket: string): void {
    const path = heldPathOf(socket);
    if (this.#ignoresLocks || (this.#file !== null && existsSync(path))) return;
    // The kernel creates a file before it locks it. Under its final name, that would show an end.
    const temporary = `${path}.temp`;
    let unused: number | null = null;
    try {
      const { O_CREAT, O_NONBLOCK, O_RDWR } = constants;
      unused = openSync(temporary, O_CREAT | O_RDWR | O_NONBLOCK | exclusiveLock, 0o600);
      const code = tryLock(temporary);
      this.#ignoresLocks = code === null;
      if (code !== 'EAGAIN') return;
      renameSync(temporary, path);
      [this.#file, unused] = [unused, this.#file];
    } catch (error) {
      // After any other error, the next call tries again.
      this.#ignoresLocks = codeOf(error) === 'ENOTSUP' || codeOf(error) === 'EINVAL';
    } finally {
      remove(temporary);
      if (unused !== null) closeSync(unused);
    }
  }

  release(socket: string): void {
    if (this.#file === null) return;
    remove(heldPathOf(socket));
    closeSync(this.#file);
    this.#file = null;
  }

  /** An older peer deletes the socket file of a paused peer, which cannot restore it. */
  findUnlisted(folder: string, listed: readonly string[]): readonly string[] {
    return readdirSync(folder).flatMap((held) => {
      const name = held.replace(/held$/, 'sock');
      const socket = join(folder, name);
      if (!heldName.test(held) || listed.includes(name)) return [];
      const owner = this.ownerOf(socket);
      if (owner === 'ended' && !existsSync(socket)) remove(join(folder, held));
      return owner === 'runs' ? name : [];
    });
  }
}

function heldPathOf(socket: string): string {
  return socket.replace(/sock$/, 'held');
}

/** @returns `null` if no process holds the file, or else the code of the error */
function tryLock(path: string): unknown {
  try {
    closeSync(openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | sharedLock));
    return null;
  } catch (error) {
    return codeOf(error);
  }
}

function remove(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // Another peer was first, or this process may only read.
  }
}
