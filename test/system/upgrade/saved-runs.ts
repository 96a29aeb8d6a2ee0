/**
 * Saved runs work in a directory that is shared with released peers (rule 15.20).
 *
 * The job in jobs.md first completes on 0.3.0 peers. A rolling upgrade followed by a full shutdown
 * must not repeat that run. On a second night, the 0.3.0 peers start in a directory that already
 * contains saved runs.
 *
 * For 0.4.0 and later releases, the test upgrades and rolls back through full shutdowns. Neither
 * version may repeat a run that the other has saved.
 */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { JobService } from '../../support/machine/job-service.ts';
import { type BuiltRelease, folderUntilExit } from '../../support/released.ts';

export function requireSavedRuns({ entry }: BuiltRelease): Promise<void> {
  const released = pathToFileURL(entry).href;
  return JobService.run(folderUntilExit(), async (service) => {
    const requireOneRun = async (after: string): Promise<void> => {
      await service.settle();
      assert.equal(service.events('started').length, 1, `The run was repeated after ${after}`);
    };
    // In the second night, the release starts beside `runs`, and the saved run becomes outdated.
    for (const night of ['first', 'second']) {
      service.nextNight();
      await service.start(2, released);
      service.runClock();
      await service.waitFor('completed');
      await service.roll();
      await requireOneRun(`the ${night} upgrade`);

      await service.stop('close');
      await service.start(2);
      await requireOneRun(`the ${night} full shutdown`);
      await service.stop('close');
    }
    assert.deepEqual(service.warnings, []);
  });
}

/** Upgrades and rolls back through full shutdowns, so that only the files carry the job history. */
export function requireSharedRuns({ entry }: BuiltRelease): Promise<void> {
  const released = pathToFileURL(entry).href;
  const changes = [
    { name: 'upgrade', writer: released, reader: 'lockmesh' },
    { name: 'rollback', writer: 'lockmesh', reader: released },
  ];
  return JobService.run(folderUntilExit(), async (service) => {
    for (const { name, reader, writer } of changes) {
      service.nextNight();
      await service.start(2, writer);
      service.runClock();
      await service.waitFor('completed');
      await service.stop('close');

      await service.start(2, reader);
      await service.settle();
      assert.equal(service.events('started').length, 1, `The run was repeated after the ${name}`);
      await service.stop('close');
    }
    assert.deepEqual(service.warnings, []);
  });
}
