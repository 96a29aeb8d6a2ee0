/** Each incident raises exactly the listed alerts of examples/monitoring. Requires promtool. */

import { expect, test } from 'vitest';
import type { Sim, SimProcess } from '../../../src/sim/index.ts';
import { elapsedMs, type Incident, minute, simulatedAlerts } from './simulated-alerts.ts';

/** The alerts that must fire, each with its minimum and maximum duration in minutes. */
type Alerts = Readonly<Record<string, readonly [number, number]>>;

/** Each run of the worker throws after the time that `runMs` returns. */
function worker(runMs: (process: SimProcess) => number): Incident {
  const service = (process: SimProcess): void => {
    const work = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
      await process.sleep(runMs(process), { signal });
      throw new Error('connect ECONNREFUSED');
    };
    process.peer.singleton('outbox', work, { per: 'always' });
  };
  return { minutes: 100, options: { nodes: 1 }, service };
}

/** A worker's database is down for `lengthMs` from each start. A query then fails in `failMs`. */
function outages(startMinutes: readonly number[], lengthMs: number, failMs = 3): Incident {
  return worker(() => {
    const start = startMinutes.find((at) => elapsedMs() < at * minute + lengthMs) ?? 1_000;
    return Math.max(0, start * minute - elapsedMs()) + failMs;
  });
}

function randomFailures(meanMs: number): Incident {
  return worker(({ random }) => -Math.log(1 - random()) * meanMs);
}

/** A healthy worker and a schedule. Instances that start after minute 1 use `laterCron`. */
function jobs(cron: string, laterCron = cron): Incident {
  const service = ({ peer, sleep }: SimProcess): void => {
    peer.schedule('report', elapsedMs() < minute ? cron : laterCron, () => sleep(1_000));
    peer.singleton('outbox', ({ signal }) => sleep(1e9, { signal }), { per: 'always' });
  };
  return { minutes: 45, service };
}

/** A schedule with two retries, whose first attempts throw. */
function failedAttempts(count: number): Incident {
  let attempts = 0;
  const work = (): void => {
    if (++attempts <= count) throw new Error('deadlock detected');
  };
  return {
    minutes: 25,
    service: ({ peer }) => void peer.schedule('report', '5 * * * *', work, { retries: 2 }),
  };
}

/** The manual's job per customer: ten customers, two minutes each, one at a time. */
const customerBatch: Incident = {
  minutes: 35,
  service: ({ peer, sleep }) => {
    const digests = peer.semaphore('digests', 1);
    const work = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
      const waiting = AbortSignal.any([signal, peer.closing]);
      await digests.request(() => sleep(2 * minute, { signal }), { signal: waiting });
    };
    for (let id = 0; id < 10; id++)
      peer.schedule(`digest:${id}`, '2 * * * *', work, { retries: 3 });
  },
};

async function runBatchProgram(sim: Sim): Promise<void> {
  const node = sim.deployment.add();
  await node.run(({ peer, sleep }) => peer.withLock('import', () => sleep(3 * minute)));
  await sim.deployment.remove(node.id);
}

function addUnlistedInstances({ deployment }: Sim): void {
  for (const { id } of [deployment.add(), deployment.add()]) deployment.unlist(id);
}

const deploy = (sim: Sim) => sim.deployment.roll({ drain: 5_000 });
const scale = (count: number) => (sim: Sim) => sim.deployment.scale(count, { drain: 5_000 });
const failDiscovery = (ms: number) => (sim: Sim) => sim.deployment.failAnswers({ for: ms });
const singleHost = { discovery: { source: 'folder' } } as const;
const everyFiveMinutes = Array.from({ length: 20 }, (_, at) => 5 * at);

