/**
 * The exact wire format: wire.txt contains the bytes of a sample of every message. Changing these
 * bytes changes the protocol. In that case, raise `max` in src/protocol/wire/version.ts, add a line
 * to its history, and update the snapshot with `npx vitest run test/peer/codec/wire.test.ts -u`.
 */

import { expect, test } from 'vitest';
import { encodeFrame, parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { describeFrame, describeMessage } from '../../../src/sim/trace/describe.ts';
import {
  type Frame,
  generation,
  type Hop,
  incarnation,
  leaseTimeMs,
  lookNumber,
  type Message,
  peerId,
  protocolVersions,
  type RoundInfo,
  roundId,
  roundNumber,
  sessionNumber,
  stamp,
} from '../../support/protocol.ts';

const round = roundNumber(7);
const token = stamp(1_234_567_890_123);
const of = incarnation(1_750_000_000_000);
const holders = [{ peer: peerId('b'), heldForMs: 300 }];

const sights: readonly RoundInfo[] = [
  {
    peer: peerId('b'),
    incarnation: of,
    round,
    resources: [{ name: 'x', mode: 'shared' }],
    heldForMs: 300,
    isStealing: false,
    ticket: stamp(1_234_567_890_000),
    token,
  },
  {
    peer: peerId('c'),
    incarnation: of,
    round,
    resources: [{ name: 'x', mode: 'exclusive' }],
    heldForMs: null,
    isStealing: true,
    ticket: token,
    token,
  },
];

const origin = roundId(peerId('b'), of, roundNumber(40));

const path: readonly Hop[] = [
  {
    peer: peerId('c'),
    incarnation: of,
    round,
    via: roundNumber(6),
    voter: peerId('a'),
    holds: ['x'],
    wants: ['y', 'grüße'],
  },
  {
    peer: peerId('b'),
    incarnation: of,
    round: roundNumber(40),
    via: roundNumber(40),
    voter: peerId('b'),
    holds: [],
    wants: ['x'],
  },
];

const configuration = {
  allowSteal: false,
  leaseMs: 10_000,
  maxClockDrift: 0.01,
  members: true,
  quorum: 2,
  replicas: 2,
  voters: [peerId('a'), peerId('b')],
  addresses: ['ws://a', 'ws://b'],
};

const state = {
  type: 'state',
  origin: 7,
  epoch: 2,
  configuration,
  promised: 33,
  hasAcknowledged: true,
  session: sessionNumber(3),
} as const;

const record = { token: stamp(9), serial: 2, value: 'v', keepMs: 500, isHistory: true, ageMs: 7 };

/** The type requires an entry for every message type. */
const samples: { readonly [Type in Message['type']]: readonly Extract<Message, { type: Type }>[] } =
  {
    hello: [
      { type: 'hello', incarnation: of, session: sessionNumber(3), recovering: true },
      { type: 'hello', incarnation: of, session: sessionNumber(0), recovering: false },
    ],
    state: [
      { ...state, ballot: 0, target: null, isBound: false, hasAccepted: false },
      { ...state, ballot: 33, target: configuration, isBound: true, hasAccepted: true },
      {
        ...{ ...state, ballot: 0, target: null, isBound: false, hasAccepted: false },
        ...{ foundedAt: 4_096_001, decidedAt: 4_096_032 },
        fixed: {
          wish: configuration,
          isRecovering: true,
          isStranded: false,
          isSaved: true,
          isDrained: false,
        },
      },
    ],
    settled: [{ type: 'settled', incarnation: of }],
    recovered: [{ type: 'recovered' }],
    live: [
      { type: 'live', first: roundNumber(1), last: roundNumber(9), rounds: [round] },
      { type: 'live', first: roundNumber(1), last: roundNumber(9), rounds: [] },
    ],
    contended: [{ type: 'contended', round }],
    revoke: [{ type: 'revoke', round, token: stamp(5) }],
    watch: [{ type: 'watch', incarnation: of, round }],
    probe: [
      { type: 'probe', round, origin, ticket: token, attempt: 0, path: [], passed: 0 },
      { type: 'probe', round, origin, ticket: token, attempt: 3, path, passed: 2 },
    ],
    chase: [
      { type: 'chase', round, isShared: false, origin, ticket: token, attempt: 3, path, passed: 1 },
      {
        type: 'chase',
        round,
        isShared: true,
        origin,
        ticket: token,
        attempt: 0,
        path: [],
        passed: 0,
      },
    ],
    look: [
      { type: 'look', look: lookNumber(2), name: 'x' },
      { type: 'look', look: lookNumber(3), name: null },
    ],
    view: [
      { type: 'view', look: lookNumber(2), sights, isLast: true, isCut: false },
      { type: 'view', look: lookNumber(3), sights: [], isLast: true, isCut: true },
    ],
    prepare: [
      {
        type: 'prepare',
        round,
        resources: [
          { name: 'x', mode: 'exclusive' },
          { name: 'grüße', mode: 'shared' },
        ],
        ticket: stamp(1_234_567_890_000),
        token,
        committed: false,
        patience: 'try',
        maxHoldMs: Number.POSITIVE_INFINITY,
        lingers: false,
        value: null,
      },
      {
        type: 'prepare',
        round,
        resources: [{ name: 'x', mode: 'exclusive' }],
        ticket: token,
        token,
        committed: true,
        patience: 'wait',
        maxHoldMs: 30_000,
        lingers: false,
        value: 'http://a',
      },
    ],
    observe: [
      { type: 'observe', name: 'x', isOn: true },
      { type: 'observe', name: 'grüße', isOn: false },
    ],
    leader: [
      { type: 'leader', name: 'x', token, leader: { peer: peerId('b'), value: 'http://b' } },
      { type: 'leader', name: 'x', token, leader: null },
      { type: 'leader', name: 'x', token: stamp(0), leader: null },
    ],
    vote: [
      {
        type: 'vote',
        round,
        generation: generation(12),
        token,
        after: [roundId(peerId('b'), of, roundNumber(40))],
        floor: stamp(0),
      },
    ],
    refuse: [
      { type: 'refuse', round, reason: 'busy', holders },
      { type: 'refuse', round, reason: 'overloaded', holders: [] },
    ],
    queued: [{ type: 'queued', round, ahead: 9, holders, floor: stamp(3) }],
    inquire: [{ type: 'inquire', round, generation: generation(12) }],
    yield: [{ type: 'yield', round, generation: generation(12) }],
    commit: [{ type: 'commit', round, token }],
    abort: [{ type: 'abort', round }],
    release: [{ type: 'release', round, token }],
    read: [{ type: 'read', request: 3, name: 'x', token: stamp(9) }],
    write: [{ type: 'write', request: 4, name: 'x', record }],
    record: [
      { type: 'record', request: 3, outcome: 'ok', record, hasOldPeer: false },
      { type: 'record', request: 4, outcome: 'stale', record: null, hasOldPeer: true },
      { type: 'record', request: 5, outcome: 'full', record: null, hasOldPeer: false },
      { type: 'record', request: 6, outcome: 'copy', record, hasOldPeer: false },
    ],
    offer: [
      { type: 'offer', isFirst: true },
      { type: 'offer', isFirst: false },
    ],
    fetch: [{ type: 'fetch' }],
    copy: [
      { type: 'copy', slots: [{ name: 'x', promised: stamp(11), record }], ends: null },
      { type: 'copy', slots: [{ name: 'y', promised: stamp(7), record: null }], ends: 'partial' },
      { type: 'copy', slots: [], ends: 'complete' },
    ],
    copied: [{ type: 'copied' }],
  };

const empty: Frame = {
  sequence: 5,
  stamp: leaseTimeMs(100_000),
  echo: leaseTimeMs(99_000),
  clock: token,
  messages: [],
};

test('the encoded frames match the snapshot in wire.txt', async () => {
  const frames = Object.values(samples).flatMap((messages) =>
    messages.map((message: Message): Frame => ({ ...empty, messages: [message] })),
  );
  const lines = [`version ${protocolVersions.max}`, ''];
  for (const frame of [empty, ...frames]) {
    const bytes = encodeFrame(frame);
    expect(parseFrame(bytes)).toEqual({ ok: true, frame });
    const [message] = frame.messages;
    lines.push(message === undefined ? describeFrame(frame) : describeMessage(message));
    lines.push(Buffer.from(bytes).toString('hex'), '');
  }
  await expect(lines.join('\n')).toMatchFileSnapshot('wire.txt');
});
