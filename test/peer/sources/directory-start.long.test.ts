/** What a starting peer does with its discovery directory (rule 13.13). */

import { execSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { createServer } from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { proofByRefusal } from '../../../src/peer/sources/exit-proof.ts';
import { checkOtherHomes } from '../../../src/peer/sources/other-home.ts';
import { SocketDirectory } from '../../../src/peer/sources/socket-directory.ts';

const exited = ['0000000000.sock', 'ffffffffff.sock'];
const stranger = 54_321;

/** A temporary directory, and the listeners and mocks that last as long as it does. */
class Host {
  readonly root = fs.mkdtempSync(join(os.tmpdir(), 'lockmesh-'));
  readonly #stack = new AsyncDisposableStack();

  /** Listens as a starting peer does, and returns the name of its socket file. */
  async start(directory = this.root): Promise<string> {
    const files = new SocketDirectory(directory, proofByRefusal);
    const listener = await new WebSocketTransport({ files }).listen(() => {});
    this.#stack.defer(() => listener.close());
    return listener.url.slice('ws://'.length);
  }

  /** Listens like a peer in a different container, which the kernel does not show. */
  async listenUnseen(name: string): Promise<AsyncDisposable> {
    const server = createServer((socket) => socket.destroy()).listen(join(this.root, 'unseen'));
    await once(server, 'listening');
    fs.renameSync(join(this.root, 'unseen'), join(this.root, name));
    return server;
  }

  async leaveSockets(names: readonly string[]): Promise<void> {
    for (const name of names) await (await this.listenUnseen(name))[Symbol.asyncDispose]();
  }

  expectFiles(names: readonly string[]): void {
    expect(fs.readdirSync(this.root).sort()).toEqual(names.toSorted());
  }

  /** Starts a service in its home, then becomes `user`, and returns that user's `~/.locks`. */
  async besideService(user: number, script: 'its script' | 'no script'): Promise<string> {
    const serviceHome = join(this.root, "service's");
    await this.start(join(serviceHome, '.locks'));
    if (process.geteuid?.() === 0) {
      for (const name of ['', '.locks']) fs.chownSync(join(serviceHome, name), 65_534, 65_534);
    }
    this.#replace(os, 'homedir', () => join(this.root, 'my home/'));
    this.#replace(process, 'geteuid', () => user);
    this.#replace(process, 'argv', script === 'its script' ? ['node', serviceHome] : ['node']);
    return join(this.root, 'my home/.locks');
  }

  #replace<Target, Key extends keyof Target>(target: Target, key: Key, value: Target[Key]): void {
    const set = (next: Target[Key]): void => {
      target[key] = next;
      syncBuiltinESMExports();
    };
    this.#stack.adopt(target[key], set);
    set(value);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
    fs.rmSync(this.root, { recursive: true });
  }
}

async function refusalOf(starting: Promise<unknown>): Promise<string> {
  const error = await starting.then(
    () => expect.unreachable('The peer started'),
    (reason) => reason,
  );
  expect([error.code, error.field]).toEqual(['ERR_CONFIG', 'discover']);
  expect(error.message).toMatch(/does not exist, but user \d+ is running peers in .*same locks/);
  return error.message;
}

describe.runIf(process.platform === 'linux')('on Linux', () => {
  test('a lone start deletes only the socket files of exited peers', async () => {
    await using host = new Host();
    await host.leaveSockets([...exited, 'postgres.sock']);
    fs.writeFileSync(join(host.root, 'aaaaaaaaaa.sock'), '');
    fs.mkdirSync(join(host.root, 'bbbbbbbbbb.sock'));
    host.expectFiles([await host.start(), 'postgres.sock', 'aaaaaaaaaa.sock', 'bbbbbbbbbb.sock']);
  });

  test('a start keeps the proofs of exit for a peer in a different container', async () => {
    await using host = new Host();
    await host.leaveSockets(exited);
    await using _running = await host.listenUnseen('8888888888.sock');
    host.expectFiles([await host.start(), '8888888888.sock', ...exited]);
  });

  test('a start keeps the proofs of exit for a peer whose file was deleted', async () => {
    await using host = new Host();
    fs.rmSync(join(host.root, await host.start()));
    await host.leaveSockets(exited);
    host.expectFiles([await host.start(), ...exited]);
  });

  test('peers that start together keep their own files', async () => {
    await using host = new Host();
    await host.leaveSockets(exited);
    const names = await Promise.all([host.start(), host.start(), host.start()]);
    expect(names.every((name) => fs.existsSync(join(host.root, name)))).toBe(true);
  });

  test("root is refused beside a different user's peers", async () => {
    await using host = new Host();
    const directory = await host.besideService(0, 'no script');
    const message = await refusalOf(host.start(directory));
    expect(fs.existsSync(directory)).toBe(false);
    const [, command] = /sudo -u '#\d+' (env .*) COMMAND/.exec(message) ?? [];
    expect(`${execSync(`${command} printenv HOME`)}`).toBe(`${host.root}/service's\n`);
  });

  test("root is refused if it owns the service's home, as it does /var/www", async () => {
    await using host = new Host();
    const isRoot = process.geteuid?.() === 0;
    const directory = await host.besideService(0, 'no script');
    if (isRoot) fs.chownSync(join(host.root, "service's"), 0, 0);
    expect(await refusalOf(host.start(directory))).toMatch(/sudo -u '#[1-9]/);
  });

  test("a user who runs a different user's script is refused", async () => {
    await using host = new Host();
    await refusalOf(host.start(await host.besideService(stranger, 'its script')));
  });

  test('a directory that was created on purpose is accepted', async () => {
    await using host = new Host();
    const directory = await host.besideService(0, 'no script');
    const [command = ''] = /mkdir .*'/.exec(await refusalOf(host.start(directory))) ?? [];
    execSync(`umask 002; ${command}`);
    expect(fs.statSync(directory).mode & 0o777).toBe(0o700);
    expect(() => checkOtherHomes(directory)).not.toThrow();
  });

  test('an unrelated user may use the same path in their home', async () => {
    await using host = new Host();
    const directory = await host.besideService(stranger, 'no script');
    expect(() => checkOtherHomes(directory)).not.toThrow();
  });

  test('root may use a different path in its home', async () => {
    await using host = new Host();
    const directory = `${await host.besideService(0, 'no script')}-2`;
    expect(() => checkOtherHomes(directory)).not.toThrow();
  });
});
