/**
 * Single-host mode on an emulated macOS, with real processes (rules 13.13 and 13.16). No lease
 * expires.
 */

import { existsSync, rmSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type Holder, Machine } from '../../support/machine/machine.ts';
import { peerFilesIn } from '../../support/peer-files.ts';
import { until } from '../../support/until.ts';

const macOS = { system: 'macOS' } as const;

async function heldFileOf(holder: Holder): Promise<string> {
  return (await holder.ask('state')).file.replace(/sock$/, 'held');
}

describe.runIf(process.platform === 'linux')('on macOS', () => {
  test.each(['voter', 'member'])('killing a %s frees its lock', async (role) => {
    await using machine = new Machine();
    const [voter, member] = [await machine.start(macOS), await machine.start(macOS)];
    const [holder, waiter] = role === 'voter' ? [voter, member] : [member, voter];
    const token = await holder.ask('hold', 'x');
    const held = await heldFileOf(holder);
    rmSync(held);
    await until('the held file is back', async () => existsSync(held));
    await holder.end('kill');
    expect(await waiter.ask('hold', 'x')).toBeGreaterThan(token);
  });

  test.each(['with a full backlog', 'without its file'] as const)(
    'a voter that is paused %s blocks a bootstrap until it exits, and leaves no file',
    async (how) => {
      await using machine = new Machine();
      const [voter, member] = [await machine.start(macOS), await machine.start(macOS)];
      const token = await voter.ask('hold', 'x');
      const { file, foundedAt } = await voter.ask('state');
      voter.post('pause', how);
      await until('the voter is silent', async () => {
        const state = await member.ask('state');
        expect(state.foundedAt ?? foundedAt).toBe(foundedAt);
        return state.silent.includes(basename(file));
      });
      await voter.end('kill');
      expect(await member.ask('hold', 'x')).toBeGreaterThan(token);
      await until('its files are gone', async () => peerFilesIn(dirname(file)).length === 2);
      await member.ask('close');
      expect(peerFilesIn(dirname(file))).toEqual([]);
    },
  );

  test('a peer without file locks has no liveness file, but shares the directory', async () => {
    await using machine = new Machine();
    const voter = await machine.start({ system: 'macOS without file locks' });
    const { file } = await voter.ask('state');
    expect(peerFilesIn(dirname(file))).toEqual([basename(file)]);
    const member = await machine.start(macOS);
    const token = await voter.ask('hold', 'x');
    expect(await member.ask('isFree', 'x')).toBe(false);
    await voter.end('kill');
    expect(await member.ask('hold', 'x')).toBeGreaterThan(token);
  });
});
