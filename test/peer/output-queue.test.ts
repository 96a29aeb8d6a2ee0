/** In which order a driver carries out what its core asks for. */

import { expect, test } from 'vitest';
import { OutputQueue } from '../../src/peer/core/output-queue.ts';
import { type ClaimId, claimId } from '../../src/protocol/model/ids.ts';
import type { Output } from '../../src/protocol/model/output.ts';

const wanted = (claim: number): Output => ({ type: 'wanted', claim: claimId(claim) });

test('what an output gives rise to comes after those that were there before, once', () => {
  const done: ClaimId[] = [];
  const causes = new Map([
    [claimId(1), [wanted(4), wanted(5)]],
    [claimId(4), [wanted(6)]],
  ]);
  const queue = new OutputQueue((output) => {
    if (output.type !== 'wanted') return;
    done.push(output.claim);
    queue.carryOut(causes.get(output.claim) ?? []);
  });
  queue.carryOut([wanted(1), wanted(2), wanted(3)]);
  queue.carryOut([wanted(7)]);
  expect(done).toEqual([1, 2, 3, 4, 5, 6, 7]);
});
