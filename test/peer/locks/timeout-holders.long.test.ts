/** A timeout error describes the queue as it is at the timeout, on members and on voters. */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const nodes = [...'abcdef'].map((id, index) => ({ id, votes: index < 3 }));
const requests = {
  lock: (peer, options) => peer.acquire('x', options),
  permit: (peer, options) => peer.semaphore('x', 1).acquire(options),
  'cacheable lock': (peer, options) => peer.acquire('x', { ...options, linger: 100 }),
};
const rows = Object.keys(requests).flatMap((kind) => [
  [kind, 'voters', 'abc'],
  [kind, 'members', 'def'],
]);

test.each(rows)('a %s among %s: the error names the holder that hangs', async (kind, _, ids) => {
  await runSim({ nodes }, async (sim) => {
    const [first, hung, caller] = [...ids].map((id) => sim.node(id).peer);
    const lock = await requests[kind](first);
    void requests[kind](hung);
    await sim.sleep(100);
    const call = requests[kind](caller, { timeout: 5_000 }).catch((error) => error);
    await sim.sleep(980);
    void requests[kind](first).catch(() => {});
    await lock.release();
    const { ahead, message, voters } = await call;
    expect(message).toMatch(new RegExp(`held by ${hung.id} for 4(\\.0)? s$`));
    expect(ahead).toBe(1);
    expect(voters.map(({ answer }) => answer)).toEqual(['behind', 'behind', 'behind']);
  });
});

test.each(rows)('a %s among %s: the error points to a paused waiter', async (kind, _, ids) => {
  await runSim({ nodes }, async (sim) => {
    const [first, paused, caller] = [...ids].map((id) => sim.node(id));
    const lock = await requests[kind](first.peer);
    void requests[kind](paused.peer);
    await sim.sleep(100);
    const call = requests[kind](caller.peer, { timeout: 2_000 }).catch((error) => error);
    await sim.sleep(100);
    paused.pause(3_000);
    await lock.release();
    expect((await call).holders).toEqual([{ peer: paused.id, since: null }]);
  });
});

test('a member far back in a fast queue names no former holder', async () => {
  await runSim({ nodes }, async (sim) => {
    let holder = null;
    for (let index = 0; index < 30; index += 1) {
      const { peer } = sim.node(index % 5);
      const work = async () => {
        holder = peer.id;
        await sim.sleep(200);
      };
      void peer.withLock('x', work).catch(() => {});
      await sim.sleep(20);
    }
    // Outlast the clock skew, so that this request is the last in the queue.
    await sim.sleep(500);
    const error = await sim
      .node('f')
      .peer.acquire('x', { timeout: 1_050 })
      .catch((each) => each);
    expect(error.holders.map(({ peer }) => peer)).toEqual([holder]);
    expect(error.ahead).toBe(20);
  });
});

test('a member that is busy at its deadline still names the holder', async () => {
  await runSim({ nodes }, async (sim) => {
    const caller = sim.node('f');
    await sim.node('d').peer.acquire('x');
    const call = caller.peer.acquire('x', { timeout: 1_000 }).catch((error) => error);
    await sim.sleep(900);
    caller.pause(400);
    expect((await call).holders).toMatchObject([{ peer: 'd' }]);
  });
});

test.each(['a', 'f'])('the error on %s does not count later requests as ahead', async (id) => {
  await runSim({ nodes }, async (sim) => {
    const read = () => sim.node('d').peer.acquire('x', { mode: 'shared' });
    await Promise.all(Array.from({ length: 20 }, read));
    const { peer } = sim.node(id);
    const call = peer.acquire('x', { timeout: 1_000 }).catch((error) => error);
    await sim.sleep(100);
    for (let count = 0; count < 50; count += 1) read().catch(() => {});
    expect((await call).ahead).toBe(20);
  });
});

test('a member that waits for one of several permits names a current holder', async () => {
  await runSim({ nodes }, async (sim) => {
    const [first, hung, caller] = [...'def'].map((id) => sim.node(id).peer.semaphore('x', 2));
    const permits = await Promise.all([first.acquire(), first.acquire()]);
    const waiting = Promise.all([hung.acquire(), hung.acquire()]);
    await sim.sleep(500);
    const call = caller.acquire({ timeout: 5_000 }).catch((error) => error);
    await sim.sleep(500);
    for (const permit of permits) await permit.release();
    await waiting;
    expect((await call).holders).toMatchObject([{ peer: 'e' }]);
  });
});
