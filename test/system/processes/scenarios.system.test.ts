/** Scenarios with one known outcome. They check what random faults cannot: that a lock is kept. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test, vi } from 'vitest';
import { namedJobs, requireSingleFires } from './fires.ts';
import { Mesh, type Plan } from './mesh.ts';
import { around, between } from './network.ts';

// The scenarios mostly wait, but their leases are short.
vi.setConfig({ maxConcurrency: 4 });

/** The lease is longer than the pauses of a busy machine. */
const options = { lease: 3_000 };

keeps('a rolling restart of the other voters', ['m', 'n'], async (mesh) => {
  for (const voter of mesh.voters) {
    await mesh.close(voter);
    await mesh.start(voter);
  }
});

keeps('the crash and restart of a voter', ['a', 'b'], async (mesh) => {
  await mesh.kill('c');
  await mesh.start('c');
});

keeps('a stopped voter, a reset and a short pause', ['a', 'b'], async (mesh) => {
  mesh.stop('c');
  mesh.network.reset(around('a'));
  await mesh.block('a', 200);
});

keeps('a silent connection to the waiter', ['a', 'b'], async (mesh) => {
  mesh.network.silence(between('a', 'b'));
  const lostLink = 'a: lost its link to b';
  await mesh.until(lostLink, () => mesh.record.incidents.includes(lostLink));
});

test.concurrent('a lock survives the crash of a waiter that reached a voter first', async () => {
  await Mesh.run({ options }, async (mesh) => {
    // The votes of a and c grant the lock. The claim of c then gets the vote of b.
    const heal = mesh.network.silence((from, to) => from === 'a' && to === 'b');
    await mesh.dispatch('a', 'take', 'x');
    void mesh.dispatch('c', 'take', 'x');
    await mesh.dispatch('c', 'query');
    await mesh.kill('c');
    heal();
    await sleep(1.2 * mesh.lease);
    assert.deepEqual(await mesh.dispatch('a', 'look'), { held: 1, aborted: 0 });
    await mesh.dispatch('a', 'release');
    await mesh.dispatch('b', 'take', 'x');
  });
});

test.concurrent('a waiter that is killed does not delay the next waiter', async () => {
  // The lease outlasts the time limit, so the case fails if b has to wait for an expiry.
  await Mesh.run({ options: { lease: 600_000 } }, async (mesh) => {
    await mesh.dispatch('a', 'take', 'x');
    await mesh.dispatch('a', 'query');
    for (const waiter of ['c', 'b']) {
      mesh.post(waiter, 'take', 'x');
      await mesh.dispatch(waiter, 'query');
    }
    await mesh.kill('c');
    // A voter that has not yet seen the link close would still vote for c.
    for (const voter of ['a', 'b']) {
      await mesh.until(`${voter} has lost its link to c`, async () => {
        const { voters } = await mesh.dispatch(voter, 'status');
        return voters.some(({ id, state }) => id === 'c' && state !== 'voting');
      });
    }
    await mesh.dispatch('a', 'release');
    await mesh.until('b holds', async () => (await mesh.dispatch('b', 'look')).held === 1);
  });
});

loses('is stopped', (mesh) => mesh.stop('a'));
loses('is cut off', (mesh) => mesh.network.silence(around('a')));
loses('cannot send', (mesh) => mesh.network.silence((from) => from === 'a'));

test.concurrent('a holder that closes hands over its lock at once, and exits', async () => {
  await Mesh.run({ options: { lease: 600_000 } }, async (mesh) => {
    await mesh.dispatch('a', 'take', 'x');
    await Promise.all([mesh.dispatch('b', 'take', 'x'), mesh.close('a')]);
  });
});

test.concurrent('tokens increase after a full crash, with the clocks set back', async () => {
  await Mesh.run({ options, hasStateFiles: true }, async (mesh) => {
    await mesh.dispatch('a', 'take', 'x');
    await Promise.all(mesh.names.map((name) => mesh.kill(name)));
    await Promise.all(['a', 'b'].map((name) => mesh.start(name, { clockOffsetMs: -600_000 })));
    await mesh.dispatch('b', 'take', 'x');
  });
});

test.concurrent('without one voter, a unanimous mesh keeps locks, but grants none', async () => {
  await Mesh.run({ options: { ...options, quorum: 'unanimous' } }, async (mesh) => {
    await mesh.dispatch('a', 'take', 'x');
    await mesh.kill('c');
    assert.equal(await mesh.dispatch('b', 'attempt', 'y'), 'ERR_NO_QUORUM');
    await sleep(mesh.lease);
    await mesh.start('c');
    await mesh.dispatch('b', 'take', 'y');
    assert.deepEqual(await mesh.dispatch('a', 'look'), { held: 1, aborted: 0 });
  });
});

