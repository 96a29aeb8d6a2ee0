/** A run that is due around a restart starts once, or is reported. */

import { cpSync, mkdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { RunDirectory } from '../../../src/peer/runtime/run-directory.ts';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import { observedMesh } from '../../support/observed-mesh.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { warningsOf } from '../../support/waiting.ts';
import { due } from './job-world.ts';
import { restartCases } from './restart-cases.ts';
import { hour } from './schedule-on.ts';

test.each(Object.entries(restartCases))('%s', (_, run) => run());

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

const socketIn = (parent: string) => join(parent, '0123456789.sock');

function stampOf(parent: string) {
  const directory = new RunDirectory(parent);
  onTestFinished(() => directory.close());
  return directory.initialStamp;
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
])('a real directory %s its stamp after %s', (result, _, act) => {
  const parent = temporaryFolder();
  mkdirSync(join(parent, 'runs'));
  utimesSync(parent, 1, 1);
  const sealed = stampOf(parent);
  // The file system's clock is coarse, so let it tick.
  const probe = temporaryFolder();
  while (statSync(probe).ctimeMs <= statSync(parent).ctimeMs) utimesSync(probe, 1, 1);
  act(parent);
  // A backup tool restores the modification time.
  if (act === restoreBackup) utimesSync(parent, 1, 1);
  expect(stampOf(parent)).toMatch(/^\d+$/);
  expect(stampOf(parent) === sealed ? 'keeps' : 'changes').toBe(result);
});
