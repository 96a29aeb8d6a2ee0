/** A swarm finds the bugs of a job that runs once, in an idle service and in a busy one. */

import assert from 'node:assert/strict';
import { AsyncResource } from 'node:async_hooks';
import nodeConsole from 'node:console';
import { beforeEach, expect, test, vi } from 'vitest';
import { swarm } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf } from '../../support/waiting.ts';

const faults = swarm({ for: 20_000, requests: true, resets: true });
const startTime = new Date('2026-01-01T02:59:55Z');
const options = { peer: { lease: 1_000 }, checks: false, faults, startTime };
const tenSeeds = Array.from({ length: 10 }, (_, index) => 507 + index);
const accounts = ['a', 'b', 'c'];

beforeEach(() => {
  vi.spyOn(nodeConsole, 'warn').mockImplementation(() => {});
});

/** Each job must add each account to `rows` once. */
const jobs = {
  async 'an unfenced write'(request, rows, signal) {
    for (const account of accounts) {
      if (await request(() => rows.includes(account), 'select 1')) continue;
      signal.throwIfAborted();
      await request(() => rows.push(account), 'insert into invoices');
    }
  },
  async 'a write that is not idempotent'(request, rows) {
    for (const table of 'uvwxyz') await request(() => {}, `delete from ${table}`);
    await request(() => rows.push(...accounts), 'POST /invoices');
  },
  async 'an unsafe retry of the only write'(request, rows) {
    const insert = () => request(() => rows.length > 0 || rows.push(...accounts), 'POST /invoices');
    await insert().catch(() => request(() => rows.push(...accounts), 'POST /invoices'));
  },
  async 'an unsafe retry'(request, rows) {
    await request(() => {}, 'insert into runs');
    for (const account of accounts) {
      const retry = () => request(() => rows.push(account), 'insert into invoices');
      await insertOnce(request, rows, account).catch(retry);
    }
  },
};

function insertOnce(request, rows, account) {
  return request(() => rows.includes(account) || rows.push(account), 'insert into invoices');
}

async function correctJob(request, rows) {
  for (const account of accounts) await insertOnce(request, rows, account);
}

function scenarioOf(job, { isBusy = false, hasQueue = false, schedule = {} } = {}) {
  return async (sim) => {
    const rows = [];
    let isDone = false;
    for (const node of sim.nodes) {
      void node.run(async ({ peer, sleep }) => {
        const send = (action, label) => sim.request(action, label);
        // A driver's send loop runs in the async context in which it was created.
        const request = hasQueue ? AsyncResource.bind(send) : send;
        const work = ({ signal }) => job(request, rows, signal).then(() => (isDone = true));
        const settings = { retries: 10, catchUp: 3_600_000, ...schedule };
        peer.schedule('nightly', '0 3 * * *', work, settings);
        for (; isBusy; await sleep(200))
          await request(() => {}, 'insert into invoices').catch(() => {});
      });
    }
    await sim.until(() => isDone, { timeout: 600_000 });
    await sim.sleep(7_000);
    assert.deepEqual(rows.toSorted(), accounts, 'billed twice');
  };
}

test.each(Object.keys(jobs).flatMap((bug) => [false, true].map((isBusy) => [bug, isBusy])))(
  'ten consecutive seeds find %s (other traffic: %s)',
  async (bug, isBusy) => {
    const run = runSim(
      { ...options, seeds: tenSeeds, shrink: false },
      scenarioOf(jobs[bug], { isBusy }),
    );
    await expect(run).rejects.toThrow('billed twice');
  },
);

test("an unfenced write is found behind a driver's queue", async () => {
  const scenario = scenarioOf(jobs['an unfenced write'], { hasQueue: true });
  const run = runSim({ ...options, seeds: tenSeeds, shrink: false }, scenario);
  await expect(run).rejects.toThrow('billed twice');
});

test('an unfenced write is found after a catch-up that has nothing to do', async () => {
  const run = runSim({ ...options, seeds: tenSeeds, shrink: false }, async (sim) => {
    const rows = [];
    let isDone = false;
    async function work({ due, signal }) {
      if (due < startTime) return await sim.request(() => {}, 'select 1');
      await jobs['an unfenced write']((action, label) => sim.request(action, label), rows, signal);
      isDone = true;
    }
    for (const node of sim.nodes) {
      void node.run(({ peer }) => {
        peer.schedule('hourly', '0 * * * *', work, { retries: 10, catchUp: 3_600_000 });
      });
    }
    await sim.until(() => isDone, { timeout: 300_000 });
    await sim.sleep(7_000);
    assert.deepEqual(rows.toSorted(), accounts, 'billed twice');
  });
  await expect(run).rejects.toThrow('billed twice');
});

test('the occurrence after a catch-up that has written gets no faults of its own', async () => {
  const earlier = new Date('2026-01-01T02:56:00Z');
  await runSim({ ...options, startTime: earlier, seeds: tenSeeds, shrink: false }, async (sim) => {
    const written = [];
    const work = ({ due }) => sim.request(() => written.push(due > earlier), 'insert into runs');
    for (const node of sim.nodes) {
      void node.run(({ peer }) => {
        peer.schedule('job', '*/5 * * * *', work, { retries: 10, catchUp: 240_000 });
      });
      // These writes use up the swarm's other faults.
      void node.run(async ({ request, sleep }) => {
        for (; sim.now < 40_000; await sleep(100)) {
          await request(() => {}, 'update visits').catch(() => {});
        }
      });
    }
    await sim.sleep(280_000);
    expect(written).toContain(false);
    expect(written.filter(Boolean)).toHaveLength(1);
  });
});

