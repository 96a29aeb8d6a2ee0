/** If a core holds many claims, each step checks only some, and no claim is left out. */

import { expect, test } from 'vitest';
import type { ClaimId } from '../../../src/protocol/model/ids.ts';
import { ValiditySampler } from './validity-sampler.ts';

function claimOf(id: number) {
  return { asked: { claim: id as ClaimId }, validForMs: 0, overdueMs: 0 };
}

function holderOf200() {
  const readings = { validForMs: () => 700 };
  const held = new Set(Array.from({ length: 200 }, (_, id) => claimOf(id)));
  const holder = { readings, held, leaseMs: 0, mesh: { leaseMs: 1_000 } };
  const looks = new ValiditySampler(holder);
  function look() {
    looks.sample();
    return [...looks.after];
  }
  look();
  return { holder, looks, look };
}

test('the sample covers every claim in each cycle', () => {
  const { look } = holderOf200();
  const countInFourSteps = () => new Set([look(), look(), look(), look()].flat()).size;
  expect([countInFourSteps(), countInFourSteps()]).toEqual([200, 200]);
});

test('a new claim is checked in the step of its grant', () => {
  const { holder, looks, look } = holderOf200();
  const claim = claimOf(200);
  holder.held.add(claim);
  looks.add(claim);
  expect(look()).toHaveLength(65);
  expect(claim.validForMs).toBe(700);
});

test('all claims are checked after a quarter of a lease, and on demand', () => {
  const { holder, looks, look } = holderOf200();
  holder.leaseMs = 249;
  expect(look()).toHaveLength(64);
  holder.leaseMs = 250;
  expect(look()).toHaveLength(200);
  looks.scheduleFullCheck();
  expect(look()).toHaveLength(200);
});
