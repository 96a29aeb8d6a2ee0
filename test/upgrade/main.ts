/**
 * The upgrade test. For each release, today's peers replace its peers one after the other, while
 * all of them work. Then voters are rolled back, until the mesh has all versions. Then all are
 * killed and start again. A second mesh runs scheduled jobs through the same upgrade. The programs
 * of each release must also work with today's code. Last, options change in rolling updates.
 * With `--rollouts`, only that last part runs, in all its variants. promises.ts has the slower
 * checks, and those of the releases with `discover`.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { newKinds } from '../faults/kinds.ts';
import { Mesh } from '../faults/mesh.ts';
import { requireDoctor } from './doctor.ts';
import { requireJobs } from './jobs.ts';
import { requirePrograms } from './programs.ts';
import { type BuiltRelease, build, releases } from './released.ts';
import { requireReports } from './reports.ts';
import { requireRollouts } from './rollout.ts';
import { requireSemaphore } from './semaphore.ts';

type Version = Pick<BuiltRelease, 'canReport' | 'commit' | 'entry'>;

/** How long all work together between two restarts. */
const workMs = 1_000;
const callers = 6;
const plan = {
  members: ['member'],
  options: { lease: 3_000 },
  hasStateFiles: true,
  isDirect: true,
};
const today: Version = {
  commit: 'today',
  canReport: true,
  entry: fileURLToPath(new URL('../../src/peer/index.js', import.meta.url)),
};

const { values } = parseArgs({ options: { rollouts: { type: 'boolean', default: false } } });
const early = releases.filter(({ canDiscover }) => !canDiscover);
console.log(`Building the releases ${early.map(({ commit }) => commit).join(' and ')}`);
const built = await Promise.all(early.map(build));
if (!values.rollouts) await requireUpgrades();
await requireRollouts(built, values.rollouts);

async function requireUpgrades(): Promise<void> {
  // These meshes are nearly idle, so they run beside the others.
  const jobs = built.map(async (release) => {
    const summary = await requireJobs(startOf(release).lockmesh, startOf(today).lockmesh);
    console.log(`ok: from ${release.commit}, ${summary}`);
  });
  for (const release of built) {
    console.log(`All start as ${release.commit}`);
    const start = () => startOf(release);
    console.log(`ok: ${await Mesh.run({ ...plan, start }, (mesh) => upgrade(mesh, release))}`);
    if (release.canReport) continue;
    await requireDoctor(release.entry);
    console.log(`ok: doctor says that a voter of ${release.commit} cannot report`);
  }
  await Promise.all(jobs);
  await Promise.all(built.map(requirePrograms));
  console.log("ok: the programs of each release work with today's code");
}

function startOf({ entry }: Version): { lockmesh: string } {
  return { lockmesh: pathToFileURL(entry).href };
}

async function upgrade(mesh: Mesh, release: Version): Promise<void> {
  const running = new Map<string, Version>();
  const replace = async (name: string, version: Version): Promise<void> => {
    console.log(`${name} restarts as ${version.commit}`);
    await mesh.close(name);
    await mesh.start(name, startOf(version));
    await mesh.converge();
    await mesh.tell(name, 'work', callers, newKinds);
    running.set(name, version);
    await requireReports(mesh, (id) => (running.get(id) ?? release).canReport);
    await sleep(workMs);
  };
  await mesh.tellAll('work', callers, newKinds);
  await sleep(workMs);
  for (const name of mesh.names) await replace(name, today);
  // The release reads a state file of today. With the other release, three versions run at once.
  await replace('b', release);
  await requireSemaphore(mesh, 'b', 'a');
  console.log(`ok: peers of ${release.commit} and of today share a semaphore`);
  for (const other of built) if (other !== release) await replace('c', other);

  // Only the state files keep the tokens rising.
  console.log('All are killed, and start as today with clocks set back by 10 minutes');
  await Promise.all(mesh.names.map((name) => mesh.kill(name)));
  const setBack = { ...startOf(today), clockOffsetMs: -600_000 };
  await Promise.all(mesh.names.map((name) => mesh.start(name, setBack)));
  await mesh.tellAll('work', callers);
  await sleep(workMs);
  await mesh.finishWork();
  mesh.record.printCalls();
  assert.deepEqual(mesh.record.incidents, []);
}
