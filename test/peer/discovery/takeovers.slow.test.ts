/**
 * What happens to locks when a real process exits in single-host mode (rules 13.16 and 13.17). No
 * lease expires.
 */

import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { Machine, settled } from '../../support/machine/machine.ts';
import { keepsLock, unprovenEnds } from '../../support/machine/unproven-ends.ts';
import { until } from '../../support/until.ts';

describe.runIf(process.platform === 'linux')('in single-host mode', () => {
  test.each([
    ['kill', 'voter', 2],
    ['kill', 'member', 2],
    ['kill', 'voter', 3],
    ['kill', 'member', 4],
    ['crash', 'member', 2],
    ['crash', 'voter', 4],
    ['crashInRead', 'member', 2],
    ['exitInRead', 'member', 2],
  ] as const)('a %s of a %s among %i peers frees only its lock', async (how, role, count) => {
    await using machine = new Machine();
    const all = await settled(
      await Promise.all(Array.from({ length: count }, () => machine.start())),
    );
    const [holder, waiter] = role === 'voter' ? all : all.toReversed();
    assert(holder && waiter);
    const [token, own] = [await holder.ask('hold', 'x'), await waiter.ask('hold', 'own')];
    const granted = waiter.ask('hold', 'x');
    expect(await waiter.ask('isFree', 'x')).toBe(false);
    await holder.end(how);
    expect(await granted).toBeGreaterThan(token);
    expect((await waiter.ask('state')).tokens).toEqual({ own, x: await granted });
  });

  test('a member keeps its lock, token and leadership if the only voter is killed', async () => {
    await using machine = new Machine();
    const [voter, survivor] = [await machine.start(), await machine.start()];
    const token = await survivor.ask('hold', 'x');
    await survivor.ask('lead', 'boss');
    const { id, foundedAt, tokens } = await survivor.ask('state');
    expect(Object.keys(tokens)).toEqual(['x', 'boss']);
    await voter.end('kill');

    const next = await machine.start();
    next.post('lead', 'boss');
    await until(
      'the new peer sees the leader',
      async () => (await next.ask('state')).leader === id,
    );
    expect(await next.ask('isFree', 'x')).toBe(false);
    const after = await survivor.ask('state');
    expect(after).toMatchObject({ tokens, leader: id, voters: [id] });
    expect(after.foundedAt).not.toBe(foundedAt);
    await survivor.ask('release', 'x');
    expect(await next.ask('hold', 'x')).toBeGreaterThan(token);
  });

  test('a service keeps its lock when two voting scripts exit without close()', async () => {
    await using machine = new Machine();
    const service = await machine.start();
    const x = await service.ask('hold', 'x');
    const scripts = await Promise.all([machine.start(), machine.start()]);
    await settled([service, ...scripts]);
    await Promise.all(scripts.map((script) => script.end('exit')));
    const y = await service.ask('hold', 'y');
    expect(await (await machine.start()).ask('isFree', 'x')).toBe(false);
    expect((await service.ask('state')).tokens).toEqual({ x, y });
  });

  test.each(Object.keys(unprovenEnds))('%s keeps the lock', async (name) => {
    expect(await keepsLock(name)).toBe(true);
  });
});
