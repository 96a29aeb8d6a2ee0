/** Tests how names are assigned to voter groups, and how the groups are counted. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { countGroups, groupsWithout } from '../../../src/peer/status/group-counts.ts';
import { type Groups, quorumOfAllGroups } from '../../../src/protocol/model/groups.ts';
import { type PeerId, peerId } from '../../../src/protocol/model/ids.ts';
import type { Resource } from '../../../src/protocol/model/message.ts';
import { VoterSet } from '../../../src/protocol/model/voter-set.ts';

const nine = Array.from({ length: 9 }, (_, index) => peerId(`peer-${index}`));

function divided(voters: readonly PeerId[], replicas: number): VoterSet {
  return new VoterSet({
    configuration: { voters, replicas, quorum: Math.floor(replicas / 2) + 1 },
    target: null,
  });
}

function groupsOf(voters: readonly PeerId[], replicas: number): Groups {
  return divided(voters, replicas).inForce;
}

function claim(...names: string[]): Resource[] {
  return names.map((name) => ({ name, mode: 'exclusive' }));
}

describe('Groups', () => {
  test('uses all voters if `replicas` equals the number of voters', () => {
    const groups = groupsOf(nine, 9);
    const { indexes } = groups.groupOf('x');
    expect(indexes).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
    expect(groups.groupsOf(claim('x', 'y'))).toEqual([groups.groupOf('x')]);
  });

  test('computes the same groups as every version since the first', () => {
    const groups = groupsOf(nine, 3);
    const names = ['', 'x', 'orders/17', 'grüße', '\u{1f512}', 'x'.repeat(1_024)];
    const indexes = names.map((name) => groups.groupOf(name).indexes);
    // A separate program computed these from the formula in rule 10.1.
    expect(indexes).toEqual([
      [4, 5, 7],
      [0, 3, 4],
      [0, 2, 4],
      [2, 3, 5],
      [0, 2, 7],
      [1, 3, 5],
    ]);
  });

  test('picks `replicas` voters, and an added voter displaces at most one of them', () => {
    let changed = 0;
    const sizes = { count: fc.integer({ min: 5, max: 31 }), half: fc.integer({ min: 0, max: 2 }) };
    fc.assert(
      fc.property(fc.string(), sizes.count, sizes.half, (name, count, half) => {
        const replicas = 1 + 2 * half;
        const voters = Array.from({ length: count + 1 }, (_, index) => peerId(`v${index}`));
        const before = groupsOf(voters.slice(0, count), replicas).groupOf(name).indexes;
        const after = groupsOf(voters, replicas).groupOf(name).indexes;
        expect(new Set(before).size).toBe(replicas);
        const left = before.filter((index) => !after.includes(index));
        const come = after.filter((index) => !before.includes(index));
        expect(left.length).toBeLessThanOrEqual(1);
        expect(come).toEqual(left.length === 0 ? [] : [count]);
        changed += left.length;
      }),
    );
    expect(changed).toBeGreaterThan(0);
  });

  test('distributes names evenly', () => {
    const groups = groupsOf(nine, 3);
    const load = nine.map(() => 0);
    const counts = new Map<number, number>();
    for (let index = 0; index < 42_000; index++) {
      const { mask, indexes } = groups.groupOf(`order/${index}`);
      counts.set(mask, (counts.get(mask) ?? 0) + 1);
      for (const index of indexes) load[index] = (load[index] ?? 0) + 1;
    }
    expect(counts.size).toBe(84);
    for (const count of counts.values()) expect(Math.abs(count - 500)).toBeLessThan(125);
    for (const names of load) expect(Math.abs(names - 14_000)).toBeLessThan(500);
  });

  test('lists each group of a claim once, along with all their voters', () => {
    const groups = divided(nine, 3);
    const names = Array.from({ length: 40 }, (_, index) => `n${index}`);
    const { groups: all, indexes } = groups.groupsOf(claim(...names));
    expect(new Set(all.map(({ mask }) => mask)).size).toBe(all.length);
    expect(indexes).toEqual(
      [...new Set(all.flatMap((group) => group.indexes))].toSorted((a, b) => a - b),
    );
  });
});

describe('with some voters unavailable', () => {
  const mesh = { voters: nine, replicas: 3, quorum: 2 };

  test.each([
    [9, 84],
    [8, 84],
    [7, 77],
    [2, 7],
    [1, 0],
  ])('%i of nine voters form a quorum in %i of 84 groups', (voting, quorate) => {
    expect(countGroups(mesh, voting)).toEqual({ all: 84, quorate });
    const votes = nine.map((_, index) => index < voting);
    expect(groupsWithout(mesh, votes, 1_000)).toHaveLength(84 - quorate);
    expect(voting >= quorumOfAllGroups(mesh)).toBe(quorate === 84);
  });

  test('groupsWithout() lists the groups without a quorum, up to the given limit', () => {
    const votes = nine.map((_, index) => index > 1);
    const without = groupsWithout(mesh, votes, 3);
    const [a, b] = nine;
    expect(without).toEqual([2, 3, 4].map((index) => [a, b, nine[index]]));
  });

  test('a large number of groups is counted without enumerating them', () => {
    const voters = Array.from({ length: 32 }, (_, index) => peerId(`v${index}`));
    const large = { voters, replicas: 15, quorum: 8 };
    expect(countGroups(large, 32)).toEqual({ all: 565_722_720, quorate: 565_722_720 });
    expect(
      groupsWithout(
        large,
        voters.map(() => false),
        2,
      ),
    ).toHaveLength(2);
  });
});
