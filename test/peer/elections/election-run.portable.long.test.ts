/** Elections from the leader's side: running its work, resigning and closing. */

import { describe, expect, test } from 'vitest';
import { urlOf } from '../../support/manual-network.ts';
import { errorOf, gate, untilAborted } from '../../support/waiting.ts';
import { isSettled, onePeer } from '../../support/world.ts';
import { lead, three } from './elections.ts';

describe('run()', () => {
  test("resolves with the work's result, and gives up leadership", async () => {
    const { world, elections } = await three();
    const ran = elections[0].run(({ signal }) => [signal.aborted, elections[0].isLeader]);
    expect(await world.run(ran)).toEqual([false, true]);
    await world.settle();
    expect(elections.map(({ current }) => current)).toEqual([null, null, null]);
    expect(elections[0].isLeader).toBe(false);
  });

  test("rejects with the work's error, and gives up leadership", async () => {
    const { world, elections, peers } = await three();
    const failed = elections[0].run(() => {
      throw new Error('no disk');
    });
    expect(await world.run(errorOf(failed))).toMatchObject({ message: 'no disk' });
    expect(peers[0]?.status().held).toBe(0);
  });

  test('waits for the work to settle after a lost lock, then campaigns again', async () => {
    const { world, elections, peers } = await three();
    const [a] = elections;
    const { opened, open } = gate();
    const log: string[] = [];
    const ran = a.run(async ({ signal, token }) => {
      log.push(`begins, ${signal.aborted}`);
      if (log.length > 1) return token;
      await untilAborted(signal);
      log.push(signal.reason.code);
      await opened;
      log.push('ends');
      throw new Error('nobody hears of this');
    });
    await world.settle();
    const before = a.current?.token ?? 0;
    world.network.cut('a', 'b', 'c');
    await world.advance(20_000);
    expect(log).toEqual(['begins, false', 'ERR_LOCK_LOST']);
    expect(a.isLeader).toBe(false);
    world.network.mend('a', 'b', 'c');
    await world.advance(5_000);
    expect(log).toHaveLength(2);
    open();
    await world.advance(5_000);
    expect(log).toEqual(['begins, false', 'ERR_LOCK_LOST', 'ends', 'begins, false']);
    expect(await ran).toBeGreaterThan(before);
    expect(peers[0]?.status().held).toBe(0);
  });

  test('keeps campaigning while there is no quorum', async () => {
    const { world, elections } = await three();
    world.network.cut('a', 'b', 'c');
    await world.advance(1);
    const ran = elections[0].run(() => 'led');
    await world.advance(30_000);
    expect(await isSettled(world, ran)).toBe(false);
    world.network.mend('a', 'b', 'c');
    expect(await world.run(ran, 5_000)).toBe('led');
  });

  test("rejects with its signal's reason, whether it is waiting or leading", async () => {
    const { world, elections, peers } = await three();
    const [a, b] = elections;
    const stop = new AbortController();
    const { opened, open } = gate();
    void lead(a, opened);
    await world.settle();
    const reasons = [new Error('one'), new Error('two')];
    const waits = errorOf(b.run(() => {}, { signal: stop.signal }));
    await world.settle();
    stop.abort(reasons[0]);
    expect(await waits).toBe(reasons[0]);
    expect(peers[1]?.status().pending).toBe(0);
    await expect(b.run(() => {}, { signal: stop.signal })).rejects.toBe(reasons[0]);
    void a.close();
    open();
    await world.settle();
    const again = new AbortController();
    const { opened: done, open: finish } = gate();
    let seen: unknown;
    const leads = errorOf(
      b.run(
        async ({ signal }) => {
          signal.addEventListener('abort', () => {
            seen = signal.reason;
          });
          await done;
        },
        { signal: again.signal },
      ),
    );
    await world.settle();
    expect(b.isLeader).toBe(true);
    again.abort(reasons[1]);
    expect(seen).toBe(reasons[1]);
    expect([await isSettled(world, leads), b.isLeader]).toEqual([false, true]);
    finish();
    expect(await leads).toBe(reasons[1]);
    expect(b.isLeader).toBe(false);
  });

  test('rejects if a run is active, the election is closed, or the call is reentrant', async () => {
    const { world, elections, peers } = await three();
    const [a, b] = elections;
    void lead(a);
    await world.settle();
    const twice = a.run(() => {});
    await expect(twice).rejects.toThrow(
      'Cannot run: the election "chief" already has an active run() on this peer',
    );
    await expect(twice).rejects.toMatchObject({ name: 'InvalidStateError' });
    await b.close();
    await expect(b.run(() => {})).rejects.toThrow('Cannot run: the election "chief" is closed');
    await world.run(a.close());
    const other = peers[2]?.elect('chief');
    const within = peers[2]?.locks.request('chief', () => other?.run(() => {}));
    const why = await world.run(within?.catch((error: unknown) => error));
    expect(why).toMatchObject({ code: 'ERR_REENTRANT' });
  });
});