test.concurrent('with replicas, a name is granted while two of its voters run', async () => {
  const plan: Plan = { voters: ['a', 'b', 'c', 'd', 'e'], options: { ...options, replicas: 3 } };
  await Mesh.run(plan, async (mesh) => {
    // The voters of x are a, b and d. The voters of y are a, c and e.
    await Promise.all([mesh.kill('b'), mesh.kill('d')]);
    assert.equal(await mesh.dispatch('e', 'attempt', 'x'), 'ERR_NO_QUORUM');
    await mesh.dispatch('e', 'take', 'y');
    const { groups, state } = await mesh.dispatch('e', 'status');
    const without = ['abd', 'bcd', 'bde'].map((group) => [...group]);
    assert.deepEqual(groups, { count: 10, quorate: 7, without });
    assert.equal(state, 'unready');
  });
});

test.concurrent('node-cron runs each occurrence once, on clocks that are 2 s apart', async () => {
  const plan: Plan = {
    options: { lease: 10_000 },
    start: (name) => ({ clockOffsetMs: { a: -1_100, b: 900 }[name] ?? 0 }),
  };
  await Mesh.run(plan, async (mesh) => {
    await mesh.dispatchAll('cron');
    const first = Math.ceil(Date.now() / 1_000) + 1;
    // When the fastest clock has had all six fires, the slowest has had the first four.
    const due = [0, 1, 2, 3, 4, 5].flatMap((n) => namedJobs.map((job) => `${job} ${first + n}`));
    await mesh.until('all occurrences ran', () =>
      due.every((key) => mesh.record.fires.includes(key)),
    );
    requireSingleFires(mesh);
  });
});

test.concurrent('a rolling restart fails no call, and misses or repeats no run', async () => {
  await Mesh.run({ isDirect: true, options: { lease: 10_000 } }, async (mesh) => {
    const serve = async (name: string): Promise<void> => {
      await mesh.dispatch(name, 'forbid', 'ERR_LOCK_LOST', 'ERR_NO_QUORUM');
      await mesh.dispatch(name, 'work', 2);
      await mesh.dispatch(name, 'schedule');
    };
    await Promise.all(mesh.names.map(serve));
    const first = Math.ceil(Date.now() / 1_000);
    for (const name of mesh.names) {
      await sleep(1_000);
      await mesh.close(name, mesh.lease);
      await mesh.start(name);
      await serve(name);
    }
    const length = Math.ceil(Date.now() / 1_000) - first + 1;
    const due = Array.from({ length }, (_, at) => `scheduled ${first + at}`);
    await mesh.until('all occurrences ran', () =>
      due.every((key) => mesh.record.fires.includes(key)),
    );
    await mesh.dispatchAll('rest');
    requireSingleFires(mesh);
    assert.deepEqual(mesh.record.losses, []);
  });
});

function keeps(
  what: string,
  [holder, waiter]: [string, string],
  fault: (mesh: Mesh) => Promise<void>,
): void {
  test.concurrent(`a holder keeps its lock through ${what}`, async () => {
    const members = holder === 'm' ? [holder, waiter] : [];
    await Mesh.run({ members, options }, async (mesh) => {
      await mesh.dispatch(holder, 'take', 'x');
      mesh.post(waiter, 'take', 'x');
      await fault(mesh);
      await sleep(1.2 * mesh.lease);
      assert.deepEqual(await mesh.dispatch(holder, 'look'), { held: 1, aborted: 0 });
      await mesh.dispatch(holder, 'release');
      await mesh.until(
        `${waiter} holds`,
        async () => (await mesh.dispatch(waiter, 'look')).held === 1,
      );
    });
  });
}

/** @param fault hits the holder `a`, and returns a function that ends the fault */
function loses(what: string, fault: (mesh: Mesh) => () => void): void {
  test.concurrent(`a holder that ${what} loses its lock, and is fenced off`, async () => {
    await Mesh.run({ options }, async (mesh) => {
      await mesh.dispatch('a', 'take', 'x');
      const heal = fault(mesh);
      await mesh.dispatch('b', 'take', 'x');
      assert.deepEqual(await mesh.dispatch('b', 'write'), [true]);
      const look = mesh.dispatch('a', 'look');
      heal();
      assert.equal((await look).held, 0, 'The lock has two holders');
      assert.deepEqual(await mesh.dispatch('a', 'write'), [false]);
      await mesh.converge();
      assert.deepEqual(await mesh.dispatch('a', 'look'), { held: 0, aborted: 1 });
    });
  });
}
