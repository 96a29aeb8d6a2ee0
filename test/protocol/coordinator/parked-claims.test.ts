/** Tests claims whose round cannot start until a quorum has been seen (rules 5.1, 10.3). */

import { expect, test } from 'vitest';
import { Groups } from '../../../src/protocol/model/groups.ts';
import { nodeOptions } from '../../support/node-options.ts';
import { Node, peerId } from '../../support/protocol.ts';
import { acquire, at } from '../../support/samples.ts';

const voters = ['a', 'b', 'c'].map((id) => peerId(id));

/** Returns a name whose only voter is the one at `index`. */
function nameOf(index: number): string {
  const groups = new Groups({ voters, replicas: 1, quorum: 1 });
  const names = Array.from({ length: 100 }, (_, index) => `n${index}`);
  return names.find((name) => groups.groupOf(name).indexes.includes(index)) ?? '';
}

test('a non-blocking claim needs a quorum, but passes an older claim that has none', () => {
  const node = new Node(nodeOptions({ quorum: 1, replicas: 1, voters }), at(0));
  node.step({ type: 'wake' }, at(1_000));
  node.step(acquire(1, nameOf(0), nameOf(1)), at(1_000));
  expect(node.step({ ...acquire(2, nameOf(0)), patience: 'try' }, at(1_000))).toMatchObject([
    { type: 'granted' },
  ]);
  node.step({ ...acquire(3, nameOf(1)), patience: 'try' }, at(1_000));
  const outputs = node.step({ type: 'wake' }, at(1_200));
  expect(outputs).toMatchObject([
    { claim: 3, failure: { reason: 'no-quorum', standing: { groups: [{ seen: false }] } } },
  ]);
});

test('the first quorum takes constant work per claim, however many wait for one name', () => {
  const looksPerClaim = (count: number): number => {
    let looks = 0;
    const name = nameOf(0);
    const resource = {
      mode: 'exclusive' as const,
      get name() {
        looks += 1;
        return name;
      },
    };
    const node = new Node(nodeOptions({ quorum: 1, replicas: 1, voters }), at(0));
    for (let claim = 1; claim <= count; claim += 1) {
      node.step({ ...acquire(claim), resources: [resource] }, at(0));
    }
    looks = 0;
    expect(node.step({ type: 'wake' }, at(1_000))).toContainEqual(
      expect.objectContaining({ type: 'granted', claim: 1 }),
    );
    return looks / count;
  };
  expect(looksPerClaim(3_000)).toBeLessThan(2 * looksPerClaim(300));
});
