/** In single-host mode, addresses that are first listed after the wait has started (rule 13.17). */

import { expect, test } from 'vitest';
import { Discovery } from '../../../src/protocol/discovery/discovery.ts';
import type { DiscoveryInput, OwnState } from '../../../src/protocol/discovery/own-state.ts';
import { singleHost } from '../../../src/protocol/discovery/platform.ts';
import { noStamp } from '../../../src/protocol/model/clock.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';

const wake: DiscoveryInput = { type: 'wake' };
const listed = (other: string): DiscoveryInput => ({ type: 'listed', list: ['a', other] });
const refusal = (address: string): DiscoveryInput => ({
  type: 'result',
  address,
  result: { kind: 'refuses' },
});

function stateAt(now: number): OwnState {
  return {
    now,
    wall: now,
    addresses: ['a'],
    mesh: null,
    clock: noStamp,
    isHidden: false,
    hasQuorum: false,
    holdsLocks: false,
    phase: 'open',
    linked: new Set(),
    linkedIds: new Set(),
    linkedNotes: [],
    gathered: [],
  };
}

/** The wait of `a` starts at 500 ms, when the only other address refuses. */
function bootstrap() {
  const options = { id: peerId('a'), startedAt: 0, leaseMs: 10_000, delayMs: 250 };
  const discovery = new Discovery({ ...options, platform: singleHost }, 0);
  const step = (now: number, input: DiscoveryInput) => discovery.step(input, stateAt(now));
  step(0, wake);
  step(1, listed('voter'));
  step(500, refusal('voter'));
  step(501, refusal('voter'));
  return { discovery, step };
}

test('the last lookup is repeated if a peer exits during it, as a vote may have moved', () => {
  const { step } = bootstrap();
  step(751, wake);
  step(752, listed('relay'));
  step(752, listed('relay'));
  step(753, refusal('voter'));
  step(1_500, refusal('relay'));
  const outputs = [...step(1_501, listed('relay')), ...step(1_502, listed('relay'))];
  expect(outputs).toMatchObject([{ type: 'list' }, { type: 'open' }]);
});

test('the new mesh uses the lease of a holder that has responded', () => {
  const { discovery, step } = bootstrap();
  step(502, listed('holder'));
  const question = discovery.report(stateAt(502));
  const holder = { id: peerId('holder'), address: 'holder', startedAt: 100 };
  const report = { ...question, ...holder, holdsLocks: true, leaseMs: 600_000 };
  step(510, { type: 'result', address: 'holder', result: { kind: 'answers', question, report } });
  expect(step(751, wake)[0]).toMatchObject({ type: 'gather', leaseMs: 600_000 });
});
