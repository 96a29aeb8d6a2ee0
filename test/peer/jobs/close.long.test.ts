/** A closing peer undoes an unfinished write (rule 15.1). */

import { expect, test } from 'vitest';
import { due, threeWithJob } from './job-world.ts';

test.each([[due], ['text'], [undefined]])('close() at any step loses no run (%j)', async (fire) => {
  for (let steps = 0, isMore = true; isMore; steps += 3) {
    const { world, a, b, job } = await threeWithJob();
    await world.run(a.runOnce('in use', () => {}));
    void job.call(a, fire).catch(() => {});
    for (let step = 0; step < steps && isMore; step++) isMore = await world.step();
    await world.run(a.close());
    await job.fire([b], fire);
    expect(job.runs).toHaveLength(1);
  }
});
