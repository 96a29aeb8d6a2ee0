/**
 * A default job never starts twice in a directory that is shared with a release (rules 15.29 to
 * 15.32). 0.6.0 knows neither shutdown notes nor the fields `missed` and `isCrash`. Its test
 * requires `prlimit`.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Job } from '../../support/machine/job-program.ts';
import { JobService } from '../../support/machine/job-service.ts';
import { type BuiltRelease, folderUntilExit } from '../../support/released.ts';
import { until } from '../../support/until.ts';

const defaultJob: Job = { when: '0 3 * * *', options: {} };

/** Within the ten minutes in which a default job may start late. */
const lateMs = 60_000;

export function requireMissedRuns({ entry }: BuiltRelease): Promise<void> {
  const released = pathToFileURL(entry).href;
  const directory = folderUntilExit();
  return JobService.run(directory, async (service) => {
    // Any `catchUp` makes 0.6.0 check the saved run at startup, and warn if it is unreadable.
    const requireReadable = async (what: string, catchUp: number): Promise<void> => {
      service.job = { ...defaultJob, options: { catchUp } };
      for (const library of [released, 'lockmesh']) {
        await service.start(1, library);
        await closeAfterOneRun(service, `${library} read ${what}`, []);
      }
      service.job = defaultJob;
    };
    service.job = defaultJob;

    await runTogether(service, released);
    await startLate(service);
    await requireReadable('a late run', 3_600_000);

    await recordCrash(service, released);
    assert.match(savedRunsIn(directory), /"isCrash":true/);
    // A longer `catchUp` would rightly start a failed or unsaved run again.
    await requireReadable('a crashed run', 1);

    await rollBackWithFailingDisk(service, released);
    assert(!savedRunsIn(directory).includes(`"fire":${service.due}`), 'The run was saved');
    assert(savedRunsIn(directory).includes(`"missed":${service.due}`), 'The report was not saved');
    await requireReadable('a missed run', 1);
  });
}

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
      await closeAfterOneRun(service, `a rolling update to ${writer}`, []);
      await service.start(1, reader);
      await closeAfterOneRun(service, `a restart with ${reader}`, []);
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
    await closeAfterOneRun(service, `an upgrade of a mesh that ${libraries[0]} bootstrapped`, []);
  }
}

/** Also shows that the note of `leaveNote` starts a run if no rollback intervenes. */
async function startLate(service: JobService): Promise<void> {
  await leaveNote(service);
  service.runClock(lateMs);
  await service.start(1);
  await service.waitFor('completed');
  await closeAfterOneRun(service, 'a graceful restart', []);
}

async function recordCrash(service: JobService, released: string): Promise<void> {
  service.nextNight();
  service.work = 'hang';
  await service.start(1, released);
  service.runClock();
  await service.waitFor('started');
  await service.stop('kill');
  service.completeWork();

  await service.start(1);
  await until('the crash is reported', () => service.warnings.length > 0);
  await closeAfterOneRun(service, 'a crash', ['job-failed']);
}

async function rollBackWithFailingDisk(service: JobService, released: string): Promise<void> {
  await leaveNote(service);
  await service.start(1, released);
  for (const instance of service.instances) {
    execFileSync('prlimit', ['--pid', `${instance.process.pid}`, '--fsize=0']);
  }
  service.runClock();
  await service.waitFor('completed');
  // A kill would leave a socket file, which alone would keep the next peer from using the note.
  await service.stop('close');
  assert.deepEqual(new Set(takeWarningTypes(service)), new Set(['records']));

  service.runClock(lateMs);
  await service.start(1);
  await until('the run is reported or repeated', () => {
    const isReported = service.warnings.some((text) => text.startsWith('job-skipped'));
    return isReported || service.events('started').length > 1;
  });
  // A failed save can leave an empty file, which causes warnings of its own.
  while (/^records: .* truncated /.test(service.warnings[0] ?? '')) service.warnings.shift();
  await closeAfterOneRun(service, 'a rollback with a failing disk', ['job-skipped']);
}

/** Shuts an instance down just before the next due time. */
async function leaveNote(service: JobService, library?: string): Promise<void> {
  service.nextNight();
  await service.start(1, library);
  await service.settle();
  await service.stop('close');
  assert.match(service.files().join(), /\.sealed/);
}

async function closeAfterOneRun(
  service: JobService,
  after: string,
  warningTypes: readonly string[],
): Promise<void> {
  await service.settle();
  await service.stop('close');
  assert.equal(service.events('started').length, 1, `The run was repeated after ${after}`);
  const message = `Wrong warnings after ${after}: ${JSON.stringify(service.warnings)}`;
  assert.deepEqual(takeWarningTypes(service), warningTypes, message);
}

function takeWarningTypes(service: JobService): string[] {
  return service.warnings.splice(0).map((text) => text.slice(0, text.indexOf(':')));
}

function savedRunsIn(directory: string): string {
  const runs = join(directory, 'runs');
  return readdirSync(runs)
    .filter((name) => name !== 'notes')
    .flatMap((hash) => readdirSync(join(runs, hash)).map((file) => join(runs, hash, file)))
    .map((path) => readFileSync(path, 'utf8'))
    .join('');
}
