/** Stories that each test one rule for schedules, using work with a known outcome. */

import { peerParts } from '../../../src/peer/peer-parts.ts';
import type { DeployedStory, Plot } from './deployed-run.ts';
import { onFileOperation } from './file-operations.ts';
import { reach } from './job-terms.ts';
import { runFilesOf } from './saved-run-check.ts';
import { withGoals } from './story-goals.ts';

const onOneHost = { discovery: { source: 'folder' }, holdsNothing: true, isBrief: true } as const;

/** The first due time is in the past, and the second is decades away. */
const once = 1e12;

const plots = {
  // The work crashes its process, or has a crash handler that calls close() (rules 15.20, 15.21).
  'schedule-crash-loop': {
    ...onOneHost,
    warm: 1,
    async play(run) {
      const node = run.pick('voter');
      const closes = run.sim.random.chance(0.5);
      const fillsDisk = !closes && run.sim.random.chance(0.5);
      const expected = closes ? 8 : fillsDisk ? 1 : 3;
      // After a crash, the retry waits 10 s for the job's lock (rule 13.25).
      const lifeMs = closes ? 3_000 : 13_000;
      let starts = 0;
      const files = runFilesOf(run.sim);
      if (files && fillsDisk) {
        onFileOperation(files, ({ call }) => {
          if (call === 'write' && starts > 0) throw new Error('no space left on device');
        });
      }
      run.deployment.run(({ peer, sleep }) => {
        const options = { catchUp: once, retries: 1, retryDelay: 100 };
        const job = peer.schedule(
          'export',
          once,
          ({ signal }) => {
            starts += 1;
            return sleep(lifeMs + 7_000, { signal });
          },
          options,
        );
        void sleep(lifeMs).then(job.stop, () => {});
      });
      for (let restarts = 0; restarts <= expected; restarts++) {
        await run.sim.sleep(lifeMs);
        if (closes) await node.stop({ drain: 0 });
        else node.crash();
        await node.restart();
      }
      run.check('schedule-once', starts <= expected, `${starts} attempts in a crash loop`);
      run.check('schedule-done', starts >= expected, `Only ${starts} of ${expected} attempts`);
    },
  },
  // Rule 15.23.
  'schedule-manual-rerun': {
    ...onOneHost,
    warm: 2,
    async play(run) {
      let starts = 0;
      const work = (): void => {
        if (++starts > 1) throw new Error('The rerun fails');
      };
      await run.sim.random.pick(run.deployment.instances).run(async ({ peer, sleep }) => {
        const job = peer.schedule('bill', once, work, { catchUp: once, retries: 3 });
        await sleep(1_000);
        await job.run().catch(() => reach(run.sim, 'a manual rerun failed', starts > 1));
        await sleep(10_000);
        await job.stop();
      });
      run.check('schedule-once', starts === 2, `One run and one rerun made ${starts} attempts`);
    },
  },
  // Rule 15.24. Without files, nothing else separates the jobs.
  'schedule-burst': {
    ...onOneHost,
    discovery: {},
    warm: 1,
    async play(run) {
      const turns = [0];
      await run.pick('voter').run(async ({ peer, sleep }) => {
        const work = (): void => {
          const count = turns.pop() ?? 0;
          turns.push(count + 1);
          if (count === 0) peerParts.get(peer)?.runtime.endOfTurn(() => turns.push(0));
        };
        const jobs = Array.from({ length: 300 }, (_, n) => {
          return peer.schedule(`tenant:${n}`, once, work, { catchUp: once });
        });
        await sleep(1_000);
        await Promise.all(jobs.map((job) => job.stop()));
      });
      const what = `Runs per event-loop turn: ${turns}`;
      run.check('schedule-done', turns.reduce((sum, count) => sum + count) === 300, what);
      reach(run.sim, 'a burst of runs was spread over several turns', turns.length > 2);
      run.check('schedule-paced', Math.max(...turns) <= 48, what);
    },
  },
} satisfies Record<string, Plot>;

export const singleJobs: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'schedule-crash-loop': [
    ['peer starts a run', 'holder crashes', 'restarted peer starts a retry'],
    ['holder closes', 'restarted peer starts a retry'],
  ],
  'schedule-manual-rerun': [['peer starts a run', 'a manual rerun failed']],
  'schedule-burst': [['a burst of runs was spread over several turns']],
});
