/** The socket files in a discovery directory (rule 13.13), without a peer. */

import fs, {
  chmodSync,
  chownSync,
  existsSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import type { Connection } from '../../../src/peer/runtime/transport.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { proofByRefusal } from '../../../src/peer/sources/exit-proof.ts';
import { openSource } from '../../../src/peer/sources/open-source.ts';
import { SocketDirectory } from '../../../src/peer/sources/socket-directory.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { dial, leaveSocket } from './real-sources.ts';

async function listenIn(path: string) {
  const { discovery, transport } = openSource({ kind: 'folder', path });
  const accepted: Connection[] = [];
  const received: string[] = [];
  const listener = await transport.listen((connection) => {
    accepted.push(connection);
    connection.attach({
      onOpen() {},
      onClose() {},
      onMessage: (bytes) => received.push(`${bytes}`),
    });
  });
  onTestFinished(() => listener.close());
  const [name = ''] = discovery.addressesOf(listener.url);
  return { accepted, discovery, file: join(path, name), listener, name, received, transport };
}

const modeOf = (path: string): number => statSync(path).mode & 0o777;

test('a listener has one private file in a new private directory, until it closes', async () => {
  const folder = join(temporaryFolder(), 'my app: 1', 'locks');
  const { accepted, discovery, file, listener, name, transport } = await listenIn(folder);
  expect(listener.url).toMatch(/^ws:\/\/[\da-f]{10}\.sock$/);
  expect([readdirSync(folder), (await discovery.list()).list]).toEqual([[name], [name]]);
  expect([modeOf(folder), modeOf(file)]).toEqual([0o700, 0o600]);
  const { connection, result } = await dial(transport, listener.url);
  expect([result, connection.isExposed, accepted[0]?.isExposed]).toEqual(['open', false, false]);
  await listener.close();
  expect(readdirSync(folder)).toEqual([]);
  expect((await dial(transport, listener.url)).result).toBe('connection-refused');
});

test('an existing directory keeps its mode', async () => {
  const folder = temporaryFolder();
  chmodSync(folder, 0o755);
  await listenIn(folder);
  expect(modeOf(folder)).toBe(0o755);
});

test('a source that only lists creates no directory', async () => {
  const path = join(temporaryFolder(), 'missing');
  const { discovery } = openSource({ kind: 'folder', path });
  await expect(discovery.list()).rejects.toThrow(
    `the discovery directory ${path} does not exist. Check`,
  );
  expect(existsSync(path)).toBe(false);
});

test.each(['file', 'folder'])('a deleted %s is restored; connections stay open', async (what) => {
  const folder = temporaryFolder();
  const { discovery, file, listener, received, transport } = await listenIn(folder);
  discovery.stayListed?.(true, () => {});
  const { connection } = await dial(transport, listener.url);
  rmSync(what === 'file' ? file : folder, { recursive: true });
  await vi.waitFor(() => expect(existsSync(file)).toBe(true), 10_000);
  expect((await dial(transport, listener.url)).result).toBe('open');
  connection.send(Buffer.from('still here'));
  await vi.waitFor(() => expect(received).toEqual(['still here']), {
    interval: 5,
    timeout: 10_000,
  });
});

test.runIf(process.platform === 'linux')('a restored file still reveals its process', async () => {
  const folder = temporaryFolder();
  const { discovery, file, name } = await listenIn(folder);
  // Other peers count only listeners with such a name.
  const pattern = new RegExp(`${folder}/[\\da-f]{10}\\.temp$`, 'gm');
  const bound = () => fs.readFileSync('/proc/net/unix', 'utf8').match(pattern);
  const first = bound();
  rmSync(file);
  await discovery.list();
  expect([first?.length, bound()?.length]).toEqual([1, 1]);
  expect(bound()).not.toEqual(first);
  expect(discovery.pidAt?.(name)).toBe(process.pid);
  expect(discovery.pidAt?.('0123456789.sock')).toBeUndefined();
});

test('list() reports why the socket file cannot be restored, until it can', async () => {
  const folder = temporaryFolder();
  const { discovery, file, name } = await listenIn(folder);
  chmodSync(folder, 0o777);
  rmSync(file);
  await expect(discovery.list()).rejects.toThrow('is writable by other users');
  chmodSync(folder, 0o700);
  expect((await discovery.list()).list).toEqual([name]);
});

test('a listener that closes while it restores its file leaves no file', async () => {
  const folder = temporaryFolder();
  const files = new SocketDirectory(folder, proofByRefusal);
  const listener = await new WebSocketTransport({ files }).listen(() => {});
  rmSync(join(folder, ...readdirSync(folder)));
  files.stayListed(false);
  await listener.close();
  expect(readdirSync(folder)).toEqual([]);
});

test('the file of an exited peer is unlisted immediately, and deleted later', async () => {
  const folder = temporaryFolder();
  const [ended, foreign, plain] = ['0123456789.sock', 'postgres.sock', 'aaaaaaaaaa.sock'];
  chmodSync(await leaveSocket(folder, ended), 0o600);
  await leaveSocket(folder, foreign);
  writeFileSync(join(folder, plain), '');
  const { discovery, transport } = openSource({ kind: 'folder', path: folder });
  expect((await discovery.list()).list).toEqual([ended]);
  expect((await dial(transport, `ws://${ended}`)).result).toBe('connection-refused');
  expect((await dial(transport, `ws://${foreign}`)).result).toBe('closed');
  await dial(transport, `ws://${plain}`);
  expect((await discovery.list()).list).toEqual([]);
  discovery.removeRefusing?.(3_600_000);
  expect(await discovery.hasProvablyExited?.(ended)).toBe(process.platform === 'linux');
  discovery.removeRefusing?.(0);
  expect(readdirSync(folder).sort()).toEqual([plain, foreign]);
});

test('a file that its owner has replaced since a refusal is listed and kept', async () => {
  const folder = temporaryFolder();
  const owner = await listenIn(folder);
  fs.renameSync(await leaveSocket(folder, '0123456789.sock'), owner.file);
  const { discovery, transport } = openSource({ kind: 'folder', path: folder });
  expect((await dial(transport, owner.listener.url)).result).toBe('connection-refused');
  await owner.discovery.list();
  expect((await discovery.list()).list).toEqual([owner.name]);
  discovery.removeRefusing?.(0);
  expect(readdirSync(folder)).toEqual([owner.name]);
});

test('a peer that cannot delete its file on close does not appear to have exited', async () => {
  const { discovery, file, listener, name } = await listenIn(temporaryFolder());
  fs.linkSync(file, `${file}.kept`);
  await listener.close();
  fs.renameSync(`${file}.kept`, file);
  expect(await discovery.hasProvablyExited?.(name)).toBe(false);
});

test('a new listener deletes old temporary files, but not one that may be in use', async () => {
  const folder = temporaryFolder();
  utimesSync(await leaveSocket(folder, '0000000000.temp'), 0, 0);
  await leaveSocket(folder, '1111111111.temp');
  const { name } = await listenIn(folder);
  expect(new Set(readdirSync(folder))).toEqual(new Set([name, '1111111111.temp']));
});

test('200 concurrent dials all succeed', async () => {
  const { listener, transport } = await listenIn(temporaryFolder());
  const dials = await Promise.all(Array.from({ length: 200 }, () => dial(transport, listener.url)));
  expect(dials.filter(({ result }) => result !== 'open')).toEqual([]);
});

describe('createPeer rejects', () => {
  async function expectRefusal(discover: string, message: RegExp): Promise<void> {
    await expect(createPeer({ discover, logger: false })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
      field: 'discover',
      message: expect.stringMatching(message),
    });
  }

  test.each([
    [
      0o500,
      new RegExp(
        'is read-only or unreadable \\(mode 500\\)\\. ' +
          'If only lockmesh uses the directory, run chmod 700',
      ),
    ],
    [
      0o770,
      new RegExp(
        'is writable by other users \\(mode 770\\)\\. ' +
          'If only lockmesh uses the directory, run chmod 700',
      ),
    ],
    [0o2770, /run chmod 700.* fsGroupChangePolicy: OnRootMismatch/],
    [0o1777, /is writable by other users \(mode 777\)\. Use a dedicated directory/],
  ])('a directory with the mode %d, and leaves it unchanged', async (mode, message) => {
    const folder = temporaryFolder();
    chmodSync(folder, mode);
    await expectRefusal(folder, message);
    expect([modeOf(folder), readdirSync(folder)]).toEqual([mode & 0o777, []]);
  });

  test.each(['', '/below'])('the path of a file, followed by %j', async (rest) => {
    const file = join(temporaryFolder(), 'file');
    writeFileSync(file, '');
    await expectRefusal(
      file + rest,
      /is not a directory: the path, or part of it, is a file\. Choose/,
    );
  });

  test.runIf(process.geteuid?.() === 0)("another user's directory", async () => {
    const folder = temporaryFolder();
    chownSync(folder, 65_534, 65_534);
    await expectRefusal(
      folder,
      /is owned by user 65534, but this process runs as user 0\. The directory .* Run all/,
    );
    await expectRefusal(folder, /under sudo.*chown -R/);
    await expectRefusal(folder, /Docker volume.*in the image.*emptyDir.*kubernetes:SELECTOR:PORT/);
    writeFileSync(join(folder, 'of another program'), '');
    await expectRefusal(folder, /user 0\. Use a dedicated directory[^.]*\.$/);
  });

  test('a directory whose socket paths exceed 100 bytes', async () => {
    const longest = `${temporaryFolder()}/`.padEnd(84, 'x');
    await listenIn(longest);
    const folder = `${longest.slice(0, -1)}é`;
    await expectRefusal(
      folder,
      /has a path that is too long for socket files \(85 bytes, limit 84\)\. Choose/,
    );
    expect(existsSync(folder)).toBe(false);
  });

  test.runIf(process.platform === 'linux')('a directory that cannot be created', async () => {
    await expectRefusal('/proc/missing/locks', /cannot be created\. Choose a different directory/);
  });

  test.runIf(process.platform === 'linux')('a directory on NFS', async () => {
    const folder = temporaryFolder();
    mountAs(0x6969);
    chmodSync(folder, 0o777); // such a mount often ignores chmod
    await expectRefusal(folder, /is on a network file system \(NFS\).* Choose a local directory/);
  });
});

test('a Docker Desktop bind mount works, and causes a warning', async () => {
  mountAs(0x6a656a63);
  const { discovery } = await listenIn(temporaryFolder());
  expect((await discovery.list()).warning).toMatch(
    /Docker Desktop.* not share socket files with the host.* volume/,
  );
});

/** Makes every directory report this file system type. */
function mountAs(type: number): void {
  const stats = { ...fs.statfsSync('.'), type };
  const spy = vi.spyOn(fs, 'statfsSync').mockReturnValue(stats);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}
