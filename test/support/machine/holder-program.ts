/** A process or thread that holds locks in single-host mode, and can exit in many ways. */

import { subscribe } from 'node:diagnostics_channel';
import { promises, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Lockmesh from '../../../src/peer/index.ts';
import { type Hold, holdOf } from '../hold.ts';
import { serveOrders } from '../parent.ts';
import { imitate } from './as-macos.ts';

export interface HolderState {
  readonly id: string;
  readonly file: string;
  /** The voters that vote, or none during a change. */
  readonly voters: readonly string[];
  /** How many members have a link. */
  readonly members: number;
  /** The addresses that neither answer nor refuse. */
  readonly silent: readonly string[];
  readonly foundedAt: number | null | undefined;
  /** The token of each lock that is held, and whose signal has not aborted. */
  readonly tokens: Readonly<Record<string, number>>;
  readonly leader: string | undefined;
}

export interface HolderCalls {
  state(): HolderState;
  /** @returns the token */
  hold(name: string): Promise<number>;
  /** Holds the lock in a callback that ignores its signal, and never ends. */
  work(name: string): Promise<void>;
  cache(name: string): Promise<void>;
  /** Requests the lock together with one that this process holds, so the voter votes in advance. */
  waitBehindOwnLock(name: string): Promise<void>;
  /** Requests the lock in an `exit` listener, so its caller never receives it. */
  acquireAtExit(name: string): void;
  lead(name: string): Promise<void>;
  /** Resolves at the first run. */
  runJob(name: string): Promise<void>;
  release(name: string): Promise<void> | undefined;
  isFree(name: string): Promise<boolean>;
  close(): Promise<void>;
  /** Adds an abort listener to a lock. `mark` creates the file `aborted` in the directory. */
  onAbort(name: string, action: 'exit' | 'kill' | 'mark' | 'release'): void;
  exit(): void;
  crash(): void;
  exitInRead(): void;
  crashInRead(): void;
  /** Also ends all links, because a voter probes only a peer without a link. */
  pause(how?: 'with a full backlog' | 'without its file' | 'without its pipe'): void;
}

const isWindows = process.platform === 'win32';
const sockets: Socket[] = [];
for (const channel of ['net.client.socket', 'net.server.socket']) {
  subscribe(channel, (message) => sockets.push((message as { socket: Socket }).socket));
}

const { library, system, ...options } = JSON.parse(process.argv[2] ?? '');
if (system) imitate(system);
const { createPeer }: typeof Lockmesh = await import(pathToFileURL(library).href);
const peer = await createPeer({ ...options, logger: false });
const file = join(options.discover, new URL(peer.url ?? '').host);
const locks = new Map<string, Hold>();
let election: Lockmesh.Election | undefined;

function keep(name: string, lock: Hold, onHeld: () => void): Promise<never> {
  locks.set(name, lock);
  onHeld();
  return new Promise(() => {});
}

const calls: HolderCalls = {
  state() {
    const { id, change, discovery, members, voters } = peer.status();
    const held = [...locks].filter(([, lock]) => lock.held && !lock.signal.aborted);
    return {
      ...{ id, file, foundedAt: discovery?.foundedAt, leader: election?.current?.peer },
      voters: voters.flatMap(({ id, state }) => (state === 'voting' && change === null ? id : [])),
      members: members.length,
      silent:
        discovery?.addresses.flatMap((it) => (it.result === 'silent' ? it.address : [])) ?? [],
      tokens: Object.fromEntries(held.map(([name, { token }]) => [name, token])),
    };
  },
  async hold(name) {
    const lock = await peer.acquire(name);
    locks.set(name, lock);
    return lock.token;
  },
  work: (name) =>
    new Promise((resolve, reject) => {
      peer.locks.request(name, (lock) => keep(name, lock, resolve)).catch(reject);
    }),
  cache: (name) => peer.withLock(name, () => {}, { linger: 60_000 }),
  async waitBehindOwnLock(name) {
    await peer.acquire('own');
    void peer.acquire(['own', name]);
    await peer.query({ scope: 'mesh' });
  },
  acquireAtExit: (name) => void process.prependListener('exit', () => peer.acquire(name)),
  lead: (name) =>
    new Promise((resolve, reject) => {
      election = peer.elect(name);
      election.run((term) => keep(name, holdOf(name, term), resolve)).catch(reject);
    }),
  runJob: (name) => new Promise((resolve) => peer.schedule(name, '* * * * * *', () => resolve())),
  release: (name) => locks.get(name)?.release?.(),
  async isFree(name) {
    await using lock = await peer.tryAcquire(name);
    return lock !== null;
  },
  close: () => peer.close(),
  onAbort(name, action) {
    locks.get(name)?.signal.addEventListener('abort', () => {
      if (action === 'exit') process.exit(1);
      else if (action === 'kill') process.kill(process.pid, 'SIGKILL');
      else if (action === 'release') void calls.release(name);
      else writeFileSync(join(options.discover, 'aborted'), '');
    });
  },
  exit: () => process.exit(),
  crash() {
    throw new Error('An uncaught exception');
  },
  exitInRead() {
    void promises.open(library);
    process.exit(1);
  },
  crashInRead: () => void promises.open(`${library}.missing`),
  pause(how) {
    const links = [...sockets];
    if (how === 'without its file') unlinkSync(file);
    if (how === 'without its pipe') for (const it of links) Reflect.get(it, 'server')?.close();
    // Node listens with a backlog of 511.
    for (let left = how === 'with a full backlog' ? 520 : 0; left > 0; left--) {
      connect(file)
        .on('error', () => {})
        .destroy();
    }
    for (const link of links) link.destroy();
    if (isWindows) readSync(4, Buffer.alloc(1));
    else process.kill(process.pid, 'SIGSTOP');
  },
};

serveOrders((order, args) => Reflect.apply(Reflect.get(calls, order), calls, args));