describe('resign()', () => {
  test('lets waiting candidates lead, and campaigns again behind them', async () => {
    const { world, elections } = await three();
    const [a, b, c] = elections;
    const { opened, open } = gate();
    const over = lead(a, opened);
    await world.settle();
    void lead(b);
    await world.settle();
    await c.resign();
    const resigned = a.resign();
    expect(await isSettled(world, resigned)).toBe(false);
    expect(c.current?.peer).toBe('a');
    open();
    await world.run(resigned);
    expect(c.current?.peer).toBe('b');
    await world.run(b.resign());
    expect(c.current?.peer).toBe('a');
    await world.run(a.close());
    expect(await over).toMatchObject({ name: 'AbortError' });
  });

  test('does not wait for the work when called from within it', async () => {
    const { world, elections } = await three();
    const [a, b] = elections;
    let runs = 0;
    const ran = a.run(async ({ signal }) => {
      runs += 1;
      if (runs === 2) return 'the second time';
      await a.resign();
      expect(signal.reason).toMatchObject({ name: 'AbortError' });
      return 'the first time';
    });
    void lead(b);
    await world.settle();
    expect(b.isLeader).toBe(true);
    await b.close();
    expect(await world.run(ran)).toBe('the second time');
  });
});

describe('close()', () => {
  test('rejects the active run(), and stops observing the leader', async () => {
    const { world, elections, told } = await three();
    const [a, b, c] = elections;
    const over = lead(a);
    await world.settle();
    const closed = [a.close(), c.close(), c[Symbol.asyncDispose]()];
    await world.run(Promise.all(closed));
    expect(await over).toMatchObject({ name: 'AbortError' });
    void lead(b);
    await world.settle();
    expect(elections.map(({ current }) => current?.peer)).toEqual([undefined, 'b', undefined]);
    expect(told).toEqual([[urlOf('a')], [urlOf('a'), null, urlOf('b')], [urlOf('a')]]);
  });

  test('does not wait for the work when called from within it', async () => {
    const { world, elections } = await three();
    const [a] = elections;
    expect(await world.run(errorOf(a.run(() => a.close())))).toMatchObject({ name: 'AbortError' });
  });

  test('leaves no held or pending locks', async () => {
    const { world, elections, peers } = await three();
    for (const election of elections) void lead(election);
    await world.settle();
    const closed = elections.map((election) => election.close());
    await world.run(Promise.all(closed));
    for (const peer of peers) expect(peer.status()).toMatchObject({ held: 0, pending: 0 });
  });
});

describe('work that keeps running after its lock is stolen', () => {
  /** Steals the lock from running work while a second election object on the peer campaigns. */
  async function stolen(kind: 'election' | 'singleton' = 'election') {
    const { world, peer } = await onePeer({ allowSteal: true });
    const { opened, open } = gate();
    const log: string[] = [];
    const first =
      kind === 'election'
        ? peer.elect('chief')
        : peer.singleton('chief', () => opened, { per: 'always' });
    if ('run' in first) void first.run(() => opened);
    await world.settle();
    const second = peer.elect('chief');
    const ran = second.run(() => log.push('second'));
    await world.run(peer.locks.request('chief', { steal: true }, () => {}));
    void first[Symbol.asyncDispose]();
    await world.settle();
    return { world, peer, open, log, second, ran };
  }

  test.each(['election', 'singleton'] as const)('in one %s delays other runs', async (kind) => {
    const { world, peer, open, log, ran } = await stolen(kind);
    const third = peer.elect('chief').run(() => log.push('third'));
    await world.advance(5_000);
    expect(log).toEqual([]);
    // Another peer can lead meanwhile.
    expect(peer.status()).toMatchObject({ held: 0, pending: 0 });
    expect(await world.run(peer.elect('other').run(() => 'done'))).toBe('done');
    open();
    await world.run(Promise.all([ran, third]));
    expect(log).toEqual(['second', 'third']);
  });

  test('does not delay resign() or close() on a different election object', async () => {
    const { world, second, ran } = await stolen();
    await world.run(second.resign());
    await world.run(second.close());
    expect(await errorOf(ran)).toMatchObject({ name: 'AbortError' });
  });

  test('does not keep a different run() pending when the peer closes', async () => {
    const { world, peer, ran } = await stolen();
    await world.run(peer.close());
    expect(await world.run(ran)).toBeUndefined();
  });

  test('may await a nested run() with the same name', async () => {
    const { world, peer } = await onePeer({ allowSteal: true });
    let inner: string | undefined;
    const ran = peer.elect('chief').run(async ({ signal }) => {
      if (inner === undefined) await untilAborted(signal);
      inner ??= await peer.elect('chief').run(() => 'done');
      return inner;
    });
    await world.settle();
    await world.run(peer.locks.request('chief', { steal: true }, () => {}));
    expect(await world.run(ran)).toBe('done');
  });
});
