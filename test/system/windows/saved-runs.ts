/** Saved runs on Windows, which has its own rules for flushing and deleting files. */

import assert from 'node:assert/strict';
import { JobService } from '../../support/machine/job-service.ts';
import { until } from '../../support/until.ts';
import type { MachineCases } from './ends.ts';

export const savedRuns: MachineCases = {
  'a saved run is retried if it was interrupted, and not if it finished': ({ folder }) =>
    JobService.run(folder, async (service) => {
      service.nextNight();
      service.work = 'hang';
      await service.start(1);
      service.runClock();
      await service.waitFor('started');
      await service.stop('kill');
      assert.deepEqual(service.files(), ['1']);

      service.completeWork();
      await service.start(1);
      // Without the file, `catchUp` would start attempt 1 again.
      assert.equal((await service.waitFor('completed')).attempt, 2);
      // Each attempt saves its start and its outcome.
      await until('only the last file is left', () => service.files().join() === '4');
      await service.stop('kill');

      await service.start(1);
      await service.settle();
      await service.stop('close');
      assert.equal(service.events('started').length, 2, 'The finished run was repeated');
      // The only warning reports the interrupted attempt.
      assert.match(service.warnings.join('\n'), /^job-failed: .*$/);
    }),
};
