/** A run that is due around a restart starts once, or is reported. */

import { cpSync, mkdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { RecordAccess } from '../../../src/peer/jobs/records/record-access.ts';
import { RunDirectory } from '../../../src/peer/runtime/run-directory.ts';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import { observedMesh } from '../../support/observed-mesh.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { warningsOf } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';
import { due } from './job-world.ts';
import { hour, scheduleOn } from './schedule-on.ts';

test.each([
  [['mail'], { job: 'mail', due: new Date(due) }],
  [['mail', 'tidy'], {}],
])('a cold start lists %j in one warning, and doctor passes', async (jobs, fields) => {
  const { a, observer, world } = await observedMesh(['a', 'b', 'c']);
  const warnings = warningsOf(a);
  for (const job of jobs) a.schedule(job, hour, () => {});
  await world.advance(15_000);
  const message = expect.stringMatching(['may have been missed', ...jobs].join('.*'));
  expect(warnings).toEqual([{ type: 'job-skipped', message, ...fields }]);
  expect((await world.run(doctor(observer), 5_000)).exitCode).toBe(0);
});

test("startup code gets a default job's lock as soon as the peer is ready", async () => {
  await runSim({ nodes: 1, discovery: { source: 'folder' } }, async (sim) => {
    const results = [];
    sim.deployment.run(async ({ peer }) => {
      peer.schedule('job', hour, () => {});
      await peer.ready();
      await using lock = await peer.tryAcquire('job');
      results.push(lock !== null);
    });
    await sim.sleep(1_000);
    await sim.node('a').restart();
    await sim.until(() => results.length === 2);
    expect(results).toEqual([true, true]);
  });
});

test.each([
  [3, []],
  [4, ['job-late']],
])(
  '%i errors in the startup check of a default job cause the warnings %j',
  async (count, types) => {
    const read = vi.spyOn(RecordAccess.prototype, 'preview');
    onTestFinished(() => read.mockRestore());
    for (let error = 0; error < count; error++) read.mockRejectedValueOnce(new Error('no quorum'));
    const mesh = await onePeer();
    const { warnings } = scheduleOn(mesh, hour);
    await mesh.world.advance(8_000);
    expect(warnings().map(({ type }) => type)).toEqual(types);
  },
);

const socketIn = (parent: string) => join(parent, '0123456789.sock');

function stampOf(parent: string) {
  const directory = new RunDirectory(parent);
  onTestFinished(() => directory.close());
  return directory.initialChangeTime;
}

function restoreBackup(parent: string) {
  const backup = temporaryFolder();
  cpSync(parent, backup, { recursive: true });
  rmSync(parent, { recursive: true });
  cpSync(backup, parent, { recursive: true });
}

function startAndClose(parent: string) {
  writeFileSync(socketIn(parent), '');
  expect(stampOf(parent)).toBeNull();
  rmSync(socketIn(parent));
}

test.each([
  ['keeps', 'a new note', (parent) => mkdirSync(join(parent, 'runs/notes'))],
  ['changes', 'a restored backup', restoreBackup],
  ['changes', 'a peer that writes no file', startAndClose],
])('a real directory %s its stamp after %s', (result, _, action) => {
  const parent = temporaryFolder();
  mkdirSync(join(parent, 'runs'));
  utimesSync(parent, 1, 1);
  const sealed = stampOf(parent);
  // The file system's clock is coarse, so let it tick.
  const probe = temporaryFolder();
  while (statSync(probe).ctimeMs <= statSync(parent).ctimeMs) utimesSync(probe, 1, 1);
  action(parent);
  // A backup tool restores the modification time.
  if (action === restoreBackup) utimesSync(parent, 1, 1);
  expect(stampOf(parent)).toMatch(/^\d+$/);
  expect(stampOf(parent) === sealed ? 'keeps' : 'changes').toBe(result);
});
