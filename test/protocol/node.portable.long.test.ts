/** Tests the behavior of `Node` that a driver may rely on. */

import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { stampAt } from '../../src/protocol/model/clock.ts';
import { claimsOf } from '../support/claims-of.ts';
import { nodeOptions } from '../support/node-options.ts';
import {
  claimId,
  defaultLimits,
  generation,
  type Input,
  incarnation,
  type Limits,
  leaseTimeMs,
  lookNumber,
  type Message,
  Node,
  type Output,
  type Prepare,
  peerId,
  roundId,
  roundNumber,
  sessionNumber,
  stamp,
  type Vote,
} from '../support/protocol.ts';
import { acquire, at, prepareOf } from '../support/samples.ts';

const options = nodeOptions({ prepareTimeoutMs: 300, quorum: 1, voters: [peerId('a')] });

const types = (outputs: readonly Output[]): string[] => outputs.map(({ type }) => type);

describe('Node', () => {
  test('grants a lock immediately in a single-peer mesh', () => {
    const node = new Node(options, at(1));
    expect(types(node.step(acquire(1, 'x'), at(1)))).toContain('granted');
    expect(node.holds(claimId(1), at(1_000_000))).toBe(true);
    expect(node.nextWake()).toBeUndefined();
  });

  test('emits nothing for a released claim, even if an expiry grants it in that step', () => {
    const node = new Node(options, at(1));
    node.step({ ...acquire(1, 'x'), maxHoldMs: 100 }, at(1));
    node.step(acquire(2, 'x'), at(2));
    const outputs = node.step({ type: 'release', claim: claimId(2) }, at(200));
    expect(outputs).toEqual([{ type: 'lost', claim: 1, reason: 'max-hold' }]);
    expect(claimsOf(node)).toEqual([]);
  });

  test('ignores the release of an unknown claim and the closing of an unknown link', () => {
    const node = new Node(options, at(1));
    node.step({ type: 'wake' }, at(1));
    expect(node.step({ type: 'release', claim: claimId(9) }, at(2))).toEqual([]);
    expect(node.step({ type: 'link-down', peer: peerId('b') }, at(3))).toEqual([]);
  });

  test('tolerates early, late and repeated wake-ups', () => {
    const node = new Node(options, at(1));
    node.step(acquire(1, 'x'), at(1));
    node.step({ ...acquire(2, 'x'), timeoutMs: 100 }, at(2));
    expect(node.step({ type: 'wake' }, at(50))).toEqual([]);
    // The last refresh (rule 5.12) is due first.
    expect(node.nextWake()).toBe(92);
    expect(node.step({ type: 'wake' }, at(95))).toEqual([]);
    expect(node.nextWake()).toBe(102);
    expect(types(node.step({ type: 'wake' }, at(5_000)))).toEqual(['failed']);
    expect(node.step({ type: 'wake' }, at(5_000))).toEqual([]);
  });

  test('requests no wake-up for the timeout of a granted or released claim', () => {
    const node = new Node(options, at(1));
    node.step({ ...acquire(1, 'x'), timeoutMs: 1_000 }, at(1));
    node.step({ ...acquire(2, 'x'), timeoutMs: 1_000 }, at(2));
    node.step({ type: 'release', claim: claimId(2) }, at(3));
    expect(node.nextWake()).toBeUndefined();
  });

  test('emits no frame or unlink for an old link in the step that replaces it', () => {
    for (const later of [400, 600]) {
      const { node } = meshOfThree();
      node.step({ type: 'flush' }, at(4));
      const input: Input = { type: 'link-up', peer: peerId('b'), incarnation: incarnation(1) };
      // By then, the old link is due for a keep-alive, or has been unresponsive for too long.
      const about = node.step(input, at(later)).filter((output) => speaksOf(output, 'b'));
      expect(types(about)).not.toContain('frame');
      expect(types(about)).not.toContain('unlink');
    }
  });

  test('buffers messages for a full link, and sends them once the link has drained', () => {
    const { node } = meshOfThree();
    node.step({ type: 'flush' }, at(4));
    node.step(acquire(1, 'x'), at(10));
    const full = [peerId('b')];
    const sent = node.step({ type: 'flush', full }, at(11));
    expect([lastSentTo(sent, 'b'), lastSentTo(sent, 'c')?.type]).toEqual([undefined, 'prepare']);
    expect(node.unsent).toBe(true);
    const drained = node.step({ type: 'flush' }, at(12));
    expect([lastSentTo(drained, 'b')?.type, lastSentTo(drained, 'c')]).toEqual([
      'prepare',
      undefined,
    ]);
    expect(node.unsent).toBe(false);
  });

  test('detects unresponsive voters even while messages wait for full links', () => {
    const { node } = meshOfThree();
    node.step({ type: 'flush' }, at(4));
    node.step(acquire(1, 'x'), at(10));
    const flush = { type: 'flush', full: [peerId('b'), peerId('c')] } as const;
    const outputs = [...node.step(flush, at(10))];
    for (let ms = 10; ms < 400; ms = node.nextWake() ?? 400) {
      outputs.push(...node.step({ type: 'wake' }, at(ms)), ...node.step(flush, at(ms)));
    }
    const failure = expect.objectContaining({ reason: 'no-quorum' });
    expect(outputs).toContainEqual({ type: 'failed', claim: 1, failure });
  });

  test('restarts the reply timeout of later rounds when a voter replies to the oldest', () => {
    const { node, hear } = meshOfThree();
    for (const claim of [1, 2, 3]) node.step(acquire(claim, `${claim}`), at(10));
    node.step({ type: 'flush' }, at(10));
    const failed: unknown[] = [];
    for (let ms = 20; ms <= 600; ms += 10) {
      const round = roundNumber(1);
      const answer: Message = { type: 'queued', round, ahead: 1, holders: [], floor: stamp(0) };
      if (ms === 250) hear('b', [answer], ms);
      for (const output of node.step({ type: 'wake' }, at(ms))) {
        if (output.type === 'failed') failed.push([output.claim, output.failure.reason, ms]);
      }
    }
    expect(failed).toEqual([
      [2, 'no-quorum', 550],
      [3, 'no-quorum', 550],
    ]);
  });

  test('closes a full link if its backlog exceeds what a new link would carry', () => {
    const { node } = meshOfThree({ ...defaultLimits, claimsMax: 10, entriesMax: 10 });
    const full = [peerId('b')];
    const outputs: Output[] = [];
    for (const [index, name] of [...'abcdefghijk'].entries()) {
      node.step(acquire(index + 1, name), at(10));
      node.step({ type: 'release', claim: claimId(index + 1) }, at(10));
      outputs.push(...node.step({ type: 'flush', full }, at(10)));
    }
    const unlinked = outputs.filter(({ type }) => type === 'unlink');
    expect(unlinked).toEqual([{ type: 'unlink', peer: 'b', reason: 'slow' }]);
    expect(node.unsent).toBe(false);
  });

  test('sends a committed PREPARE after the grant to a voter that refused the round', () => {
    const { node, hear } = meshOfThree();
    node.step(acquire(1, 'x'), at(10));
    hear('b', [{ type: 'refuse', round: roundNumber(1), reason: 'overloaded', holders: [] }]);
    const granted = hear('c', [voteFor(node)]);
    expect(types(granted)).toContain('granted');
    const sent = node.step({ type: 'flush' }, at(20));
    expect(lastSentTo(granted, 'b')).toMatchObject({ type: 'prepare', round: 1, committed: true });
    expect(lastSentTo(sent, 'c')).toMatchObject({ type: 'commit', round: 1 });
  });

  test('retries a voter that refused a claim as overloaded', () => {
    const { node, hear } = meshOfThree();
    node.step(acquire(1, 'x'), at(10));
    const round = roundNumber(1);
    hear('c', [{ type: 'queued', round, ahead: 1, holders: [], floor: stamp(0) }]);
    hear('b', [{ type: 'refuse', round, reason: 'overloaded', holders: [] }]);
    node.step({ type: 'flush' }, at(15));
    expect(lastSentTo(wakeUntil(node, 314), 'b')).toBeUndefined();
    const sent = wakeUntil(node, 315);
    expect(lastSentTo(sent, 'b')).toMatchObject({ type: 'prepare', round: 1, committed: false });
    expect(lastSentTo(sent, 'c')).toBeUndefined();
  });

  test('reads no other round when it retries an overloaded voter', () => {
    const { node, hear } = meshOfThree();
    node.step(acquire(1, 'x'), at(10));
    hear('c', [voteFor(node)], 10);
    node.step(acquire(2, 'y'), at(10));
    const round = roundNumber(2);
    hear('c', [{ type: 'queued', round, ahead: 9, holders: [], floor: stamp(0) }]);
    hear('b', [{ type: 'refuse', round, reason: 'overloaded', holders: [] }]);
    wakeUntil(node, 314);
    const held = node.tables.claims.held(claimId(1))?.round ?? assert.fail('x is not held');
    Object.defineProperty(held, 'replies', { get: () => assert.fail('the held round was read') });
    expect(lastSentTo(wakeUntil(node, 315), 'b')).toMatchObject({ type: 'prepare', round });
  });

  test('keeps a lock if a repeated vote lists a round that an earlier vote showed as ended', () => {
    const { node, hear } = meshOfThree();
    const after = [roundId(peerId('b'), incarnation(1), roundNumber(1))];
    node.step(acquire(1, 'x'), at(10));
    expect(types(hear('c', [{ ...voteFor(node), after }]))).not.toContain('granted');
    expect(types(hear('c', [{ ...voteFor(node), floor: stamp(1) }]))).toContain('granted');
    expect(types(hear('c', [{ ...voteFor(node), after, floor: stamp(1) }]))).not.toContain('lost');
    expect(node.holds(claimId(1), at(20))).toBe(true);
  });

  test('does not let later messages on the same link undo a refusal', () => {
    const { node, hear } = meshOfThree();
    node.step({ ...acquire(1, 'x'), patience: 'try' }, at(10));
    const round = roundNumber(1);
    hear('b', [{ type: 'refuse', round, reason: 'busy', holders: [] }]);
    hear('b', [{ type: 'inquire', round, generation: generation(1) }]);
    hear('b', [{ type: 'queued', round, ahead: 1, holders: [], floor: stamp(0) }]);
    const outputs = hear('c', [{ type: 'refuse', round, reason: 'busy', holders: [] }]);
    expect(outputs).toContainEqual(
      expect.objectContaining({ failure: expect.objectContaining({ reason: 'busy' }) }),
    );
  });

  test('fails a claim with `no-quorum` if every other reachable voter is overloaded', () => {
    const { node, hear } = meshOfThree();
    node.step({ type: 'link-down', peer: peerId('c') }, at(9));
    node.step(acquire(1, 'x'), at(10));
    node.step({ type: 'flush' }, at(10));
    hear('b', [{ type: 'refuse', round: roundNumber(1), reason: 'overloaded', holders: [] }]);
    node.step({ type: 'flush' }, at(15));
    expect(wakeUntil(node, 310)).toContainEqual(
      expect.objectContaining({ failure: expect.objectContaining({ reason: 'no-quorum' }) }),
    );
  });

  test('refuses thousands of non-blocking claims in one frame without a stack overflow', () => {
    const voters = [peerId('a'), peerId('b')];
    const node = new Node({ ...options, quorum: 2, replicas: voters.length, voters }, at(1));
    const peer = peerId('b');
    node.step({ type: 'link-up', peer, incarnation: incarnation(1) }, at(2));
    const rounds = Array.from({ length: 5_000 }, (_, index) => prepare(index + 1));
    const messages: Message[] = [
      { type: 'hello', incarnation: incarnation(1), session: sessionNumber(1), recovering: false },
      ...rounds,
      { type: 'settled', incarnation: incarnation(1) },
    ];
    const head = { sequence: 1, stamp: leaseTimeMs(1), echo: leaseTimeMs(0), clock: stamp(9_999) };
    node.step({ type: 'frame', peer, frame: { ...head, messages } }, at(3));
    expect(node.sizes.entries).toBe(1);
  });

  test('closes a link if a token exceeds the clock value of its frame', () => {
    const node = new Node(
      { ...options, quorum: 2, replicas: 2, voters: [peerId('a'), peerId('b')] },
      at(1),
    );
    const peer = peerId('b');
    node.step({ type: 'link-up', peer, incarnation: incarnation(1) }, at(2));
    const messages: Message[] = [
      { type: 'hello', incarnation: incarnation(1), session: sessionNumber(1), recovering: false },
      { ...prepare(1), token: stamp(2 ** 53 - 1) },
    ];
    const head = { sequence: 1, stamp: leaseTimeMs(1), echo: leaseTimeMs(0), clock: stamp(9_999) };
    const outputs = node.step({ type: 'frame', peer, frame: { ...head, messages } }, at(3));
    expect(outputs).toEqual([{ type: 'unlink', peer, reason: 'stamp' }]);
  });

  test('does not mistake its own pause for unresponsive voters', () => {
    const { node } = meshOfThree();
    node.step(acquire(1, 'x'), at(10));
    node.step({ type: 'flush' }, at(10));
    // The wake-up is long overdue, so the node was paused. The pause counts as 75 of the 300 ms.
    expect(types(node.step({ type: 'wake' }, at(5_000)))).not.toContain('failed');
    expect(types(wakeUntil(node, 5_224))).not.toContain('failed');
    expect(types(wakeUntil(node, 5_225))).toContain('failed');
  });

  test('starts the reply timeout when the request is sent', () => {
    const { node } = meshOfThree();
    node.step(acquire(1, 'x'), at(10));
    node.step({ ...acquire(2, 'y'), patience: 'try' }, at(10));
    node.step({ type: 'look', look: lookNumber(1), name: null }, at(10));
    node.step({ type: 'flush' }, at(290));
    const endsBy = (ms: number) => types(wakeUntil(node, ms)).filter((type) => type !== 'frame');
    expect(endsBy(589)).toEqual([]);
    expect(endsBy(590)).toEqual(['failed', 'failed', 'looked']);
  });

  describe.each([1, 10, 50, 200])('with a new claim in each event loop turn of %d ms', (turnMs) => {
    /** Returns the first turn in which the node emits a wanted output. No voter replies. */
    function turnOf(first: Input, isWanted: (output: Output) => boolean): number {
      const { node } = meshOfThree();
      node.step(first, at(10));
      for (let turn = 1; turn < 2_000; turn += 1) {
        const outputs = [
          ...node.step(acquire(1 + turn, `order ${turn}`), at(10 + (turn - 1) * turnMs)),
          ...node.step({ type: 'flush' }, at(10 + turn * turnMs)),
          ...node.step({ type: 'wake' }, at(10 + turn * turnMs)),
        ];
        if (outputs.some(isWanted)) return turn;
      }
      return Infinity;
    }

    const countedMs = Math.min(turnMs, 75);

    test.each<Input>([
      acquire(1, 'x'),
      { ...acquire(1, 'x'), patience: 'try' },
      { type: 'look', look: lookNumber(1), name: null },
    ])('times out a request that gets no replies: $type $patience', (question) => {
      const isEnd = (it: Output) =>
        it.type === 'looked' || (it.type === 'failed' && it.claim === 1);
      expect(turnOf(question, isEnd)).toBe(1 + Math.ceil(300 / countedMs));
    });

    test('closes an unresponsive link', () => {
      const turn = turnOf({ type: 'wake' }, ({ type }) => type === 'unlink');
      expect(turn).toBeLessThanOrEqual(Math.ceil(options.leaseMs / countedMs));
    });
  });

  test('does not time out a claim before it has read the frames that have arrived', () => {
    const { node, hear } = meshOfThree();
    node.step({ ...acquire(1, 'x'), timeoutMs: 100 }, at(10));
    node.step({ type: 'flush' }, at(10));
    expect(types(node.step(acquire(2, 'y'), at(300)))).not.toContain('failed');
    expect(types(hear('b', [voteFor(node)], 300))).toContain('granted');
  });
});

