/**
 * Tests that each event reads only a few entries, however many claims wait for one name. The tests
 * count reads instead of measuring time.
 */

import { describe, expect, test } from 'vitest';
import type { Resource } from '../../support/protocol.ts';
import { now, senderOf, VoterRig } from './voter-rig.ts';

/** A voter with a queue for one name. */
class Crowd extends VoterRig {
  constructor() {
    super({ waitersMax: 20_000 });
  }

  /** @param lateMs how many positions earlier the ticket is than the claim's arrival order */
  join(mode: Resource['mode'] = 'exclusive', lateMs: number = 0): void {
    const ticket = 1_000 + 10 * (this.next - lateMs);
    this.ask(this.next, { resources: [{ name: 'x', mode }], ticket });
  }

  /** Replies to each INQUIRE with YIELD, newest first, until none is left. */
  giveAllBack(): void {
    let answered = 0;
    while (answered < this.said.length) {
      const asked = this.said.slice(answered).reverse();
      answered = this.said.length;
      for (const message of asked) {
        if (message.type !== 'inquire') continue;
        this.voter.onYield(senderOf('b'), { ...message, type: 'yield' }, now);
      }
    }
  }

  /** Returns the IDs of the newest rounds, which are first in priority if tickets decrease. */
  newest(count: number): string[] {
    const rounds = Array.from({ length: count }, (_, index) => this.next - 1 - index);
    return rounds.map((round) => `b/1/${round.toString(36)}`);
  }
}

function crowdOf(waiters: number, mode: Resource['mode'] = 'exclusive'): Crowd {
  const crowd = new Crowd();
  for (let waiter = 0; waiter < waiters; waiter += 1) crowd.join(mode);
  return crowd;
}

/** Grants and releases the first twenty rounds, and adds a new waiter after each. */
function turns(crowd: Crowd): void {
  for (let round = 1; round <= 20; round += 1) {
    crowd.commit(round);
    crowd.release(round);
    crowd.join();
  }
}

describe('With 10,000 waiters', () => {
  test('a grant takes hardly more reads than with 10', () => {
    const few = crowdOf(10);
    const many = crowdOf(10_000);
    const looks = many.looksOf(() => turns(many));
    // The reply to a new waiter lists the holders, so the voter also reads the first entries.
    expect(looks).toBeLessThan(few.looksOf(() => turns(few)) + 20 * 48);
    expect(few.looks).toBeGreaterThan(20);
    expect(many.lastVote(20)).toMatchObject({ after: [] });
  });

  test('aborting a claim in the middle of the queue takes few reads', () => {
    const crowd = crowdOf(10_000);
    const looks = crowd.looksOf(() => {
      for (let round = 5_000; round < 5_020; round += 1) crowd.abort(round);
    });
    expect(looks).toBeLessThan(20 * 40);
  });

  test('a late claim passes entries without a vote in few steps, and sends no INQUIRE', () => {
    const crowd = crowdOf(10_000);
    const looks = crowd.looksOf(() => {
      for (let late = 0; late < 100; late += 1) crowd.join('exclusive', 5_000);
    });
    // Only the first claim needs a long search, because the others are inserted near it.
    expect(looks).toBeLessThan(7 * 5_000 + 100 * 200);
    expect(crowd.told('inquire')).toEqual([]);
    const back = crowd.looksOf(() => crowd.join('exclusive'));
    expect(back).toBeLessThan(100);
  });

  test('only waiters with a vote receive INQUIRE', () => {
    const crowd = new Crowd();
    const looks = crowd.looksOf(() => {
      // Each has the smallest ticket so far.
      for (let turn = 0; turn < 10_000; turn += 1) crowd.join('exclusive', 2 * turn);
      crowd.giveAllBack();
    });
    expect(looks).toBeLessThan(10_000 * 100);
    const asked = crowd.told('inquire');
    expect(asked.length).toBe(9);
    expect(crowd.said.length).toBeLessThan(10_000 + 300);
    const votes = crowd.said.filter(({ type }) => type === 'vote');
    expect(votes.at(-1)).toMatchObject({ after: crowd.newest(8) });
    expect(votes.length).toBeLessThan(9 * 9);
  });

  test('a late claim with the oldest ticket sends one INQUIRE to each waiter with a vote', () => {
    const crowd = crowdOf(100);
    crowd.join('exclusive', 1_000);
    crowd.giveAllBack();
    const asked = crowd.told('inquire');
    expect(asked).toHaveLength(9);
    crowd.release(101);
    turns(crowd);
    expect(crowd.told('inquire')).toHaveLength(9);
  });

  test('readers that release one by one take few reads each, with a writer behind them', () => {
    const crowd = crowdOf(10_000, 'shared');
    crowd.join();
    const looks = crowd.looksOf(() => {
      for (let round = 1; round <= 100; round += 1) {
        crowd.commit(round);
        crowd.release(round);
      }
    });
    expect(looks).toBeLessThan(100 * 60);
  });
});

describe.each([
  { readers: 'hold the lock', terms: { committed: true }, isBehindWriter: false },
  { readers: 'may cache it', terms: { committed: true, lingers: true }, isBehindWriter: false },
  { readers: 'are undecided', terms: {}, isBehindWriter: false },
  { readers: 'wait for a writer', terms: {}, isBehindWriter: true },
])('Behind 2,000 readers that $readers', ({ terms, isBehindWriter }) => {
  function readersOf(count: number): Crowd {
    const crowd = new Crowd();
    if (isBehindWriter) crowd.ask(1, { committed: true, ticket: 1 });
    const resources = [{ name: 'x', mode: 'shared' }] as const;
    for (let left = count; left > 0; left -= 1) {
      crowd.ask(crowd.next, { ...terms, resources, ticket: 10_000 + crowd.next });
    }
    return crowd;
  }

  test.each([
    ['wait', 'younger', 20_000],
    ['wait', 'older', 10],
    ['try', 'younger', 20_000],
    ['try', 'older', 10],
  ] as const)('only the first writer reads them all: %s, %s', (patience, _, ticket) => {
    const crowd = readersOf(2_000);
    const write = (): void => crowd.ask(crowd.next, { patience, ticket: ticket + crowd.next }, 'c');
    write();
    const looks = crowd.looksOf(() => {
      for (let writers = 0; writers < 100; writers += 1) write();
    });
    expect(looks).toBeLessThan(100 * 300);
  });
});
