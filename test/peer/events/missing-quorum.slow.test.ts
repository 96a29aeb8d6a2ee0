/**
 * What a peer logs, and reports to its callers, while no quorum is available.
 */

import { describe, expect, test } from 'vitest';
import type { Logger } from '../../../src/peer/api/logger.ts';
import { urlOf } from '../../support/manual-network.ts';
import { errorOf, warningsOf } from '../../support/waiting.ts';
import { meshOfThree, onePeer, openPeer, voterOptions, World } from '../../support/world.ts';

const ids = ['a', 'b', 'c'];

/** What the default logger would write. */
class LogLines implements Logger {
  readonly lines: string[] = [];
  debug(): void {}
  info(): void {}
  warn(_: object, message: string): void {
    this.lines.push(message);
  }
  error(_: object, message: string): void {
    this.lines.push(message);
  }
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

async function firstOfThree(options: { members?: boolean } = {}) {
  const log = new LogLines();
  const { world, peer } = await onePeer({ ...voterOptions('a', ids), ...options, logger: log });
  return { world, log, a: peer };
}

describe('the first of three peers', () => {
  test('logs within 3 s which voters are missing, why, and how to start them', async () => {
    const { world, log, a } = await firstOfThree();
    const warnings = warningsOf(a);
    await world.advance(3_000);
    expect(log.lines).toHaveLength(1);
    expect(log.lines[0]).toMatch(
      new RegExp(
        '^No locks can be granted: 1 of 3 voters is available, ' +
          'but 2 are required\\. Check b \\(.*\\) and c \\(',
      ),
    );
    expect(log.lines[0]).toMatch(/b \(unreachable for 2\.5 s, .*ECONNREFUSED/);
    expect(log.lines[0]).toContain('podManagementPolicy: Parallel');
    expect(log.lines[0]).toContain('publishNotReadyAddresses: true');
    expect(warnings).toMatchObject([{ type: 'no-quorum', message: log.lines[0] }]);
  });

  test('stops warning after a warning listener has closed it', async () => {
    const { world, log, a } = await firstOfThree();
    a.on('warning', () => a.close());
    await world.advance(hourMs);
    expect(log.lines).toHaveLength(1);
  });

  test('names the missing voters, without the startup hint, to callers that give up', async () => {
    const { world, a } = await firstOfThree();
    const controller = new AbortController();
    const ready = errorOf(a.ready({ signal: controller.signal }));
    const acquired = errorOf(a.acquire('x', { timeout: 1_000 }));
    await world.advance(1_000);
    controller.abort();
    const error = await ready;
    expect(error).toBe(controller.signal.reason);
    const why =
      /1 of 3 voters is available, but 2 are required\. Check b \(unreachable .* and c \(.*\)$/;
    expect(error).toMatchObject({ cause: { message: expect.stringMatching(why) } });
    expect(await acquired).toMatchObject({ message: expect.stringMatching(why) });
  });
});

test('with two of three peers, the log announces voting, and then confirms it', async () => {
  const { world, log } = await firstOfThree();
  await openPeer(world, voterOptions('b', ids));
  await world.advance(20_000);
  expect(log.lines).toEqual([
    expect.stringMatching(
      RegExp(
        '^No locks can be granted: a and b will start voting in 7.5 s. ' +
          'The delay occurs because c \\(.*missing',
      ),
    ),
    'Locks can now be granted. There was no quorum for 10 s.',
  ]);
});

describe('with members: true, a starting voter', () => {
  const voters = { a: urlOf('a') };
  const options = { id: 'a', voters, listen: { host: '127.0.0.1', port: 7400 }, members: true };

  test('reports when it will vote, why it waits, and how to shorten the wait', async () => {
    const world = new World();
    const log = new LogLines();
    const a = await openPeer(world, { ...options, logger: log });
    const member = await openPeer(world, { id: 'm', voters, members: true });
    const why = new RegExp(
      'a will start voting in \\d\\S* s. Until then, non-voting ' +
        'members may still .* reduce the "lease" option. If',
    );
    const controller = new AbortController();
    const ready = errorOf(a.ready({ signal: controller.signal }));
    const calls = [a, member].map((peer) => {
      return errorOf(peer.acquire('x', { timeout: 3_000 }));
    });
    await world.advance(3_000);
    controller.abort();
    expect(log.lines).toEqual([expect.stringMatching(why)]);
    expect(log.lines[0]).not.toContain('Kubernetes');
    const message = expect.stringMatching(why);
    expect(await ready).toMatchObject({ cause: { message } });
    for (const call of calls) expect(await call).toMatchObject({ message });
  });

  test('also names a missing voter', async () => {
    const { world, log } = await firstOfThree({ members: true });
    await openPeer(world, { ...voterOptions('b', ids), members: true });
    await world.advance(3_000);
    expect(log.lines).toEqual([
      expect.stringMatching(
        RegExp(
          ': a and b will start voting in 7.5 s. Until then, non-voting members .* ' +
            'Check c \\(unreach',
        ),
      ),
    ]);
  });
});

test('with replicas, the log reports that only some locks are unavailable', async () => {
  const world = new World();
  const log = new LogLines();
  const five = ['a', 'b', 'c', 'd', 'e'];
  const open = (id: string, options = {}) => {
    return openPeer(world, { ...voterOptions(id, five), replicas: 3, ...options });
  };
  await Promise.all([open('a', { logger: log }), open('b'), open('c')]);
  await world.advance(2 * minuteMs);
  expect(log.lines).toHaveLength(2);
  expect(log.lines[1]).toMatch(/^Some locks cannot be granted: 3 of 5 voters are available, but 4/);
});

test('a member with different mesh options reports that they are not active', async () => {
  const world = new World();
  const log = new LogLines();
  await Promise.all(ids.map((id) => openPeer(world, { ...voterOptions(id, ids), members: true })));
  const { voters } = voterOptions('a', ids);
  const member = { id: 'm', voters, members: true, lease: 8_000 };
  const m = await openPeer(world, { ...member, logger: log });
  await world.run(m.ready(), 11_000);
  expect(m.status().rollout?.message).toMatch(
    /^The "lease" option is 8000 on m, but 10000 in the active configuration/,
  );
  await world.advance(600_000);
  expect(log.lines.at(-1)).toMatch(
    /"lease" option is 8000 on m.*restart m with the active options/,
  );
});

test('ready() does not modify an abort reason that the caller supplied', async () => {
  const a = await openPeer(new World(), voterOptions('a', ids));
  const controller = new AbortController();
  const ready = a.ready({ signal: controller.signal });
  const reason = new Error('enough');
  controller.abort(reason);
  await expect(ready).rejects.toBe(reason);
  expect(reason.cause).toBeUndefined();
});

describe('without a quorum', () => {
  test('for hours, few lines are logged, although calls keep failing', async () => {
    const log = new LogLines();
    const { world, a, b, c } = await meshOfThree({ logger: log });
    await world.run(Promise.all([b.close(), c.close()]));
    let failed = 0;
    for (let hour = 0; hour < 5; hour++) {
      const calls = Array.from({ length: 50 }, () => a.acquire('x', { timeout: minuteMs }));
      for (const call of calls) call.catch(() => (failed += 1));
      await world.advance(hourMs);
    }
    expect(failed).toBe(250);
    expect(log.lines.length).toBeGreaterThan(4);
    expect(log.lines.length).toBeLessThan(10);
    for (const line of log.lines) expect(line).toMatch(/^No locks can be granted: 1 of 3 voters/);
  });

  test('for a moment, nothing is logged', async () => {
    const log = new LogLines();
    const { world } = await meshOfThree({ logger: log });
    world.network.cut('a', 'b', 'c');
    await world.advance(1_000);
    world.network.mend('a', 'b', 'c');
    await world.advance(hourMs);
    expect(log.lines).toEqual([]);
  });

  test('repeatedly, at most one outage and its end are logged per minute', async () => {
    const log = new LogLines();
    const { world } = await meshOfThree({ logger: log });
    for (let time = 0; time < 30; time++) {
      world.network.cut('a', 'b', 'c');
      await world.advance(5_000);
      world.network.mend('a', 'b', 'c');
      await world.advance(5_000);
    }
    expect(log.lines.length).toBeGreaterThan(2);
    expect(log.lines.length).toBeLessThanOrEqual(12);
  });

  test('a peer that closes logs nothing more', async () => {
    const { world, log, a } = await firstOfThree();
    await world.run(a.close(), hourMs);
    expect(log.lines).toEqual([]);
    expect(world.timers.size).toBe(0);
  });
});