describe('tickets', () => {
  const peer = peerId('b');
  const voters = [peerId('a'), peer];

  test('a burst of tickets does not put a clock so far ahead that its link is closed', () => {
    const options = nodeOptions({ leaseMs: 10_000, maxClockAheadMs: 1_000, voters });
    const node = new Node(options, at(1));
    for (let claim = 1; claim <= 150_000; claim += 1) {
      node.step(acquire(claim, 'x'), at(1));
      node.step({ type: 'release', claim: claimId(claim) }, at(1));
    }
    node.step({ type: 'link-up', peer, incarnation: incarnation(1) }, at(2));
    const [sent] = node.step({ type: 'flush' }, at(2));
    assert(sent?.type === 'frame');
    const other = new Node({ ...options, id: peer }, at(1));
    other.step({ type: 'link-up', peer: peerId('a'), incarnation: incarnation(1) }, at(2));
    const heard = other.step({ type: 'frame', peer: peerId('a'), frame: sent.frame }, at(2));
    expect(heard.map(({ type }) => type)).not.toContain('unlink');
  });

  test('claims that waited for a quorum start with tickets and tokens in the same order', () => {
    const node = new Node(nodeOptions({ voters }), at(1));
    node.step(acquire(1, 'x'), at(1));
    node.step(acquire(2, 'x'), at(1));
    meet(node, 'b');
    const messages = node.step({ type: 'flush' }, at(4)).flatMap((output) => {
      return output.type === 'frame' ? output.frame.messages : [];
    });
    const prepares = messages.filter((message) => message.type === 'prepare');
    expect(prepares.map(({ round }) => round)).toEqual([1, 2]);
    for (const { ticket, token } of prepares) {
      expect(ticket).toBe(token);
      expect(ticket).toBeGreaterThan(stampAt(at(2).wall));
    }
    const [first = stamp(0), second = stamp(0)] = prepares.map(({ ticket }) => ticket);
    // Consecutive claims on one name take adjacent stamps (rule 5.9).
    expect(second - first).toBe(1);
  });
});

