/** Saved runs work in a directory that is shared with the last release (rule 15.20). */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { JobService } from '../../support/machine/job-service.ts';
import { type BuiltRelease, folderUntilExit } from '../../support/released.ts';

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
