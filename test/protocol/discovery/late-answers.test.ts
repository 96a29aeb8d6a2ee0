/** Tests how a bootstrapping peer handles late or changed responses (rule 13.5). */

import { expect, test } from 'vitest';
import { Discovery } from '../../../src/protocol/discovery/discovery.ts';
import type { DiscoveryInput, OwnState } from '../../../src/protocol/discovery/own-state.ts';
import { network } from '../../../src/protocol/discovery/platform.ts';
import type { Report, Result } from '../../../src/protocol/discovery/report.ts';
import { noStamp } from '../../../src/protocol/model/clock.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';

const wish = { allowSteal: false, leaseMs: 10_000, maxClockDrift: 0 };
const voters = { voters: [peerId('x')], addresses: ['x'], quorum: 1, replicas: 1, members: true };
const state = {
  origin: 1,
  epoch: 1,
  configuration: { ...wish, ...voters },
  ballot: 0,
  target: null,
};

function ownStateAt(now: number): OwnState {
  const flags = { hasQuorum: false, holdsLocks: false, isHidden: false, gathered: [] };
  const links = { linked: new Set<string>(), linkedIds: new Set<string>(), linkedNotes: [] };
  return {
    now,
    wall: now,
    addresses: ['a'],
    mesh: null,
    clock: noStamp,
    phase: 'open',
    ...flags,
    ...links,
  };
}

/**
 * Returns the second in which a announces its bootstrap. Peer b lost its quorum just before a
 * started to wait. Its response to the query at second 20 takes 4.5 s.
 */
function secondOfAnnouncement(
  endOfB: number,
  more = (_now: number): Partial<Report> => ({}),
): number {
  const options = { id: peerId('a'), startedAt: 0, delayMs: 30_000, leaseMs: 10_000 };
  const a = new Discovery({ ...options, platform: network }, 0);
  const late: DiscoveryInput[] = [];
  for (let now = 0; now < 100_000; now += 100) {
    const own = ownStateAt(now);
    const question = a.report(own);
    if (question.isFounding) return Math.floor(now / 1_000);
    const past = { mesh: { foundedAt: 0, state }, lastQuorum: { at: 7, agoMs: now + 1 } };
    const report: Report = {
      ...question,
      ...past,
      id: peerId('b'),
      address: 'b',
      list: [],
      ...more(now),
    };
    const runs = now < endOfB;
    const result: Result = runs ? { kind: 'answers', question, report } : { kind: 'refuses' };
    const inputs: DiscoveryInput[] = now === 24_500 ? late : [{ type: 'wake' }];
    for (const input of inputs) {
      for (const { type } of a.step(input, own)) {
        if (type === 'list') inputs.push({ type: 'listed', list: runs ? ['a', 'b'] : ['a'] });
        else (now === 20_000 ? late : inputs).push({ type: 'result', address: 'b', result });
      }
    }
  }
  return Infinity;
}

test('a late response does not make an old quorum seem recent', () => {
  expect(secondOfAnnouncement(Infinity)).toBe(30);
});

test('a late response does not hide that a peer of the old mesh has exited', () => {
  expect(secondOfAnnouncement(20_500)).toBe(54);
});

test('the wait restarts if a different process responds at the address of an old peer', () => {
  const restarted = { id: peerId('c'), mesh: null, lastQuorum: null };
  expect(secondOfAnnouncement(Infinity, (now) => (now < 10_000 ? {} : restarted))).toBe(41);
});

test('the wait restarts if an address leaves the list before it is queried', () => {
  const options = { id: peerId('a'), startedAt: 0, delayMs: 30_000, leaseMs: 10_000 };
  const a = new Discovery({ ...options, platform: network }, 0);
  // One address uses the only free dial, and peer a is paused before it can dial the other.
  for (const [second, list] of [['a'], ['a', 'b', 'c']].entries()) {
    a.step({ type: 'wake' }, ownStateAt(second * 1_000));
    a.step({ type: 'listed', list }, ownStateAt(second * 1_000));
  }
  a.step({ type: 'listed', list: ['a'] }, ownStateAt(1_100));
  a.step({ type: 'wake' }, ownStateAt(5_000));
  expect(a.wait).toEqual({ code: 'discovery-delay', leftMs: 30_000 });
});
