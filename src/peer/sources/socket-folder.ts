/**
 * A folder in which each peer listens on its own socket file (rule 13.18). A peer's address is the
 * name of its file. All file calls are synchronous: they are short on a local disk, and a busy
 * thread pool must not delay the return of a deleted file.
 */

import { chmodSync, lstatSync, readdirSync, renameSync, unlinkSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { ConfigError } from '../api/errors.ts';
import { randomHex } from '../runtime/node-runtime.ts';
import { nodeTimers } from '../runtime/node-timers.ts';
import type { Listener } from '../runtime/transport.ts';
import type { SocketFiles } from '../sockets/websocket-transport.ts';
import { checkPath, folderErrorOf, prepareFolder } from './folder-checks.ts';

const socketName = /^[\da-f]{10}\.sock$/;
const temporaryName = /^[\da-f]{10}\.temp$/;

/** From one check of a voter's file to the next. A founder waits for longer than this. */
const checkMs = 100;

/** A running peer renames its temporary file within milliseconds. */
const temporaryMsMax = 60_000;

type Open = (path: string) => Promise<Listener>;

export class SocketFolder implements SocketFiles {
  readonly #path: string;
  readonly #name = `${randomHex(5)}.sock`;
  /** `null` unless this peer listens. */
  #own: OwnFile | null = null;
  /** Runs only in a voter. Hundreds of members would keep the machine busy. */
  #timer: NodeJS.Timeout | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** Also rejects if this peer cannot restore its own file, so that the log has the reason. */
  async list(): Promise<readonly string[]> {
    try {
      checkPath(this.#path, this.#name);
      await this.#own?.keep();
      return this.#sockets(socketName);
    } catch (error) {
      throw folderErrorOf(this.#path, error);
    }
  }

  stayListed(isVoter: boolean): void {
    // The next `list` reports a fault.
    const keep = (): void => void this.#own?.keep().catch(() => {});
    keep();
    if (isVoter) this.#timer ??= nodeTimers.setInterval(keep, checkMs).unref();
    else {
      nodeTimers.clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  /** @throws {ConfigError} if the folder is unfit */
  async listen(open: Open): Promise<Listener> {
    const own = new OwnFile(this.#path, this.#name, open);
    try {
      checkPath(this.#path, this.#name);
      await own.keep();
      this.#removeLeftOvers();
    } catch (error) {
      await own.close();
      const { message, cause } = folderErrorOf(this.#path, error);
      throw new ConfigError(`Cannot create peer: ${message}`, { field: 'discover', cause });
    }
    this.#own = own;
    return {
      url: `ws://${this.#name}`,
      close: () => {
        this.#own = null;
        this.stayListed(false);
        return own.close();
      },
    };
  }

  /** The name may come from another peer, so it is checked. */
  connect(name: string): Socket {
    if (!socketName.test(name)) throw new Error('the address is not the name of a socket file');
    const path = join(this.#path, name);
    return connect(path).once('error', (error: NodeJS.ErrnoException) => {
      // A file gets its name only after `listen`, so its process has ended. No name is used twice.
      if (error.code === 'ECONNREFUSED') removeSocket(path);
    });
  }

  #sockets(pattern: RegExp): readonly string[] {
    return readdirSync(this.#path, { withFileTypes: true })
      .filter((entry) => entry.isSocket() && pattern.test(entry.name))
      .map(({ name }) => name);
  }

  /** A process that is killed between `listen` and the rename leaves its temporary file. */
  #removeLeftOvers(): void {
    // The own file is new, so it has the time of the file system.
    const nowMs = lstatSync(join(this.#path, this.#name)).mtimeMs;
    for (const name of this.#sockets(temporaryName)) {
      const path = join(this.#path, name);
      const stats = lstatSync(path, { throwIfNoEntry: false });
      if (stats && nowMs - stats.mtimeMs > temporaryMsMax) removeSocket(path);
    }
  }
}

/** The socket file of this peer. A deleted file cannot be linked again: it needs a new listener. */
class OwnFile {
  readonly #folder: string;
  readonly #path: string;
  readonly #open: Open;
  #placed: { readonly listener: Listener; readonly inode: number } | null = null;
  #placing: Promise<void> | null = null;

  constructor(folder: string, name: string, open: Open) {
    this.#folder = folder;
    this.#path = join(folder, name);
    this.#open = open;
  }

  /** Resolves once the file is in its place. */
  async keep(): Promise<void> {
    if (
      this.#placed &&
      lstatSync(this.#path, { throwIfNoEntry: false })?.ino === this.#placed.inode
    )
      return;
    this.#placing ??= this.#place().finally(() => {
      this.#placing = null;
    });
    await this.#placing;
  }

  async #place(): Promise<void> {
    prepareFolder(this.#folder);
    // Between `bind` and `listen`, a file refuses. Under its final name, a peer would delete it.
    const temporary = join(this.#folder, `${randomHex(5)}.temp`);
    const listener = await this.#open(temporary);
    let unused: Listener | undefined = listener;
    try {
      chmodSync(temporary, 0o600);
      const inode = lstatSync(temporary).ino;
      renameSync(temporary, this.#path);
      unused = this.#placed?.listener;
      this.#placed = { listener, inode };
    } finally {
      await unused?.close();
    }
  }

  async close(): Promise<void> {
    if (this.#placing !== null) await this.#placing.catch(() => {});
    removeSocket(this.#path);
    await this.#placed?.listener.close();
  }
}

function removeSocket(path: string): void {
  try {
    if (lstatSync(path).isSocket()) unlinkSync(path);
  } catch {
    // Another peer was first, or this process may only read. A file that stays does no harm.
  }
}
