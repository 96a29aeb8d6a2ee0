/**
 * Error codes, and how error messages describe the state of the failed claim.
 */

import { describe, expect, test } from 'vitest';
import * as errors from '../../../src/peer/api/errors.ts';
import type { VoterView } from '../../../src/peer/events/missing-quorum.ts';
import {
  errorOf,
  type FailureContext,
  isBusy,
  lostError,
} from '../../../src/peer/locks/failures.ts';
import { acquireRequestOf, tryRequestOf } from '../../../src/peer/locks/lock-request.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import type { Failure, WaitReport } from '../../../src/protocol/model/output.ts';

const a = peerId('a');
const b = peerId('b');
const c = peerId('c');

function view(id: string, changes: Partial<VoterView> = {}): VoterView {
  const since = 1_699_999_970_000;
  const votes = { state: 'voting', reason: null, why: null, votesInMs: null } as const;
  return { id, url: `ws://${id}`, self: id === 'a', since, ...votes, ...changes };
}

const reason = 'connect ECONNREFUSED b';
const down = view('b', { state: 'unreachable', reason, why: `unreachable for 30 s, ${reason}` });

const context: FailureContext = {
  request: acquireRequestOf('x', { timeout: 500 }, false),
  quorum: 2,
  hasMembers: false,
  isDivided: false,
  voters: [view('a'), down, view('c')],
  wallMs: 1_700_000_000_000,
};

function standing(...answers: WaitReport['voters'][number]['answer'][]): WaitReport {
  const voters = [a, b, c].map((voter, index) => ({ voter, answer: answers[index] ?? 'silent' }));
  const seen = !answers.includes('unasked');
  return { voters, groups: [{ names: ['x'], voters: [a, b, c], seen }], holders: [], ahead: 0 };
}

function messageOf(failure: Failure, changes: Partial<FailureContext> = {}): string {
  return errorOf(failure, { ...context, ...changes }).message;
}

test('every error class has a unique code and its own name', () => {
  const made = [
    new errors.ConfigError('m', { field: 'f' }),
    new errors.DeadlockError('m', { names: [], cycle: [] }),
    new errors.InternalError('m'),
    new errors.LockLostError('m', { names: [], token: 1, reason: 'lease' }),
    new errors.LockStolenError('m', { names: [], token: 1, reason: 'stolen' }),
    new errors.LockTimeoutError('m', { names: [], timeout: 1, holders: [], ahead: 0, voters: [] }),
    new errors.NoQuorumError('m', { names: [], quorum: 1, group: [], voters: [] }),
    new errors.OverloadedError('m', { names: [], by: 'peer' }),
    new errors.PeerClosedError('m'),
    new errors.ReentrantError('m', { held: 'x' }),
  ];
  const exported = Object.keys(errors).filter((name) => name !== 'LockmeshError');
  expect(made.map((error) => error.constructor.name).sort()).toEqual(exported.sort());
  expect(new Set(made.map(({ code }) => code)).size).toBe(made.length);
  for (const error of made) {
    expect(error).toBeInstanceOf(errors.LockmeshError);
    // The Web Locks API uses the name AbortError for a stolen lock.
    const isStolen = error instanceof errors.LockStolenError;
    expect(error.name).toBe(isStolen ? 'AbortError' : error.constructor.name);
    expect(error.code).toMatch(/^ERR_[A-Z_]+$/);
  }
});

