/** Runs `lockmesh doctor` on meshes that include peers of the last release. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { createPeer, type Peer } from '../../../src/peer/index.ts';
import type { Finding } from '../../../src/tools/report/findings.ts';
import { currentCli } from '../../support/doctor/doctor-mesh.ts';
import { type BuiltRelease, bundleCli } from '../../support/released.ts';

const port = 22_641;
const secret = 'only for this test';

/** Runs both CLIs on three instances with one closed port, which only a probing voter detects. */
export async function requireClosedPort(release: BuiltRelease): Promise<void> {
  const released: typeof createPeer = (await import(pathToFileURL(release.entry).href)).createPeer;
  const releasedCli = await bundleCli(release);
  const check = async (voter: typeof createPeer, member: typeof createPeer) => {
    const subnet = `127.${randomInt(40, 250)}.${randomInt(250)}`;
    const list: string[] = [];
    const start = async (create: typeof createPeer, listenPort: number): Promise<Peer> => {
      const host = `${subnet}.${list.length + 2}`;
      const advertise = `${host}:${port}`;
      list.push(advertise);
      const peer = await create({
        discover: () => [...list],
        discoveryDelay: 4_000,
        lease: 4_000,
        listen: { host, port: listenPort },
        ...(listenPort !== port && { advertise }),
        secret,
        logger: false,
      });
      await peer.ready({ signal: AbortSignal.timeout(60_000) });
      return peer;
    };
    await using first = await start(voter, port);
    await using second = await start(member, port);
    await using _closed = await start(createPeer, port + 1);
    // The voter probes only members that have been linked for a lease.
    await sleep(first.status().lease);
    for (const cli of [currentCli, releasedCli]) {
      assert.deepEqual(await findingCodes(cli, second), ['one-way']);
    }
  };
  await Promise.all([check(createPeer, released), check(released, createPeer)]);
}

async function findingCodes(cli: string, { url }: Peer): Promise<string[]> {
  const args = [cli, 'doctor', '--json', '--url', `${url}`];
  const output = await new Promise<string>((resolve) => {
    const env = { LOCKMESH_SECRET: secret };
    execFile(process.execPath, args, { env }, (_, stdout, stderr) => resolve(stdout || stderr));
  });
  assert.match(output, /"faults"/);
  const { faults, unchecked } = JSON.parse(output);
  assert.deepEqual(unchecked, []);
  return faults.map(({ code }: Finding) => code);
}
