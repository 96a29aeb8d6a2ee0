/** Stories of jobs that are interrupted by a shutdown or by `maxHold` (rules 15.1, 15.9). */

import { calm, type Story, three } from './story.ts';

const latency = { kind: 'uniform', leastUs: 100, mostUs: 3_000 } as const;
const quiet = { faults: calm, mesh: { ...three, latency, leaseMs: 4_000 } };
const ofJob = { per: 'id', remember: 600_000 } as const;
const ignore = (): void => {};

export const storiesOfStops: Readonly<Record<string, Story>> = {
  'running work closes its peer': {
    ...quiet,
    async play(run, [first, second]) {
      const names = [...'pqrstu'];
      const drain = run.random.pick([0, 60_000]);
      const counts = { begun: 0, ended: 0 };
      for (const node of [first, second]) {
        await node.run(async ({ peer }) => {
          const work = async (): Promise<void> => {
            counts.begun += 1;
            // The first run is recorded alone, and the second with others (rule 15.37).
            if (node === first && counts.begun > 1) void peer.close({ drain });
            await peer.locks.request('step', ignore);
            counts.ended += 1;
          };
          const jobs = names.map((name) => peer.singleton(name, work, ofJob));
          await Promise.allSettled(jobs.map((job) => job('today')));
        });
      }
      await run.pass(1);
      first.crash();
      const { begun, ended } = counts;
      run.check('jobs', begun === names.length, `${begun} of ${names.length} runs have begun`);
      run.check(
        'jobs',
        drain === 0 || ended === begun,
        `a drain interrupted ${begun - ended} runs`,
      );
    },
  },

  'running work hangs beyond its maxHold': {
    ...quiet,
    async play(run, [first, second]) {
      const maxHold = 2_000;
      const ran = new Set<string>();
      for (const node of [first, second]) {
        await node.run(({ peer }) => {
          const work = (kind: string) =>
            node === first ? new Promise(ignore) : ran.add(kind).size;
          const options = { ...ofJob, maxHold, overlap: false };
          const job = peer.singleton('job', () => work('jobs'), options);
          job(node.id).catch(ignore);
          peer.runOnce('result', () => work('run-once'), { maxHold }).catch(ignore);
        });
        await run.pass(2);
      }
      for (const kind of ['jobs', 'run-once']) {
        run.check(kind, ran.has(kind), 'work keeps the next caller out beyond its maxHold');
      }
    },
  },
};