describe('errorOf()', () => {
  test('reports the holder, its hold time, and how many other claims hold or wait', () => {
    const held = {
      ...standing('behind', 'behind', 'behind'),
      holders: [{ peer: c, heldForMs: 12_345 }],
      ahead: 3,
    };
    const error = errorOf({ reason: 'timeout', standing: held }, context);
    expect(error.message).toBe(
      'Cannot acquire "x": not granted within 500 ms, held by c for 12 s. ' +
        '2 more requests are holding or waiting for the lock',
    );
    expect(error).toMatchObject({ holders: [{ peer: 'c', since: 1_699_999_987_655 }], ahead: 3 });
  });

  test('lists only the first few of many holders', () => {
    const holders = ['p', 'q', 'r', 's'].map((id) => ({ peer: peerId(id), heldForMs: null }));
    const message = messageOf({
      reason: 'timeout',
      standing: { ...standing('behind', 'behind'), holders, ahead: 4 },
    });
    expect(message).toContain('held or requested by p, q, r and 1 more');
  });

  test('names the unreachable voters when a call times out without a quorum', () => {
    const message = messageOf({ reason: 'timeout', standing: standing('yes', 'unlinked') });
    expect(message).toBe(
      'Cannot acquire "x": not granted within 500 ms. No quorum: 1 of 3 voters is available, but ' +
        '2 are required. Check b (unreachable for 30 s, connect ECONNREFUSED b) and c ' +
        '(connected, but has not responded)',
    );
  });

  test('reports the response of each voter when there is no quorum', () => {
    const error = errorOf({ reason: 'no-quorum', standing: standing('yes', 'unlinked') }, context);
    expect(error).toBeInstanceOf(errors.NoQuorumError);
    expect(error.message).toContain('1 of 3 voters is available, but 2 are required. Check ');
    expect(error).toMatchObject({
      quorum: 2,
      voters: [
        { voter: 'a', answer: 'yes' },
        { voter: 'b', answer: 'unreachable', reason, since: 1_699_999_970_000 },
        { voter: 'c', answer: 'silent' },
      ],
    });
  });

  test('names the group without a quorum when locks have different voter groups', () => {
    const answers = standing('yes', 'unlinked', 'silent');
    const groups = [
      { names: ['x'], voters: [a], seen: true },
      { names: ['y', 'z'], voters: [b, c], seen: true },
    ];
    const failure: Failure = { reason: 'no-quorum', standing: { ...answers, groups } };
    const error = errorOf(failure, { ...context, quorum: 1, isDivided: true });
    expect(error.message).toBe(
      'Cannot acquire "x": 0 of 2 voters for "y" and "z" are available, but 1 is required. Check ' +
        'b (unreachable for 30 s, connect ECONNREFUSED b) and c (connected, but has not responded)',
    );
    expect(error).toMatchObject({ group: ['b', 'c'], voters: [{ voter: 'b' }, { voter: 'c' }] });
  });

  test('reports when recovering voters will vote, and which missing voter delays them', () => {
    const request = tryRequestOf('x', undefined);
    const recovering = { state: 'recovering', why: 'in recovery', votesInMs: 7_500 } as const;
    const voters = [view('a', recovering), down, view('c', { ...recovering, votesInMs: 7_400 })];
    const early: Failure = {
      reason: 'timeout',
      standing: standing('unasked', 'unlinked', 'unasked'),
    };
    const error = errorOf(early, { ...context, request, voters });
    expect(error.message).toBe(
      'Cannot acquire "x": a and c will start voting in 7.5 s. The delay occurs ' +
        'because b (unreachable for 30 s, ' +
        'connect ECONNREFUSED b) is missing',
    );
    expect(isBusy(early, 2)).toBe(false);
    const answers = [{ answer: 'unasked' }, { answer: 'unreachable' }, { answer: 'unasked' }];
    expect(error).toMatchObject({ code: 'ERR_NO_QUORUM', voters: answers });
  });

  test('names the group in which no quorum has voted yet, not a group that has one', () => {
    const groups = [
      { names: ['x'], voters: [a], seen: true },
      { names: ['y'], voters: [b, c], seen: false },
    ];
    const early = { ...standing('unasked', 'unlinked', 'unasked'), groups };
    const error = errorOf(
      { reason: 'no-quorum', standing: early },
      { ...context, isDivided: true },
    );
    expect(error.message).toBe(
      'Cannot acquire "x": 1 of 2 voters for "y" is available, but 2 are required. Check b ' +
        '(unreachable for 30 s, connect ECONNREFUSED b)',
    );
    expect(error).toMatchObject({ group: ['b', 'c'] });
  });

  test('reports a claim that is queued behind an earlier claim from the same peer', () => {
    const groups = [{ names: ['x'], voters: [a, b, c], seen: true }];
    const waits = { ...standing('unasked', 'unasked', 'unasked'), groups };
    expect(isBusy({ reason: 'timeout', standing: waits }, 2)).toBe(true);
    expect(messageOf({ reason: 'timeout', standing: waits })).toBe(
      'Cannot acquire "x": not granted within 500 ms, queued behind an earlier request from this ' +
        'peer that is waiting for a quorum',
    );
  });

  test('distinguishes a busy lock from a missing quorum when a try fails', () => {
    const request = tryRequestOf('x', undefined);
    const silent: Failure = { reason: 'timeout', standing: standing('yes', 'unlinked') };
    expect(isBusy(silent, 2)).toBe(false);
    expect(errorOf(silent, { ...context, request })).toBeInstanceOf(errors.NoQuorumError);
    const behind: Failure = { reason: 'timeout', standing: standing('yes', 'behind') };
    expect(isBusy(behind, 2)).toBe(true);
    expect(messageOf(behind, { request })).toBe('Cannot acquire "x": not granted immediately');
  });

  test('reports whether the limit of the peer or of the voters was reached', () => {
    const here = errorOf({ reason: 'claims-max' }, context);
    expect(here).toMatchObject({ code: 'ERR_OVERLOADED', by: 'peer' });
    const there = errorOf({ reason: 'overloaded', standing: standing() }, context);
    expect(there).toMatchObject({ code: 'ERR_OVERLOADED', by: 'voters' });
  });

  test('shortens long lists and long names', () => {
    const request = acquireRequestOf(['x'.repeat(100), 'y', 'z', 'w'], undefined, false);
    const message = messageOf({ reason: 'claims-max' }, { request });
    expect(message).toContain(`"${'x'.repeat(60)}"…, "y" and 2 more`);
  });
});

test('lostError() includes the names, token, reason and cause', () => {
  const cause = new Error('why');
  const error = lostError({ names: ['x', 'y'], token: 7 }, 'failed', { cause });
  expect(error).toMatchObject({ names: ['x', 'y'], token: 7, reason: 'failed', cause });
  expect(error.message).toMatch(/^Lost "x" and "y": /);
});
