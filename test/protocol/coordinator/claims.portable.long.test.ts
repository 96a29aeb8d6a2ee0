/** Tests claim order and cached locks in a single-peer mesh (rules 5.2, 8.2, 8.5). */

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nextInLine } from '../../../src/protocol/coordinator/claim-queues.ts';
import { conflicts } from '../../../src/protocol/model/resources.ts';
import { claimsOf } from '../../support/claims-of.ts';
import { nodeOptions } from '../../support/node-options.ts';
import { type Acquire, claimId, defaultLimits, Node, peerId } from '../../support/protocol.ts';
import { acquire, at } from '../../support/samples.ts';

function standaloneNode(limits = defaultLimits): Node {
  const node = new Node(
    nodeOptions({ voters: [peerId('a')], quorum: 1, replicas: 1 }, limits),
    at(0),
  );
  node.step({ type: 'wake' }, at(0));
  return node;
}

/** Takes and releases a lock. @returns the number of its round */
function use(node: Node, request: Acquire, ms = 0): number | undefined {
  const granted = node.step(request, at(ms)).find((output) => output.type === 'granted');
  node.step({ type: 'release', claim: request.claim }, at(ms));
  return granted?.round;
}

test('a claim is held if and only if no older claim conflicts with it', () => {
  const mode = fc.constantFrom('exclusive', 'exclusive', 'shared');
  const resources = fc.uniqueArray(fc.record({ name: fc.constantFrom('x', 'x', 'y'), mode }), {
    minLength: 1,
    selector: ({ name }) => name,
  });
  const step = fc.oneof(
    fc.record({ resources, lingerMs: fc.constantFrom(0, 100, 100) }),
    fc.record({ type: fc.constantFrom('release', 'release', 'downgrade'), index: fc.nat(2) }),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
      const node = standaloneNode();
      for (const [number, step] of steps.entries()) {
        if ('type' in step) {
          const claim = claimsOf(node)[step.index]?.claim ?? claimId(0);
          node.step({ type: step.type, claim }, at(0));
        } else node.step({ ...acquire(number + 1), ...step }, at(0));
        const claims = claimsOf(node);
        const isFree = claims.map((claim, index) =>
          claims.slice(0, index).every((older) => !conflicts(older.resources, claim.resources)),
        );
        expect(claims.map(({ state }) => state === 'held')).toEqual(isFree);
      }
    }),
  );
});

test('a lock stays cached for `linger` after its last release', () => {
  const node = standaloneNode();
  const rounds = [0, 99, 198, 298].map((ms) =>
    use(node, { ...acquire(ms, 'x'), lingerMs: 100 }, ms),
  );
  expect(rounds).toEqual([1, 1, 1, 2]);
});

test('a cached shared lock that runs out of tokens is replaced by one new round', () => {
  const node = standaloneNode();
  const resources = [{ name: 'x', mode: 'shared' }] as const;
  for (let id = 1; id < 100; id++) use(node, { ...acquire(id), resources, lingerMs: 100 });
  expect(node.sizes).toMatchObject({ rounds: 1, entries: 1 });
});

test('at `claimsMax`, the cached lock that would expire first is evicted', () => {
  const node = standaloneNode({ ...defaultLimits, claimsMax: 2 });
  use(node, { ...acquire(1, 'x'), lingerMs: Infinity });
  use(node, { ...acquire(2, 'y'), lingerMs: 100 });
  expect(['z', 'x', 'y'].map((name, id) => use(node, acquire(id + 3, name)))).toEqual([3, 1, 4]);
});

test('a follower does not count the followers ahead that have given up', () => {
  const node = standaloneNode();
  for (let id = 1; id <= 20; id++) {
    node.step({ ...acquire(id, 'x'), lingerMs: 100, timeoutMs: id === 10 ? 5 : Infinity }, at(0));
  }
  for (let id = 3; id < 10; id++) node.step({ type: 'release', claim: claimId(id) }, at(0));
  const outputs = node.step({ type: 'wake' }, at(5));
  expect(outputs).toMatchObject([{ claim: 10, failure: { standing: { ahead: 2 } } }]);
});

/** Counts how often `run` reads a claim's state, as a machine-independent measure of its cost. */
function looksOf(node: Node, run: () => void): number {
  let looks = 0;
  for (const claim of node.tables.claims.all()) {
    let { state } = claim;
    const get = (): typeof state => {
      looks += 1;
      return state;
    };
    Object.defineProperty(claim, 'state', { get, set: (next) => (state = next) });
  }
  run();
  return looks;
}

const shared = [{ name: 'x', mode: 'shared' }] as const;

test.each(['wait', 'try'] as const)('only the first writer reads all readers: %s', (patience) => {
  const node = standaloneNode();
  for (let id = 1; id <= 1_000; id++) node.step({ ...acquire(id), resources: shared }, at(0));
  node.step({ ...acquire(1_001, 'x'), patience }, at(0));
  const looks = looksOf(node, () => {
    for (let id = 1_002; id < 1_102; id++) node.step({ ...acquire(id, 'x'), patience }, at(0));
  });
  expect(looks).toBeLessThan(100 * 20);
});

test('a writer that gives up behind another writer reads none of the waiting readers', () => {
  const node = standaloneNode();
  for (let id = 1; id <= 3; id++) node.step(acquire(id, 'x'), at(0));
  for (let id = 4; id <= 1_000; id++) node.step({ ...acquire(id), resources: shared }, at(0));
  const [, second, third] = node.tables.claims.all();
  assert.ok(second && third);
  expect(nextInLine(third)).toEqual([]);
  node.step({ type: 'release', claim: claimId(3) }, at(0));
  expect(nextInLine(second)).toHaveLength(997);
});

test('a new writer marks a lock as contended again after the lock is downgraded', () => {
  const node = standaloneNode();
  const resources = [...shared, { name: 'y', mode: 'exclusive' }] as const;
  node.step({ ...acquire(1), resources }, at(0));
  node.step({ ...acquire(2, 'x'), patience: 'try' }, at(0));
  node.step({ type: 'downgrade', claim: claimId(1) }, at(0));
  expect(node.step({ type: 'heed', claim: claimId(1) }, at(0))).toEqual([]);
  expect(node.step(acquire(3, 'x'), at(0))).toEqual([{ type: 'wanted', claim: 1 }]);
});
