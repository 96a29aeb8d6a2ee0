/**
 * A folder in which each peer listens on its own socket file (rule 13.13). A peer's address is the
 * name of its file. All file calls are synchronous: they are short on a local disk, and a busy
 * thread pool must not delay the return of a deleted file.
 *
 * Each stat has `bigint: true`. After any other stat of a socket, Node's module loader stops
 * following links (nodejs/node#51142).
 */

import {
  type BigIntStats,
  chmodSync,
  type Dirent,
  existsSync,
  lstatSync,
  readdirSync,
  renameSync,
  unlinkSync,
} from 'node:fs';
import { connect, type Socket } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { codeOf } from '../api/words.ts';
import type { DiscoverySource, SourceAnswer } from '../runtime/discovery-source.ts';
import { isMainThread, monotonicNow, randomHex } from '../runtime/node-runtime.ts';
import { nodeTimers } from '../runtime/node-timers.ts';
import { atExit } from '../runtime/process-exit.ts';
import type { Listener } from '../runtime/transport.ts';
import { asRunning } from '../sockets/dial-cause.ts';
import { unmocked } from '../sockets/unmocked.ts';
import type { SocketFiles } from '../sockets/websocket-transport.ts';
import { nextTurn } from './answer-time.ts';
import type { EndProof } from './end-proof.ts';
import {
  checkNotDeleted,
  checkPath,
  folderErrorOf,
  prepareFolder,
  socketName,
  startErrorOf,
} from './folder-checks.ts';
import {
  describeHiddenListener,
  findPid,
  firstNameOf,
  listenersUnder,
} from './folder-listeners.ts';
import { doubtAbout } from './private-folder.ts';

const temporaryName = /^[\da-f]{10}\.temp$/;

/** From one check of a voter's file to the next. A founder waits for longer than this. */
const checkMs = 100;

/** A running peer renames its temporary file within milliseconds. */
const temporaryMsMax = 60_000;

/** One try can fail because a script is just deleting the folder. */
const triesMax = 3;

const fileMode = 0o600;

/** The mode of a file whose owner may have work that outlasts its listener (rule 13.16). */
const busyMode = 0o700;

type Open = (path: string) => Promise<Listener>;

export class SocketFolder implements DiscoverySource, SocketFiles {
  readonly #path: string;
  readonly #proof: EndProof;
  readonly #name = `${randomHex(5)}.sock`;
  /** `null` unless this peer listens. */
  #own: OwnFile | null = null;
  /** Runs only in a voter. Hundreds of members would keep the machine busy. */
  #timer: NodeJS.Timeout | undefined;
  #doubt: string | undefined;
  /** Each `status()` asks again, and a search is costly. */
  #lastSearch: { readonly name: string; readonly pid: number | undefined } | undefined;
  /** The files that have refused this process. They stay a while, as a proof for other voters. */
  readonly #refusing = new Map<string, { readonly identity: string; readonly since: number }>();

  constructor(path: string, proof: EndProof) {
    this.#path = path;
    this.#proof = proof;
  }

  addressesOf(url: string): readonly string[] {
    return [url.slice('ws://'.length)];
  }

  get isHidden(): boolean {
    return this.#own?.isPlaced === false;
  }

  /**
   * The listener of a thread ends before its process. A process that has given up root can neither
   * mark nor delete its file.
   */
  get showsOwnEnd(): boolean {
    return isMainThread && this.#proof.isOffered && this.#own?.isOwner === true;
  }