test('a crash is found although the job cleans up after a reset', async () => {
  const marked = new Set();
  const scenario = scenarioOf(async (request, rows) => {
    for (const account of accounts) {
      if (marked.has(account)) continue;
      try {
        await request(() => marked.add(account), 'update accounts');
        await insertOnce(request, rows, account);
      } catch (error) {
        marked.delete(account);
        throw error;
      }
    }
  });
  const aimed = swarm({ for: 1, kinds: ['crash'], requests: true, resets: true });
  const run = runSim({ ...options, faults: aimed, seeds: tenSeeds, shrink: false }, (sim) => {
    marked.clear();
    return scenario(sim);
  });
  await expect(run).rejects.toThrow('billed twice');
});

test.each([false, true])('a crash between two writes is found (resets: %s)', async (resets) => {
  const marked = new Set();
  const scenario = scenarioOf(async (request, rows) => {
    const write = (action, label) => request(action, label).catch(() => write(action, label));
    for (const account of accounts) {
      if (marked.has(account)) continue;
      await write(() => marked.add(account), 'update accounts');
      await write(() => rows.includes(account) || rows.push(account), 'POST /invoices');
    }
  });
  const aimed = swarm({ for: 1, requests: true, resets });
  const failure = await errorOf(
    runSim({ ...options, faults: aimed, seeds: tenSeeds, shrink: false }, (sim) => {
      marked.clear();
      return scenario(sim);
    }),
  );
  expect(failure.faults).toContainEqual(
    expect.stringMatching(/attempt ., request sent \(update accounts\): . crashes/),
  );
});

test('a correct job finishes in each seed, and each run is deterministic', async () => {
  const report = await runSim({ ...options, seeds: tenSeeds, twice: true }, scenarioOf(correctJob));
  expect(report.seeds).toBe(10);
});

test('a job with one retry keeps it', async () => {
  const only = swarm({ for: 1, kinds: ['pause'], requests: true, resets: true });
  const scenario = scenarioOf(correctJob, { schedule: { retries: 1 } });
  expect((await runSim({ ...options, faults: only, seeds: tenSeeds }, scenario)).seeds).toBe(10);
});

test('a late write is found despite a long retryDelay, and is shrunk and replayed', async () => {
  const scenario = scenarioOf(jobs['an unfenced write'], { schedule: { retryDelay: 15_000 } });
  const seeds = { ...options, seeds: [510] };
  const failure = await errorOf(runSim(seeds, scenario));
  expect(failure.faults).toEqual([
    expect.stringMatching(
      /^job "nightly", attempt 1, request made \(insert into invoices\): . is paused/,
    ),
  ]);
  const replay = runSim({ ...seeds, replay: failure.token }, scenario);
  await expect(replay).rejects.toMatchObject({ at: failure.at, faults: failure.faults });
});

test('a job without requests gets no faults', async () => {
  const only = swarm({ for: 1, kinds: ['crash'], requests: true });
  const scenario = scenarioOf(async (_request, rows) => rows.push(...accounts));
  expect((await runSim({ ...options, faults: only, seeds: [510] }, scenario)).seeds).toBe(1);
});

test('a job whose write looks like a read crashes before its success is recorded', async () => {
  const bill = (request, rows) => request(() => rows.push(...accounts), 'select bill()');
  const scenario = scenarioOf(bill);
  const failure = await errorOf(runSim({ ...options, seeds: [510] }, scenario));
  expect(failure.faults).toEqual([expect.stringMatching(/attempt 1, work finished: . crashes/)]);
});

test("a frequent job's later occurrences get the ordinary faults", async () => {
  const resets = swarm({ for: 20_000, kinds: [], resets: true });
  const hit = new Set();
  await runSim({ ...options, faults: resets }, async (sim) => {
    await sim.node('a').run(({ peer, request }) => {
      const work = ({ due }) => request(() => {}).catch(() => hit.add(+due));
      peer.schedule('frequent', 1_000, work, { retries: 2 });
    });
    await sim.sleep(20_000);
  });
  expect(hit.size).toBeGreaterThan(5);
});

test("a route's requests are reset while a job runs on its node", async () => {
  const resets = swarm({ for: 10_000, kinds: [], resets: true });
  const hit = new Set();
  await runSim({ ...options, nodes: 1, faults: resets }, async (sim) => {
    void sim.node('a').run(async ({ peer, request, sleep }) => {
      async function repeat(label) {
        for (; ; await sleep(50)) await request(() => {}, label).catch(() => hit.add(label));
      }
      peer.schedule('nightly', '0 3 * * *', () => repeat('select 1'), { retries: 3 });
      await sleep(6_000);
      await repeat('insert into payments');
    });
    await sim.sleep(20_000);
  });
  expect([...hit]).toEqual(['insert into payments']);
});

test('a job that writes through a shared queue keeps a retry', async () => {
  const resets = swarm({ for: 1, kinds: [], resets: true });
  await runSim({ ...options, nodes: 1, faults: resets }, async (sim) => {
    let isDone = false;
    await sim.node('a').run(({ peer, request }) => {
      const enqueue = AsyncResource.bind(() => request(() => {}, 'insert into invoices'));
      const work = () => enqueue().then(() => (isDone = true));
      peer.schedule('nightly', '0 3 * * *', work, { retries: 2 });
    });
    await sim.until(() => isDone, { timeout: 30_000 });
  });
});
