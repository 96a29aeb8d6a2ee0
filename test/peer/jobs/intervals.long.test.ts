/** Interval timers and cron schedulers that call a singleton without a due time (rule 15.4). */

import { expect, test } from 'vitest';
import { meshOfThree, openPeer, voterOptions } from '../../support/world.ts';
import { play } from './timed-calls.ts';

async function runs(steps: string, expected: string): Promise<void> {
  const { world, peers } = await meshOfThree();
  expect(await play(world, peers, steps)).toEqual(expected);
}

test('interval timers run a job once per interval, from their second calls on', () =>
  runs('+a0 +b20 +c40 a60 b80 c100 a120 b140 c160 a180 b200 c220', 'a60 b80 c100 c160 c220'));

test('the next interval timer takes over when the winner stops', () =>
  runs('+a0 a60 +b80 a120 b140 b200 b260', 'a60 a120 b200 b260'));

test('new interval timers continue with the recorded interval', () =>
  runs('+a0 a60 a120 +b130 +c150 b190 c210 b250 c270', 'a60 a120 b190 b250'));

test('an interval timer that is late does not repeat a run', () =>
  runs('+a0 a60 +b80 a120 b140 a180 b215 a240 b275', 'a60 a120 a180 a240'));

test('an interval timer skips the run of a winner that is late', () =>
  runs('+a0 a60 +b100 a120 b160 a195 b220 a255 b280', 'a60 a120 a195 a255'));

test('a manual call runs between the calls of an interval timer', () =>
  runs('+a0 a60 +b80 a120 b140 a180 b192', 'a60 a120 a180 b192'));

test('a call with a string ID does not disturb the interval timers', () =>
  runs('+a0 a60 +b80 a120 b140 a180 #b190 b200 a240 b260', 'a60 a120 a180 #b190 a240'));

test('a trigger that reaches the instances in turn always runs', () =>
  runs(
    '+a0 +b1 +c2 a30 b90 c150 a210 b270 c330 a390 b450 c510',
    'a30 b90 c150 a210 b270 c330 a390 b450 c510',
  ));

test('a trigger that reaches the instances in turn still runs after one delay', () =>
  runs(
    '+a0 +b1 +c2 a30 b90 c150 a210 b270 c330 a390 b450 c530 a570 b630 c690 a750 b810',
    'a30 b90 c150 a210 b270 c330 a390 b450 c530 a570 b630 c690 a750 b810',
  ));

test('a trigger in turn runs although its first round resembles a timer', () =>
  runs('+a0 +b60 a115 b175 a235 b295 a355 b415', 'a115 b175 a235 b295 a355 b415'));

test('a trigger in turn runs although the instances started at its pace', () =>
  runs('+a0 +b60 a100 +c120 b160 c220 a280 b340 c400', 'a100 b160 c220 a280 b340 c400'));

test('a first call runs if its gap only resembles the interval of a timer', () =>
  runs('+a0 a60 +b87 a120 b150', 'a60 a120 b150'));

test('an interval timer does not skip the run of an instance that has no timer', () =>
  runs('+a0 a60 +b80 a120 b140 c150 c170 b200', 'a60 a120 c150 c170 b200'));

test('an interval timer keeps its interval through small delays', () =>
  runs('+a0 a60 a120 +b140 a183 b200 a247 b260', 'a60 a120 a183 a247'));

test('a trigger in turn runs although it is as regular as a timer', () =>
  runs(
    '+a0 +b0 a30 b50 a90 b110 a150 b170 a210 b230 a270 b290',
    'a30 b50 a90 b110 a150 b170 a210 b230 a270 b290',
  ));

test('cron schedulers that drop alternate occurrences lose none', () =>
  runs('+a0 +b0 a10 b10 a70 b130 a190 b250 a310 b370', 'a10 a70 b130 a190 b250 a310 b370'));

test('a trigger that creates the singleton on each instance in turn always runs', () =>
  runs('a0 b30 a60 b90 a120 b150 a180 b210', 'a0 b30 a60 b90 a120 b150 a180 b210'));

test('a cron call runs after a manual run with the same gap by chance', () =>
  runs('c0 +a10 +b25 a45 b60', 'c0 a45 b60'));

test('a cron call runs after a manual run on a different instance', () =>
  runs('+a0 +b3 a60 b63 a120 b123 a150 b183', 'a60 a120 a150 b183'));

test('a cron call runs although the previous run was a little late', () =>
  runs('+a0 a60 a120 +b180 a184 b240', 'a60 a120 a184 b240'));

test('a cron call runs after its scheduler has dropped an occurrence', () =>
  runs('+a0 +b0 a60 b60 a120 b120 a180 b240', 'a60 a120 a180 b240'));

test('a cron call runs after the run of an instance whose clock is behind', async () => {
  const { world, a, b } = await meshOfThree();
  await world.run(b.close());
  const ahead = await openPeer(world, voterOptions('b', [...'abc']), { wallOffsetMs: 30_000 });
  await world.run(ahead.ready(), 2_000);
  expect(await play(world, [a, ahead], '+a0 a60 +b90 a120 b150')).toBe('a60 a120 b150');
});
