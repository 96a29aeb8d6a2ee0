/**
 * The upgrade test: peers of the released version are replaced by today's, one after the other,
 * while all of them work; one is rolled back; then all are killed and start again. Also checks that
 * programs written for the released version work with today's.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { Mesh } from '../faults/mesh.ts';
import { requireDoctor } from './doctor.ts';
import { requirePrograms } from './programs.ts';
import { buildReleased, releasedCommit } from './released.ts';
import { requireReports } from './reports.ts';

/** How long all work together between two restarts. */
const workMs = 3_000;
const callers = 6;

console.log(`Building the released version, ${releasedCommit}`);
const released = await buildReleased();
const versions = {
  released: { lockmesh: pathToFileURL(join(released, 'dist/src/peer/index.js')).href },
  today: { lockmesh: new URL('../../src/peer/index.js', import.meta.url).href },
};
console.log('All start as released');
const plan = {
  members: ['member'],
  options: { lease: 3_000 },
  hasStateFiles: true,
  isDirect: true,
};
console.log(`ok: ${await Mesh.run({ ...plan, start: () => versions.released }, upgrade)}`);
await requireDoctor(join(released, 'dist/src/peer/index.js'));
console.log('ok: doctor says that a released voter cannot report');
await requirePrograms(released);
console.log("ok: the programs of the released version work with today's");

async function upgrade(mesh: Mesh): Promise<void> {
  const running = new Map<string, keyof typeof versions>();
  const replace = async (name: string, version: keyof typeof versions): Promise<void> => {
    console.log(`${name} restarts as ${version}`);
    await mesh.close(name);
    await mesh.start(name, versions[version]);
    await mesh.converge();
    await mesh.tell(name, 'work', callers);
    running.set(name, version);
    await requireReports(mesh, (id) => running.get(id) === 'today');
    await sleep(workMs);
  };
  await mesh.tellAll('work', callers);
  await sleep(workMs);
  for (const name of mesh.names) await replace(name, 'today');
  await replace('b', 'released');
  await replace('b', 'today');

  // Only the state files keep the tokens rising.
  console.log('All are killed, and start with clocks set back by 10 minutes');
  await Promise.all(mesh.names.map((name) => mesh.kill(name)));
  const setBack = { ...versions.today, clockOffsetMs: -600_000 };
  await Promise.all(mesh.names.map((name) => mesh.start(name, setBack)));
  await mesh.tellAll('work', callers);
  await sleep(workMs);
  await mesh.finishWork();
  mesh.record.printCalls();
  assert.deepEqual(mesh.record.incidents, []);
}
