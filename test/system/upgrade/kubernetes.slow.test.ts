/** An upgrade and its rollback with a mock Kubernetes API, which calls `syncBuiltinESMExports`. */

import { rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, onTestFinished, test } from 'vitest';
import * as today from '../../../src/peer/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { mockApi, pod, pods } from '../../support/mock-kubernetes.ts';
import { secret, untilSettled } from '../../support/real-peers.ts';
import { build, releases } from '../../support/released.ts';

const hosts = ['127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5'];

test.each(releases.filter(({ canAskKubernetes }) => canAskKubernetes))(
  'pods that run $commit and the current code remain one mesh, and keep their locks',
  { timeout: 240_000 },
  async (release) => {
    const { entry, folder } = await build(release);
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const old: typeof today = createRequire(import.meta.url)(entry);
    const [port = 0] = await freePorts(1);
    await mockApi(pods(...hosts.map((host) => pod(host, { port }))));
    const options = { discover: `kubernetes:app=billing:${port}`, lease: 4_000, secret };
    const start = async ({ createPeer }: typeof today, host: string) => {
      const peer = await createPeer({ ...options, listen: { host, port }, logger: false });
      onTestFinished(() => peer.close());
      await peer.ready();
      return { host, peer, lock: await peer.acquire(host) };
    };
    const running = await Promise.all(hosts.map((host) => start(old, host)));
    const foundings = async () => {
      await untilSettled(running.map(({ peer }) => peer));
      return running.map(({ peer }) => peer.status().discovery?.foundedAt);
    };
    const before = await foundings();
    for (const library of [today, old]) {
      for (const [at, { host, peer }] of running.entries()) {
        await peer.close();
        const next = await start(library, host);
        running[at] = next;
        expect(await foundings()).toEqual(before);
        for (const other of running) {
          expect([other.lock.held, await next.peer.tryAcquire(other.host)]).toEqual([true, null]);
        }
      }
    }
  },
);