/** Wakes the node at each time that it requests, up to `ms`. */
function wakeUntil(node: Node, ms: number): Output[] {
  const outputs: Output[] = [];
  for (let due = node.nextWake(); due !== undefined && due <= ms; due = node.nextWake()) {
    outputs.push(...node.step({ type: 'wake' }, at(due)), ...node.step({ type: 'flush' }, at(due)));
  }
  return outputs;
}

/** Links a voter that is not in recovery, and delivers its HELLO and SETTLED. */
function meet(node: Node, id: string): void {
  const peer = peerId(id);
  const of = incarnation(1);
  node.step({ type: 'link-up', peer, incarnation: of }, at(2));
  const messages: Message[] = [
    { type: 'hello', incarnation: of, session: sessionNumber(1), recovering: false },
    { type: 'settled', incarnation: of },
  ];
  const head = { sequence: 1, stamp: leaseTimeMs(1), echo: leaseTimeMs(0), clock: stamp(0) };
  node.step({ type: 'frame', peer, frame: { ...head, messages } }, at(3));
}

/** Returns a PREPARE on x. Round 1 is committed, and all other rounds are non-blocking. */
function prepare(round: number): Prepare {
  return prepareOf(round, round === 1 ? { committed: true } : { patience: 'try' });
}

/** Returns node a, linked to the voters b and c, and a function that delivers their messages. */
function meshOfThree(limits: Limits = defaultLimits): {
  readonly node: Node;
  readonly hear: (from: string, messages: readonly Message[], ms?: number) => readonly Output[];
} {
  const voters = [peerId('a'), peerId('b'), peerId('c')];
  const node = new Node({ ...options, limits, quorum: 2, replicas: voters.length, voters }, at(1));
  meet(node, 'b');
  meet(node, 'c');
  const sequences = new Map<string, number>();
  const hear = (from: string, messages: readonly Message[], ms = 15): readonly Output[] => {
    const sequence = (sequences.get(from) ?? 1) + 1;
    sequences.set(from, sequence);
    const clock = stampAt(at(1_000).wall);
    const head = { sequence, stamp: leaseTimeMs(sequence), echo: leaseTimeMs(5), clock };
    return node.step({ type: 'frame', peer: peerId(from), frame: { ...head, messages } }, at(ms));
  };
  return { node, hear };
}

/** Returns an unconditional vote for the node's first claim. */
function voteFor(node: Node): Vote {
  const token = claimsOf(node)[0]?.token ?? stamp(0);
  const [round, given] = [roundNumber(1), generation(1)];
  return { type: 'vote', round, generation: given, token, after: [], floor: stamp(0) };
}

function speaksOf(output: Output, peer: string): boolean {
  if (output.type === 'frame') return output.to === peer;
  return output.type === 'unlink' && output.peer === peer;
}

function lastSentTo(outputs: readonly Output[], peer: string): Message | undefined {
  const frames = outputs.flatMap((output) => (output.type === 'frame' ? [output] : []));
  return frames.findLast(({ to }) => to === peer)?.frame.messages.at(-1);
}
