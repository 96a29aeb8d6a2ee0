/** Runs `lockmesh doctor` on meshes that include released peers. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { build as bundle } from 'rolldown';
import { createPeer, type Peer } from '../../../src/peer/index.ts';
import type { Finding } from '../../../src/tools/report/findings.ts';
import { DoctorMesh } from '../../support/doctor/doctor-mesh.ts';
import { projectRoot } from '../../support/project-root.ts';
import { type BuiltRelease, supports } from '../../support/released.ts';

/** @param library the entry of a release that sends no reports */
export async function requireDoctor(library: string): Promise<void> {
  const mesh = await DoctorMesh.create();
  try {
    await mesh.start('c', { library });
    await mesh.startReady('a', 'b');
    await mesh.finds();
    const { stdout } = await mesh.doctor();
    assert.match(stdout, /^\? c cannot be checked without a lockmesh upgrade/m);
    assert.doesNotMatch(stdout, /✓|No problems found\./);
    await mesh.restart('c', { library, options: { lease: 5_000 } });
    await mesh.finds(['✕ options c', 'what', /lease.*5000/]);
  } finally {
    await mesh.close();
  }
}

const port = 22_641;
const secret = 'only for this test';

/** Runs both CLIs on three instances with one closed port, which only a probing voter detects. */
export async function requireClosedPort(release: BuiltRelease): Promise<void> {
  const { entry, folder } = release;
  const hasProbes = supports(release, 'memberProbes');
  const released: typeof createPeer = (await import(pathToFileURL(entry).href)).createPeer;
  const releasedCli = await bundleCli(folder);
  const currentCli = join(projectRoot(), 'dist/package/cli.cjs');
  const check = async (voter: typeof createPeer, member: typeof createPeer, wanted: string[]) => {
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
    assert.deepEqual(await findingCodes(currentCli, second), wanted);
    assert.deepEqual(await findingCodes(releasedCli, second), hasProbes ? wanted : []);
  };
  await Promise.all([
    check(createPeer, released, ['one-way']),
    check(released, createPeer, hasProbes ? ['one-way'] : []),
  ]);
}

async function bundleCli(folder: string): Promise<string> {
  await bundle({
    cwd: folder,
    input: './src/tools/cli/main.ts',
    platform: 'node',
    // `doctor` does not load the trace viewer, whose built.js only a full build generates.
    external: [/^(?!@oxc-project)[@a-z]/, /\/built\.js$/],
    transform: { target: 'node20.19' },
    output: { dir: 'dist/cli' },
  });
  return join(folder, 'dist/cli/main.js');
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
