/** A deployed peer does not start in a directory that other instances may not see. */

import fs, { mkdirSync, readdirSync, realpathSync, renameSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { runUnderPm2 } from '../../support/pm2-instance.ts';
import { isWindows } from '../../support/systems.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const layer = '1 0 0:1 / / rw - overlay overlay rw\n';
const disk = '1 0 8:1 / / rw - ext4 /dev/sda rw\n';
const emptyDir = '/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/locks';

let root: string;

beforeEach(() => {
  root = realpathSync(temporaryFolder());
  vi.stubEnv('NODE_ENV', 'production');
  mountAs(disk);
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const { readFileSync } = fs;

function mountAs(mountinfo: string): void {
  vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) => {
    return path === '/proc/self/mountinfo' ? mountinfo : readFileSync(path, options);
  });
  syncBuiltinESMExports();
}

async function expectRejection(discover: string, text: RegExp): Promise<void> {
  const error = { code: 'ERR_CONFIG', field: 'discover', message: expect.stringMatching(text) };
  await expect(createPeer({ discover, logger: false })).rejects.toMatchObject(error);
  expect(readdirSync(discover)).toEqual([]);
}

async function expectOneHolder(discover: string, between = (): void => {}): Promise<void> {
  await using first = await createPeer({ discover, logger: false });
  await first.acquire('invoice:42');
  between();
  await using second = await createPeer({ discover, logger: false });
  await second.ready();
  expect(await second.tryAcquire('invoice:42')).toBe(null);
}

describe.runIf(process.platform === 'linux').each([
  ['container', () => layer],
  ['pod', () => `${layer}2 1 8:1 ${emptyDir} ${root} rw - ext4 x rw\n`],
])('a directory that is private to a %s', (scope, mountinfo) => {
  beforeEach(() => mountAs(mountinfo()));

  test('is rejected, with the danger and the fixes', async () => {
    const text = new RegExp(`private to this ${scope}.*same lock.*DNS name.*os.hostname.*CLI`);
    await expectRejection(join(root, 'locks'), text);
  });

  test.each([
    ['recommends a volume before DNS', /same named volume.*DNS name/],
    ['says that a DNS name needs a port', /DNS name and port/],
    ['warns against the DNS names that cause split brain', /not use .* Compose or Swarm service/],
    ['does not recommend a volume on Kubernetes', /one host without Kubernetes.*named volume/],
    ['says that discovery across hosts needs a secret', /"secret" option.*kubernetes:SELECTOR/],
    ['says that a directory named after the host is still reported', /hostname.*still report/],
    ['says where `os` comes from', /import os from 'node:os'.*os\.hostname/],
  ])('the error %s', (_, text) => expectRejection(join(root, 'locks'), text));

  test('is rejected in a worker, which cannot tell whether there are replicas', async () => {
    runUnderPm2(2);
    await expectRejection(join(root, 'locks'), /is private to this/);
  });

  test('works if it is named after the host', () => expectOneHolder(join(root, hostname())));

  test.each([undefined, 'development', 'test'])('works if NODE_ENV is %s', async (value) => {
    vi.stubEnv('NODE_ENV', value);
    vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
    await expectOneHolder(join(root, 'locks'));
  });
});

describe.runIf(process.platform === 'linux')('on Linux', () => {
  test('a volume works', async () => {
    mountAs(`${layer}2 1 8:1 /volumes/locks ${root} rw - ext4 x rw\n`);
    await expectOneHolder(join(root, 'locks'));
  });

  test("only the workers of a service may use that service's private /tmp", async () => {
    const discover = join(root, 'locks');
    mountAs(`${disk}2 1 8:1 /tmp/systemd-private-1-billing.service-a/tmp /tmp rw - ext4 x rw\n`);
    await expectRejection(discover, /private to this service.*home directory/);
    runUnderPm2(2);
    await expectOneHolder(discover);
  });
});

describe.skipIf(isWindows)('with releases', () => {
  function deploy(release: string): void {
    mkdirSync(join(root, release), { recursive: true });
    symlinkSync(release, join(root, 'next'));
    renameSync(join(root, 'next'), join(root, 'current'));
  }

  beforeEach(() => deploy('releases/1'));

  test('a path that names one release is rejected', async () => {
    await expectRejection(join(root, 'releases/1/locks'), /inside the release.*same lock/);
  });

  test('that path works outside production', async () => {
    vi.stubEnv('NODE_ENV', undefined);
    await expectOneHolder(join(root, 'releases/1/locks'));
  });

  test('a path through the current link has one holder during a deploy', async () => {
    await expectOneHolder(join(root, 'current/locks'), () => deploy('releases/2'));
  });

  test('a path through a link to the current link works too', async () => {
    symlinkSync('current', join(root, 'app'));
    await expectOneHolder(join(root, 'app/locks'));
  });
});
