/** A peer that cannot reach another defers to one that can (rule 13.23). */

import { describe, expect, test } from 'vitest';
import { Contacts } from '../../../src/protocol/discovery/contacts.ts';
import { network, singleHost } from '../../../src/protocol/discovery/platform.ts';
import {
  classifyVoter,
  Reachability,
  reportLine,
} from '../../../src/protocol/discovery/reachability.ts';

const leaseMs = 10_000;
const epoch = 5;

/** Returns the view of x. `notes` has the note fields of each linked peer. */
function viewOf(voters, notes, now) {
  const linked = Object.entries(notes).map(([id, { linkedAtMs = -Infinity, ...fields }]) => {
    return [id, { linkedAtMs, note: { id, address: id, phase: 'open', ...fields } }];
  });
  const state = { epoch, configuration: { leaseMs, voters: [...voters] } };
  return { self: 'x', now, state, epochAt: 0, linked: new Map(linked), failed: new Set(['f']) };
}

describe('an unlinked voter', () => {
  const z = { settledEpoch: epoch };
  const refused = { code: 'connection-refused', leases: 0 };

  test.each([
    ['down', 'for its first lease', { z: {}, leases: 0.9 }],
    ['gone', 'if the third voter misses it too', { z: { settledEpoch: 0 }, leases: 1 }],
    ['gone', 'if it was reached only in an earlier epoch', { z: { settledEpoch: epoch - 1 } }],
    ['down', 'while the third voter reaches it', { z }],
    ['down', 'while the third voter is new', { z: { linkedAtMs: 1.5 * leaseMs } }],
    [
      'gone',
      'at once if it refuses, even beside a new voter',
      { z: { linkedAtMs: 0 }, ...refused },
    ],
    ['down', 'if it refuses only this voter', { z, ...refused }],
    ['gone', 'at once if a different peer has its address', { z, code: 'wrong-peer', leases: 0 }],
    ['down', 'until the members can have missed it', { z, m: {}, leases: 1.9 }],
    ['gone', 'if a spare member reaches it', { z, m: {} }],
    ['down', 'if any spare member misses it', { z, m: {}, n: { missedVoters: ['y'] } }],
    ['down', 'if no member can vote', { z, f: {}, m: { isCommand: true }, n: { address: null } }],
  ])('is %s %s', (expected, _, { code = 'timeout', leases = 2, ...notes }) => {
    const link = { peer: 'y', heardAtMs: 0, cause: { code } };
    expect(classifyVoter(link, true, viewOf('xyz', notes, leases * leaseMs))).toBe(expected);
  });

  test('that was never linked gets a full lease, even if it refuses', () => {
    const link = { peer: 'y', heardAtMs: -Infinity, cause: { code: 'connection-refused' } };
    const classifyAt = (now) => classifyVoter(link, false, viewOf('xyz', { z: {} }, now));
    expect([leaseMs - 1, leaseMs].map(classifyAt)).toEqual(['down', 'gone']);
  });
});

describe('a lockout', () => {
  const joining = { id: 'y', address: 'y', hasQuorum: false };

  test('is reported after a lease of joining, and until the reports stop', () => {
    const reachability = new Reachability();
    const reportedAt = [];
    for (let second = 0; second < 20; second += 1) {
      if (second <= 11) reachability.lockouts.hear(joining, second * 1_000);
      if (reachability.review(viewOf('x', {}, second * 1_000)).lockedOut) reportedAt.push(second);
    }
    expect(reportedAt).toEqual([10, 11, 12, 13, 14]);
  });

  test('moves the vote back to a member only when it is a new lockout', () => {
    const reachability = new Reachability();
    const mayMove = (voter, lockedOut, leases) => {
      const view = viewOf(voter, { z: { lockedOut } }, leases * leaseMs);
      reachability.review(view);
      return reachability.mayEndLockout({ id: 'z' }, view);
    };
    expect(mayMove('x', 'y', 0.9)).toBe(false);
    expect(mayMove('x', 'y', 1)).toBe(true);
    mayMove('z', 'y', 2);
    for (const leases of [3, 8, 13]) expect(mayMove('x', 'y', leases)).toBe(false);
    expect(mayMove('x', 'w', 14)).toBe(true);
    expect(mayMove('x', 'y', 20)).toBe(true);
  });

  test('does not move the vote once the voter has dialed the locked-out peer', () => {
    const reachability = new Reachability();
    const view = viewOf('x', { y: {}, z: { lockedOut: 'y' } }, leaseMs);
    reachability.review(view);
    expect(reachability.mayEndLockout({ id: 'y' }, view)).toBe(false);
    expect(reachability.mayEndLockout({ id: 'z' }, view)).toBe(false);
  });
});

test.each([
  ['leads for a lease', { forMs: leaseMs - 1 }, true],
  ['yields after a lease', {}, false],
  ['leads if the list is long', { length: 10 }, true],
  ['leads in single-host mode', { platform: singleHost }, true],
])('a blocked peer %s', (_, { forMs = leaseMs, length = 9, platform = network }, leads) => {
  const contacts = new Contacts();
  contacts.setList([...'abcdefghij'.slice(0, length)], 0, 0);
  const view = { contacts, role: 'bootstrapping', wait: { code: 'silent-address', forMs } };
  expect(reportLine(view, { leaseMs, platform }, 0)).toEqual({ leads });
});
