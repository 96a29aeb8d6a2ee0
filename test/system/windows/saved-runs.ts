/** Saved runs on Windows, which has its own rules for flushing and deleting files. */

import assert from 'node:assert/strict';
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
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
      // A torn line forces a rotation, which flushes the new file and deletes this one.
      const [hash = ''] = readdirSync(join(folder, 'runs'));
      appendFileSync(join(folder, 'runs', hash, '1'), '{');

      service.completeWork();
      await service.start(1);
      // Without the file, `catchUp` would start attempt 1 again.
      assert.equal((await service.waitFor('completed')).attempt, 2);
      await until('only the last file is left', () => service.files().join() === '2');
      await service.stop('kill');

      await service.start(1);
      await service.settle();
      await service.stop('close');
      assert.equal(service.events('started').length, 2, 'The finished run was repeated');
      // The only warnings report the torn line and the interrupted attempt.
      assert.match(service.warnings.join('\n'), /^records: .* truncated .*\njob-failed: .*$/);
    }),
};
