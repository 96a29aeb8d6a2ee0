/** Which clock is too far ahead: another peer's, or the own one (rules 2.1 and 7.6). */

import { describe, expect, test } from 'vitest';
import { ClockBound } from '../../../src/protocol/links/clock-bound.ts';
import { stampAt } from '../../../src/protocol/model/clock.ts';
import { firstState } from '../../../src/protocol/model/configuration.ts';
import { peerId, type Stamp, wallMs } from '../../../src/protocol/model/ids.ts';
import { VoterSet } from '../../../src/protocol/model/voter-set.ts';
import { nodeOptions } from '../../support/node-options.ts';

const minuteMs = 60_000;
const wall = wallMs(1_750_000_000_000);

/** The hybrid clock that is so many minutes ahead of the wall clock. */
function ahead(minutes: number): Stamp {
  return stampAt(wallMs(wall + minutes * minuteMs));
}

/** What a peer with this clock finds when it hears others with theirs, one after the other. */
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

describe('a clock of another peer', () => {
  test('may be an hour ahead of the wall clock here, and no further', () => {
    expect(judged(0, [['b', 60]])).toEqual([undefined]);
    expect(judged(0, [['b', 61]])).toEqual(['b 61']);
  });

  test('is not judged by the hybrid clock here, which it may have pushed', () => {
    expect(judged(50, [['b', 100]])).toEqual(['b 100']);
  });

  test('is followed once more than half of the voters have such clocks', () => {
    const heard = [
      ['b', 120],
      ['c', 121],
      ['b', 120],
    ] as const;
    expect(judged(0, heard)).toEqual(['b 120', undefined, undefined]);
  });

  test('is too far ahead even of those, if it is by more than an hour', () => {
    const heard = [
      ['b', 120],
      ['c', 181],
    ] as const;
    expect(judged(120, heard)).toEqual([undefined, 'c 181']);
  });

  test('of a peer that does not vote never makes another fast clock acceptable', () => {
    const heard = [
      ['m', 120],
      ['n', 120],
      ['b', 120],
    ] as const;
    expect(judged(0, heard)).toEqual(['m 120', 'n 120', 'b 120']);
  });
});

describe('the own clock', () => {
  test('is too far ahead once enough others show that no token is there', () => {
    expect(
      judged(120, [
        ['b', 0],
        ['c', 50],
      ]),
    ).toEqual([undefined, 'a 120']);
  });

  test('is right where more than half of the voters have such clocks', () => {
    expect(
      judged(120, [
        ['b', 120],
        ['c', 0],
      ]),
    ).toEqual([undefined, undefined]);
  });

  test('stays where one vote decides: no other voter need know its tokens', () => {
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

  test('is judged by one other voter if all must vote: that one knows every token', () => {
    expect(judged(120, [['b', 0]], ['a', 'b', 'c'], 3)).toEqual(['a 120']);
  });
});
