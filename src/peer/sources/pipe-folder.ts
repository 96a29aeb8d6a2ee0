/**
 * The folder on Windows, where Node has no socket files (rule 13.13). Each peer listens on a named
 * pipe, and holds a file of that name open without sharing it. No other process can open or delete
 * a held file, and the kernel frees it when its process ends.
 *
 * Only the file says whether a peer runs. A pipe never refuses, it is also missing for a peer in
 * another container, and any program may take the name of an ended pipe.
 */

import {
  closeSync,
  constants,
  fstatSync,
  openSync,
  readdirSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { connect, Socket } from 'node:net';
import { join } from 'node:path';
import { codeOf } from '../api/words.ts';
import type { DiscoverySource, SourceAnswer } from '../runtime/discovery-source.ts';
import { isMainThread, monotonicNow, randomHex } from '../runtime/node-runtime.ts';
import { atExit } from '../runtime/process-exit.ts';
import type { Listener } from '../runtime/transport.ts';
import { asRunning, refusalBy } from '../sockets/dial-cause.ts';
import { unmocked } from '../sockets/unmocked.ts';
import type { SocketFiles } from '../sockets/websocket-transport.ts';
import { nextTurn } from './answer-time.ts';
import {
  FolderError,
  folderErrorOf,
  makeFolder,
  socketName,
  startErrorOf,
} from './folder-checks.ts';
import { realPathOf } from './system-files.ts';

/** UV_FS_O_EXLOCK of libuv. Node passes it on, but has no name for it. */
const unshared = 0x1000_0000;

/** A `marked` file is free, but the work of its owner may go on (rule 13.16). */
type FileState = 'held' | 'free' | 'marked' | 'missing';

export class PipeFolder implements DiscoverySource, SocketFiles {
  /** The file of a thread closes before its process ends. */
  readonly showsOwnEnd: boolean = isMainThread;
  readonly #path: string;
  /** Since when each file is known to be free. It stays a while, as a proof for other voters. */
  readonly #refusing = new Map<string, number>();

  constructor(path: string) {
    this.#path = path;
  }

  addressesOf(url: string): readonly string[] {
    return [url.slice('ws://'.length)];
  }

  async showsEndOf(name: string): Promise<boolean> {
    try {
      return this.#probe(name) === 'free';
    } catch {
      return false;
    }
  }

  removeRefusing(ageMs: number): void {
    for (const [name, since] of this.#refusing) {
      if (monotonicNow() - since < ageMs) continue;
      this.#remove(name);
      this.#refusing.delete(name);
    }
  }

  async list(): Promise<SourceAnswer> {
    await nextTurn();
    try {
      this.#checkLocal(this.#path);
      const files = readdirSync(this.#path, { withFileTypes: true });
      const names = files.filter((entry) => !entry.isDirectory()).map(({ name }) => name);
      return { list: names.filter((name) => socketName.test(name) && !this.#refusing.has(name)) };
    } catch (error) {
      throw folderErrorOf(this.#path, error);
    }
  }

  /**
   * The pipe comes before the file, and ends after it. So the pipe of a held file is its owner's.
   *
   * @throws {ConfigError} if the folder is unfit
   */
  async listen(open: (path: string) => Promise<Listener>): Promise<Listener> {
    const name = `${randomHex(5)}.sock`;
    let pipe: Listener | undefined;
    try {
      this.#checkLocal(this.#path);
      makeFolder(this.#path, this.#path);
      this.#checkLocal(realPathOf(this.#path));
      pipe = await open(pipeOf(name));
      const release = this.#hold(name);
      return {
        url: `ws://${name}`,
        close: async () => {
          release();
          await pipe?.close();
        },
      };
    } catch (error) {
      await pipe?.close();
      throw startErrorOf(this.#path, error);
    }
  }

  connect(name: string): Socket {
    if (this.#probe(name) !== 'held') return new Socket().destroy(refusalBy(name));
    return unmocked(() => connect(pipeOf(name))).once('error', asRunning);
  }

  /** A server frees the files of a machine that it cannot reach, while their processes run. */
  #checkLocal(path: string): void {
    if (!/^\\\\(?![?.]\\[a-z]:)/i.test(path)) return;
    const fault =
      'is on a network drive, but single-host mode does not work across hosts. Choose a ' +
      'directory on a local disk. To run across hosts, set the "discover" option to a DNS name.';
    throw new FolderError(this.#path, fault);
  }

  /** @returns frees and deletes the file */
  #hold(name: string): () => void {
    const { O_CREAT, O_EXCL, O_RDWR } = constants;
    let file: number | null = openSync(
      join(this.#path, name),
      O_CREAT | O_EXCL | O_RDWR | unshared,
    );
    const stopExitHook = atExit(({ leavesWork }) => leavesWork && file !== null && mark(file));
    const release = (): void => {
      if (file === null) return;
      stopExitHook();
      // The process goes on, and the deletion may fail.
      mark(file);
      closeSync(file);
      file = null;
      this.#remove(name);
    };
    try {
      if (this.#probe(name) === 'held') return release;
      const fault =
        'cannot be used because the file system or the JavaScript runtime does not support ' +
        'exclusive file access, which lockmesh needs to detect running processes. Run the ' +
        'process with Node.js, and choose a directory on a local NTFS disk, such as ' +
        '~/.billing-locks.';
      throw new FolderError(this.#path, fault);
    } catch (error) {
      release();
      throw error;
    }
  }

  /** The name may come from another peer, so it is checked. @throws if the file shows nothing */
  #probe(name: string): FileState {
    if (!socketName.test(name)) throw new Error('the address is not the name of a socket file');
    const state = stateOf(join(this.#path, name));
    const isFree = state === 'free' || state === 'marked';
    if (isFree && !this.#refusing.has(name)) this.#refusing.set(name, monotonicNow());
    return state;
  }

  #remove(name: string): void {
    try {
      unlinkSync(join(this.#path, name));
    } catch {
      // Another peer was first. Or a virus scanner has the file open, and a later peer deletes it.
    }
  }
}

/** Without the folder's path, which has many spellings on Windows. */
function pipeOf(name: string): string {
  return `\\\\.\\pipe\\lockmesh-${name}`;
}

function stateOf(path: string): FileState {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if (codeOf(error) === 'EBUSY') return 'held';
    if (codeOf(error) === 'ENOENT') return 'missing';
    throw error;
  }
  try {
    return fstatSync(file, { bigint: true }).size === 0n ? 'free' : 'marked';
  } finally {
    closeSync(file);
  }
}

function mark(file: number): void {
  try {
    // NTFS keeps one byte within the file's entry, so this also works on a full disk.
    writeSync(file, '1');
  } catch {
    // The disk is gone, so no other peer can read the file either.
  }
}