const rows: readonly (readonly [string, Incident, Alerts])[] = [
  // Workers
  ['two worker outages of 200 ms', outages([1, 16], 200), {}],
  ['two worker outages of 1 s', outages([1, 16], 1_000), {}],
  ['two worker outages of 30 s, with slow errors', outages([1, 16], 30_000, 5_000), {}],
  ['two worker outages of a minute', outages([1, 16], minute), {}],
  ['three worker outages of 1 s in 25 minutes', outages([1, 13, 26], 1_000), {}],
  ['a worker outage of 2 minutes', outages([1], 2 * minute), {}],
  ['a worker outage of 8 minutes', outages([1], 8 * minute), { LockmeshWorkerFailing: [3, 6] }],
  ['a worker outage of 30 minutes', outages([1], 30 * minute), { LockmeshWorkerFailing: [25, 30] }],
  [
    'a worker is down for 3 minutes in every 5',
    outages(everyFiveMinutes, 3 * minute),
    { LockmeshWorkerFailing: [80, 95] },
  ],
  ['a worker throws at once', worker(() => 3), { LockmeshWorkerFailing: [94, 95] }],
  [
    'a worker throws every 2 minutes',
    worker(() => 2 * minute),
    { LockmeshWorkerFailing: [80, 95] },
  ],
  [
    'a worker throws every 10 minutes',
    worker(() => 10 * minute),
    { LockmeshWorkerFailing: [40, 70] },
  ],
  [
    'a worker throws every 15 minutes',
    worker(() => 15 * minute),
    { LockmeshWorkerFailing: [35, 55] },
  ],
  [
    'a worker throws about every minute',
    randomFailures(minute),
    { LockmeshWorkerFailing: [80, 95] },
  ],
  [
    'a worker throws about every 5 minutes',
    randomFailures(5 * minute),
    { LockmeshWorkerFailing: [40, 90] },
  ],
  [
    'a worker throws on three instances in turn, through a deploy',
    { ...worker(() => 2 * minute), minutes: 40, options: { nodes: 3 }, events: { 21: deploy } },
    { LockmeshWorkerFailing: [15, 35] },
  ],

  // Ordinary events
  ['two deploys', { ...jobs('*/5 * * * *'), events: { 10: deploy, 22: deploy } }, {}],
  [
    'scaling up and down',
    { ...jobs('*/5 * * * *'), events: { 3: scale(5), 10: scale(2), 20: scale(1), 30: scale(3) } },
    {},
  ],
  [
    'a batch program',
    { ...jobs('*/5 * * * *'), options: { nodes: 2 }, events: { 4: runBatchProgram } },
    {},
  ],
  [
    'a deploy postpones a run',
    { ...jobs('2,20 * * * *', '2,40 * * * *'), events: { 17: deploy } },
    {},
  ],
  [
    'a deploy postpones a first run',
    { ...jobs('20 * * * *', '40 * * * *'), events: { 5: deploy } },
    {},
  ],
  [
    'a deploy brings a run forward',
    { ...jobs('2,25 * * * *', '2,20 * * * *'), events: { 10: deploy } },
    {},
  ],
  ['a retry succeeds', failedAttempts(2), {}],
  ['every retry fails', failedAttempts(3), { LockmeshJobFailed: [15, 20] }],

  // Network
  ['discovery fails for 20 s', { minutes: 10, events: { 2: failDiscovery(20_000) } }, {}],
  [
    'discovery fails for 10 minutes',
    { minutes: 20, events: { 2: failDiscovery(10 * minute) } },
    { LockmeshDiscoveryFailing: [7, 10] },
  ],
  [
    'discovery lists one of three instances',
    {
      minutes: 20,
      options: { nodes: 1, discovery: { source: 'dns' } },
      events: { 2: addUnlistedInstances },
    },
    { LockmeshOneVoter: [11, 13] },
  ],
  ['three processes share a host', { minutes: 10, options: singleHost }, {}],

  // Missed runs
  [
    'a full shutdown misses a run',
    { ...jobs('2,20 * * * *'), events: { 18: scale(0), 22: scale(3) } },
    { LockmeshJobMissed: [8, 10] },
  ],
  [
    'a full shutdown misses a first run',
    { ...jobs('20 * * * *'), events: { 18: scale(0), 22: scale(3) } },
    { LockmeshJobMissed: [8, 10] },
  ],
  [
    'a full shutdown misses a run that a deploy brought forward',
    { ...jobs('0 12 * * *', '20 * * * *'), events: { 3: deploy, 18: scale(0), 22: scale(3) } },
    { LockmeshJobMissed: [8, 10] },
  ],
  [
    'the only instance is down for 3 hours',
    {
      ...jobs('2,20 * * * *'),
      minutes: 220,
      options: { nodes: 1 },
      events: { 18: scale(0), 202: scale(1) },
    },
    { LockmeshJobMissed: [8, 10] },
  ],
  [
    'a full shutdown just before a run',
    { ...jobs('2,20 * * * *'), events: { 12: scale(0), 16: scale(3) } },
    {},
  ],
  [
    'a full shutdown just after a run',
    { ...jobs('2,20 * * * *'), events: { 21: scale(0), 23: scale(3) } },
    {},
  ],
  [
    'a run is caught up after a full shutdown',
    {
      minutes: 40,
      service: ({ peer }) =>
        void peer.schedule('report', '20 * * * *', () => {}, { catchUp: 15 * minute }),
      events: { 18: scale(0), 22: scale(3) },
    },
    {},
  ],
  [
    'a full shutdown on a single host misses a run',
    { ...jobs('2,20 * * * *'), options: singleHost, events: { 18: scale(0), 32: scale(3) } },
    { LockmeshJobOverdue: [7, 9] },
  ],
  [
    'a full shutdown on a single host misses a first run',
    { ...jobs('20 * * * *'), options: singleHost, events: { 18: scale(0), 32: scale(3) } },
    { LockmeshJobMissed: [8, 10] },
  ],
  [
    'a first and a later run start 9 minutes late on a single host',
    {
      minutes: 45,
      options: singleHost,
      service: ({ peer }) => {
        peer.schedule('first', '20 * * * *', () => {});
        peer.schedule('later', '2,20 * * * *', () => {});
      },
      events: { 18: scale(0), 29: scale(3) },
    },
    {},
  ],
  ['a batch of jobs takes 20 minutes', customerBatch, {}],
  ['a deploy during a long batch', { ...customerBatch, events: { 12: deploy } }, {}],
  [
    'a deploy removes a job',
    {
      minutes: 20,
      service: ({ peer }) => {
        if (elapsedMs() < minute) peer.schedule('report', '2,10 * * * *', () => {});
      },
      events: { 5: deploy },
    },
    { LockmeshJobNotScheduled: [3, 5] },
  ],
];

test.each(rows)('%s', async (_title, incident, alerts) => {
  const minutes = await simulatedAlerts(incident);
  expect(Object.keys(minutes).sort()).toEqual(Object.keys(alerts).sort());
  for (const [name, [least, most]] of Object.entries(alerts)) {
    expect(minutes[name], name).toBeGreaterThanOrEqual(least);
    expect(minutes[name], name).toBeLessThanOrEqual(most);
  }
});