  /** A missing file and a full backlog give other errors, and a paused process accepts. */
  async showsEndOf(name: string): Promise<boolean> {
    if (!socketName.test(name)) return false;
    const socket = this.connect(name);
    const code = await new Promise((resolve) => {
      socket.once('connect', resolve).on('error', (error) => resolve(codeOf(error)));
    });
    socket.destroy();
    const path = join(this.#path, name);
    const mode = Number(statsOf(path)?.mode ?? 0) & 0o777;
    return code === 'ECONNREFUSED' && mode === fileMode && this.#proof.ownerOf(path) === 'ended';
  }

  pidAt(name: string): number | undefined {
    if (this.#lastSearch?.name !== name)
      this.#lastSearch = { name, pid: findPid(this.#path, name) };
    return this.#lastSearch.pid;
  }

  removeRefusing(ageMs: number): void {
    for (const [name, { since }] of this.#refusing) {
      if (monotonicNow() - since < ageMs) continue;
      if (this.#hasRefused(name)) removeSocket(join(this.#path, name));
      this.#refusing.delete(name);
    }
  }

  /** Also rejects if this peer cannot restore its own file, so that the log has the reason. */
  async list(hasQuorum = false): Promise<SourceAnswer> {
    await nextTurn();
    try {
      checkPath(this.#path, this.#name);
      await this.#own?.keep();
      checkNotDeleted(this.#path);
      for (const it of this.#refusing.keys()) if (!this.#hasRefused(it)) this.#refusing.delete(it);
      const answer = hasQuorum ? { list: this.#sockets(socketName) } : this.#listForFounder();
      const unlisted = this.#proof.findUnlisted?.(this.#path, answer.list) ?? [];
      return { ...answer, list: [...answer.list, ...unlisted], doubt: this.#doubt };
    } catch (error) {
      throw folderErrorOf(this.#path, error);
    }
  }

  /** A paused peer cannot restore its deleted file, but the kernel still shows its listener. */
  #listForFounder(): SourceAnswer {
    const before = listenersUnder(this.#path);
    const obstacle = describeHiddenListener(this.#path);
    if (before.length > 0 && !existsSync(this.#path)) return { list: [], obstacle };
    const files = this.#sockets(/./);
    const list = files.filter((name) => socketName.test(name));
    // The file of an ended peer also counts. But a founder dials it, and then lists again.
    if (before.length <= list.length) return { list };
    // A peer that is just starting or closing is not hidden.
    const lasting = listenersUnder(this.#path).filter(
      (it) => before.includes(it) && !files.includes(it),
    );
    return lasting.length > list.length ? { list, obstacle } : { list };
  }

  stayListed(isVoter: boolean, onHidden = (): void => {}): void {
    if (this.#own !== null) this.#own.onHidden = onHidden;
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
    const own = new OwnFile(join(this.#path, this.#name), open, this.#proof);
    try {
      checkPath(this.#path, this.#name);
      await own.keep();
      this.#removeLeftOvers();
      this.#doubt = doubtAbout(this.#path);
    } catch (error) {
      await own.close();
      throw startErrorOf(this.#path, error);
    }
    this.#own = own;
    const stopExitHook = atExit(({ leavesWork }) => leavesWork && own.markBusy());
    return {
      url: `ws://${this.#name}`,
      close: () => {
        this.#own = null;
        this.stayListed(false);
        stopExitHook();
        return own.close();
      },
    };
  }

  /** The name may come from another peer, so it is checked. */
  connect(name: string): Socket {
    if (!socketName.test(name)) throw new Error('the address is not the name of a socket file');
    const path = join(this.#path, name);
    const identity = identityOf(path);
    return unmocked(() => connect(path)).once('error', (error: NodeJS.ErrnoException) => {
      const owner = this.#proof.ownerOf(path);
      if (owner === 'runs') return asRunning(error);
      // A file gets its name only after `listen`, so its listener has ended.
      if (error.code !== 'ECONNREFUSED' || this.#hasRefused(name)) return;
      // The owner may only be busy. It then restores its file.
      if (owner === 'unknown') removeSocket(path);
      else this.#refusing.set(name, { identity, since: monotonicNow() });
    });
  }

  /** A running peer may have put a new file under the same name. */
  #hasRefused(name: string): boolean {
    const known = this.#refusing.get(name);
    return known !== undefined && known.identity === identityOf(join(this.#path, name));
  }

  #sockets(pattern: RegExp): readonly string[] {
    return readdirSync(this.#path, { withFileTypes: true })
      .filter(
        (entry) => mayBeSocket(entry) && pattern.test(entry.name) && !this.#hasRefused(entry.name),
      )
      .map(({ name }) => name);
  }

  /** A process that is killed between `listen` and the rename leaves its temporary file. */
  #removeLeftOvers(): void {
    // The own file is new, so it has the time of the file system.
    const nowMs = lstatSync(join(this.#path, this.#name), { bigint: true }).mtimeMs;
    for (const name of this.#sockets(temporaryName)) {
      const path = join(this.#path, name);
      const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
      if (stats && nowMs - stats.mtimeMs > temporaryMsMax) removeSocket(path);
    }
  }
}

/** The socket file of this peer. A deleted file cannot be linked again: it needs a new listener. */
class OwnFile {
  onHidden = (): void => {};
  readonly #folder: string;
  readonly #path: string;
  readonly #open: Open;
  readonly #proof: EndProof;
  readonly #user = process.geteuid?.();
  #placed: { readonly listener: Listener; readonly inode: bigint } | null = null;
  #placing: Promise<void> | null = null;
  #listenerCount = 0;

  constructor(path: string, open: Open, proof: EndProof) {
    this.#folder = dirname(path);
    this.#path = path;
    this.#proof = proof;
    this.#open = open;
  }

  /** `false` after a restoration has failed, until one succeeds. */
  get isPlaced(): boolean {
    return this.#placed !== null;
  }

  get isOwner(): boolean {
    return process.geteuid?.() === this.#user;
  }

  /** The file stays, so that a founder still waits for the end of this process. */
  markBusy(): void {
    try {
      chmodSync(this.#path, busyMode);
    } catch {
      // The file is gone, and so proves nothing.
    }
  }

  /** Resolves once the file is in its place. */
  async keep(): Promise<void> {
    if (this.#isThere()) return this.#proof.keep?.(this.#path);
    this.#placing ??= this.#restore().finally(() => {
      this.#placing = null;
    });
    await this.#placing;
  }

  #isThere(): boolean {
    try {
      return lstatSync(this.#path, { bigint: true }).ino === this.#placed?.inode;
    } catch (error) {
      // A process that has given up root cannot see its file, but the next instance can.
      return this.isPlaced && codeOf(error) === 'EACCES' && !this.isOwner;
    }
  }

  /** The tries have no pauses, because a founder waits for only 250 ms. */
  async #restore(): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#place();
      } catch (error) {
        if (tries < triesMax) continue;
        await this.#giveUp();
        throw error;
      }
    }
  }

  /** The peer resigns first, because its listener keeps founders waiting. */
  async #giveUp(): Promise<void> {
    const placed = this.#placed;
    if (placed === null) return;
    this.#placed = null;
    // `keep` may run within a step of the peer, so this call comes only after an `await`.
    this.onHidden();
    this.markBusy();
    this.#proof.release?.(this.#path);
    await placed.listener.close();
  }

  async #place(): Promise<void> {
    prepareFolder(this.#folder);
    // Between `bind` and `listen`, a file refuses. Under its final name, that shows an end.
    const temporary = join(this.#folder, firstNameOf(basename(this.#path), this.#listenerCount++));
    const listener = await this.#open(temporary);
    let unused: Listener | undefined = listener;
    try {
      chmodSync(temporary, fileMode);
      const inode = lstatSync(temporary, { bigint: true }).ino;
      renameSync(temporary, this.#path);
      unused = this.#placed?.listener;
      this.#placed = { listener, inode };
      this.#proof.keep?.(this.#path);
    } finally {
      await unused?.close();
    }
  }

  async close(): Promise<void> {
    if (this.#placing !== null) await this.#placing.catch(() => {});
    // The process goes on, and the deletion may fail.
    this.markBusy();
    removeSocket(this.#path);
    this.#proof.release?.(this.#path);
    await this.#placed?.listener.close();
  }
}

function statsOf(path: string): BigIntStats | undefined {
  try {
    return lstatSync(path, { bigint: true });
  } catch {
    return undefined;
  }
}

/** A new file may reuse the inode of a deleted file. */
function identityOf(path: string): string {
  const stats = statsOf(path);
  return `${stats?.ino} ${stats?.mtimeNs}`;
}

/** Deno knows only three types of entries, and its `isSocket` is always false. */
function mayBeSocket(entry: Dirent): boolean {
  if (!('deno' in process.versions)) return entry.isSocket();
  return !entry.isFile() && !entry.isDirectory() && !entry.isSymbolicLink();
}

function removeSocket(path: string): void {
  try {
    if (lstatSync(path, { bigint: true }).isSocket()) unlinkSync(path);
  } catch {
    // Another peer was first, or this process may only read.
  }
}
