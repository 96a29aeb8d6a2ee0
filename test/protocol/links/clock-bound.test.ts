/** Tests how a peer detects that a remote clock or its own is too far ahead (rules 2.1 and 7.6). */

import { describe, expect, test } from 'vitest';
import { ClockBound } from '../../../src/protocol/links/clock-bound.ts';
import { stampAt } from '../../../src/protocol/model/clock.ts';
import { firstState } from '../../../src/protocol/model/configuration.ts';
import { peerId, type Stamp, wallMs } from '../../../src/protocol/model/ids.ts';
import { VoterSet } from '../../../src/protocol/model/voter-set.ts';
import { nodeOptions } from '../../support/node-options.ts';

const minuteMs = 60_000;
const wall = wallMs(1_750_000_000_000);

/** Returns the stamp that is `minutes` ahead of the wall clock. */
function ahead(minutes: number): Stamp {
  return stampAt(wallMs(wall + minutes * minuteMs));
}

/** Returns the result of peer a's check after each clock value that it receives. */
function judged(
  ours: number,
  heard: readonly (readonly [peer: string, minutes: number])[],
  ids: readonly string[] = ['a', 'b', 'c'],
  quorum: number = Math.floor(ids.length / 2) + 1,
): readonly (string | undefined)[] {
  const voters = ids.map((id) => peerId(id));
  const options = nodeOptions({ id: peerId('a'), voters, quorum });
  const bound = new ClockBound(options, new VoterSet(firstState(options)));
  return heard.map(([id, minutes]) => {
    const seen = { peer: peerId(id), theirs: ahead(minutes), ours: ahead(ours), wall };
    bound.remember(seen.peer, seen.theirs);
    const found = bound.check(seen);
    return found && `${found.peer} ${found.aheadMs / minuteMs}`;
  });
}

describe('a remote clock', () => {
  test('may be at most an hour ahead of the local wall clock', () => {
    expect(judged(0, [['b', 60]])).toEqual([undefined]);
    expect(judged(0, [['b', 61]])).toEqual(['b 61']);
  });

  test('is not measured against the local hybrid clock, which it may have advanced', () => {
    expect(judged(50, [['b', 100]])).toEqual(['b 100']);
  });

  test('is accepted once more than half of the voters are as far ahead', () => {
    const heard = [
      ['b', 120],
      ['c', 121],
      ['b', 120],
    ] as const;
    expect(judged(0, heard)).toEqual(['b 120', undefined, undefined]);
  });

  test('is rejected if it is more than an hour ahead of that majority', () => {
    const heard = [
      ['b', 120],
      ['c', 181],
    ] as const;
    expect(judged(120, heard)).toEqual([undefined, 'c 181']);
  });

  test('does not count toward that majority if its peer is not a voter', () => {
    const heard = [
      ['m', 120],
      ['n', 120],
      ['b', 120],
    ] as const;
    expect(judged(0, heard)).toEqual(['m 120', 'n 120', 'b 120']);
  });
});

describe('the local clock', () => {
  test('is too far ahead once enough voters show that no token that high was granted', () => {
    expect(
      judged(120, [
        ['b', 0],
        ['c', 50],
      ]),
    ).toEqual([undefined, 'a 120']);
  });

  test('is accepted if more than half of the voters are as far ahead', () => {
    expect(
      judged(120, [
        ['b', 120],
        ['c', 0],
      ]),
    ).toEqual([undefined, undefined]);
  });

  test('is accepted with a quorum of one, because no other voter need know its tokens', () => {
    expect(
      judged(
        120,
        [
          ['b', 0],
          ['c', 0],
        ],
        ['a', 'b', 'c'],
        1,
      ),
    ).toEqual([undefined, undefined]);
  });

  test('is rejected by one voter if the quorum is unanimous, as each knows every token', () => {
    expect(judged(120, [['b', 0]], ['a', 'b', 'c'], 3)).toEqual(['a 120']);
  });
});
