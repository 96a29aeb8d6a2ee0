/**
 * A default job never starts twice in a directory that is shared with the last release (rules 15.29
 * to 15.32).
 */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import type { Job } from '../../support/machine/job-program.ts';
import { JobService } from '../../support/machine/job-service.ts';
import { type BuiltRelease, folderUntilExit } from '../../support/released.ts';

const defaultJob: Job = { when: '0 3 * * *', options: {} };

/** Within the ten minutes in which a default job may start late. */
const lateMs = 60_000;

/** Either version starts a late run after the other's shutdown, and neither repeats that run. */
export function requireSharedNotes({ entry }: BuiltRelease): Promise<void> {
  const released = pathToFileURL(entry).href;
  return JobService.run(folderUntilExit(), async (service) => {
    service.job = defaultJob;
    // The first night has the job's first run, which only the note expects.
    for (const [writer, reader] of [
      ['lockmesh', released],
      [released, 'lockmesh'],
    ]) {
      await leaveNote(service, writer);
      service.runClock(lateMs);
      await Promise.all([service.start(1, reader), service.start(1, reader)]);
      await service.waitFor('completed');
      await service.roll(writer);
      await closeAfterOneRun(service, `a rolling update to ${writer}`);
      await service.start(1, reader);
      await closeAfterOneRun(service, `a restart with ${reader}`);
    }
    await runTogether(service, released);
  });
}

async function runTogether(service: JobService, released: string): Promise<void> {
  for (const libraries of [
    [released, 'lockmesh'],
    ['lockmesh', released],
  ]) {
    service.nextNight();
    for (const library of libraries) await service.start(1, library);
    service.runClock();
    await service.waitFor('completed');
    await service.roll();
    await closeAfterOneRun(service, `an upgrade of a mesh that ${libraries[0]} bootstrapped`);
  }
}

/** Shuts an instance down just before the next due time. */
async function leaveNote(service: JobService, library?: string): Promise<void> {
  service.nextNight();
  await service.start(1, library);
  await service.settle();
  await service.stop('close');
  assert.match(service.files().join(), /\.sealed/);
}

async function closeAfterOneRun(service: JobService, after: string): Promise<void> {
  await service.settle();
  await service.stop('close');
  assert.equal(service.events('started').length, 1, `The run was repeated after ${after}`);
  assert.deepEqual(service.warnings, [], `Warnings after ${after}: ${service.warnings}`);
}
