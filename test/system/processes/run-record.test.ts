/** The checks of a run fail when they should. */

import { expect, test } from 'vitest';
import { now } from './messages.ts';
import { RunRecord } from './run-record.ts';

test('a loss with a healthy quorum fails the run, unless a restarted voter was absent', () => {
  const record = new RunRecord();
  const mesh = { voters: ['a', 'b', 'c'], lease: 1_000 };
  const startedAt = now();
  const lose = (name: string, afterMs: number): void => {
    record.losses.push({ holder: 'a', names: [name], heldMs: 900, at: startedAt + afterMs });
  };
  record.beginFault('SIGSTOP', ['c']);
  record.beginFault('kill', ['b'])();
  record.see('a', { voter: 'b', isVoting: false, at: startedAt });
  record.see('a', { voter: 'b', isVoting: false, at: startedAt + 100_000 });
  record.see('a', { voter: 'b', isVoting: true, at: startedAt + 200_000 });
  lose('early', 200_500);
  expect(record.judgeLosses(mesh)).toBe(0);
  lose('late', 202_000);
  expect(() => record.judgeLosses(mesh)).toThrow(/healthy:\na lost "late" .* SIGSTOP of c/);
});

test('an unreleased lock counts until it was last seen held, and an unknown verdict fails', () => {
  const record = new RunRecord();
  const of = (hold: string, at: number) => ({
    client: hold,
    hold,
    names: ['x'],
    call: at,
    return: at,
  });
  record.operations.push({ ...of('a', 1), op: 'acquire', result: 'ok', token: 1 });
  record.operations.push({ ...of('b', 2), op: 'acquire', result: 'ok', token: 2 });
  expect(record.judge()).toBe('2 grants in 4 recorded operations');
  // A grant without a token needs a search.
  const unknown = { ...of('c', 4), op: 'acquire', result: 'unknown', return: null } as const;
  record.operations.push(unknown, { ...of('c', 5), op: 'release', result: 'ok' });
  record.operations.push({ ...of('b', 2), op: 'downgrade', result: 'ok' });
  expect(() => record.judge(0)).toThrow('is unknown');
  record.operations.push({ ...of('a', 3), op: 'look', result: 'held' });
  expect(() => record.judge()).toThrow('is illegal');
});
