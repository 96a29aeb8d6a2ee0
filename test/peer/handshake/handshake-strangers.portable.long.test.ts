/**
 * The handshake with unauthenticated clients: replayed, reflected, modified and malformed messages.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decode, encode } from '../../../src/peer/codec/codec.ts';
import { DialerHandshake, ListenerHandshake } from '../../../src/peer/handshake/handshake.ts';
import { handshakeBytesMax } from '../../../src/peer/handshake/handshake-messages.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import { a, b, meet, mesh, options, replay } from '../../support/handshake-meeting.ts';

describe('a replayed handshake', () => {
  test('does not authenticate to a listener', () => {
    const { fromDialler, listener } = meet();
    expect(listener?.state).toBe('linked');
    const step = replay(new ListenerHandshake(options('b')), fromDialler);
    expect(step).toMatchObject({ state: 'refused', refusal: { code: 'secret' } });
  });

  test('does not authenticate to a dialer', () => {
    const { fromListener } = meet();
    const step = replay(new DialerHandshake(options('a'), b), fromListener);
    expect(step).toMatchObject({ state: 'refused', refusal: { code: 'secret' } });
  });

  test('is refused if it reflects the messages of the peer itself', () => {
    const near = new DialerHandshake(options('a'), b);
    expect(near.receive(near.greeting).state).toBe('refused');
  });

  test('cannot use the proof of one role for the other role', () => {
    const near = new DialerHandshake(options('a'), b);
    const far = new ListenerHandshake(options('b'));
    const answer = arrayIn(far.receive(near.greeting).send);
    // An attacker sends the listener's proof as if it were the dialer's.
    const proveBody = encode([[], null]);
    const forged = encode(['lockmesh', 'prove', proveBody, answer[3]]);
    expect(far.receive(forged)).toMatchObject({ refusal: { code: 'secret' } });
  });

  test('is refused if a message was modified', () => {
    for (const index of [0, 1]) {
      const near = new DialerHandshake(options('a'), b);
      const far = new ListenerHandshake(options('b'));
      const answer = far.receive(near.greeting).send;
      if (index === 0) {
        const [word, kind, body, proofs] = arrayIn(answer);
        const greeting = arrayIn(body);
        const changed = encode([word, kind, encode([1, 1, 'b', 9_999, greeting[4]]), proofs]);
        expect(near.receive(changed)).toMatchObject({ refusal: { code: 'secret' } });
      } else {
        const proof = near.receive(answer ?? new Uint8Array(0)).send;
        const [word, kind, body, proofs] = arrayIn(proof);
        const [fields] = arrayIn(body);
        const changed = encode([word, kind, encode([fields, ['duplicate', 'x', null]]), proofs]);
        expect(far.receive(changed)).toMatchObject({ refusal: { code: 'secret' } });
      }
    }
  });
});

describe('an unauthenticated client', () => {
  const refuse = (code: string, newest: number | null) =>
    encode(['lockmesh', 'refuse', encode([code, 'Trust me', newest]), []]);

  test.each(['duplicate', 'stale-incarnation', 'mesh', 'crossing'])(
    'cannot refuse a dialer as %s before it has authenticated',
    (code) => {
      const near = new DialerHandshake(options('a'), b);
      expect(near.receive(refuse(code, 9_999))).toMatchObject({
        state: 'refused',
        authenticated: false,
        refusal: { code: 'malformed', newest: null },
      });
    },
  );

  test('cannot make a listener trust its refusal', () => {
    const near = new DialerHandshake(options('a'), b);
    const far = new ListenerHandshake(options('b'));
    far.receive(near.greeting);
    expect(far.receive(refuse('duplicate', 9_999))).toMatchObject({
      authenticated: false,
      refusal: { code: 'malformed', newest: null },
    });
  });

  test.each<[string, Uint8Array]>([
    ['nothing', new Uint8Array(0)],
    ['garbage', Buffer.from('GET / HTTP/1.1')],
    ['a different protocol', encode(['other', 'greet', new Uint8Array(0), []])],
    ['a later message', encode(['lockmesh', 'welcome', new Uint8Array(0), []])],
    ['a greeting without fields', encode(['lockmesh', 'greet', encode([]), []])],
    ['a malformed greeting', encode(['lockmesh', 'greet', Buffer.from('x'), []])],
    [
      'a short nonce',
      encode(['lockmesh', 'greet', encode([1, 1, 'a', 1, new Uint8Array(31)]), []]),
    ],
    ['a bad id', encode(['lockmesh', 'greet', encode([1, 1, 'ä', 1, new Uint8Array(32)]), []])],
    [
      'a bad incarnation',
      encode(['lockmesh', 'greet', encode([1, 1, 'a', 0, new Uint8Array(32)]), []]),
    ],
    [
      'too many proofs',
      encode(['lockmesh', 'greet', encode([]), Array(5).fill(new Uint8Array(32))]),
    ],
    ['too many bytes', encode(['lockmesh', 'greet', new Uint8Array(handshakeBytesMax), []])],
  ])('that sends %s is refused as malformed', (_, bytes) => {
    expect(new ListenerHandshake(options('b')).receive(bytes)).toMatchObject({
      state: 'refused',
      byUs: true,
      refusal: { code: 'malformed' },
    });
    expect(new DialerHandshake(options('a'), b).receive(bytes)).toMatchObject({
      state: 'refused',
      refusal: { code: 'malformed' },
    });
  });

  test('that claims to be too old is refused for its secret, so that no voter gives way', () => {
    const current = { versions: { min: 3, max: 4 } };
    const { dialler } = meet(current, { versions: { min: 1, max: 2 }, secrets: ['wrong secret'] });
    expect(dialler).toMatchObject({ authenticated: false, refusal: { code: 'secret' } });
  });

  test('learns neither the mesh name nor the voter ids from the responses', () => {
    const near = new DialerHandshake(options('a', { secrets: ['wrong secret'] }), b);
    const far = new ListenerHandshake(
      options('b', { mesh: { ...mesh, name: 'hidden', voters: [a, b, peerId('hidden-c')] } }),
    );
    const answer = far.receive(near.greeting).send;
    expect(Buffer.from(answer ?? []).includes('hidden')).toBe(false);
    const refusal = far.receive(encode(['lockmesh', 'prove', encode([]), []])).send;
    expect(Buffer.from(refusal ?? []).includes('hidden')).toBe(false);
  });

  test('cannot make a handshake throw or succeed, whatever it sends', () => {
    const { fromDialler, fromListener } = meet();
    const seeds = [...fromDialler, ...fromListener];
    const noise = fc.oneof(
      fc.uint8Array({ maxLength: 200 }),
      fc
        .tuple(fc.nat(seeds.length - 1), fc.array(fc.tuple(fc.nat(), fc.nat(255))))
        .map(([index, changes]) => {
          const bytes = Buffer.from(seeds[index] ?? []);
          for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
          return bytes;
        }),
    );
    let opened = 0;
    fc.assert(
      fc.property(fc.array(noise, { maxLength: 4 }), (messages) => {
        const sides = [new ListenerHandshake(options('b')), new DialerHandshake(options('a'), b)];
        for (const side of sides) {
          const step = replay(side, messages);
          expect(step?.state).not.toBe('linked');
          if (step?.state === 'open') opened++;
        }
      }),
      { numRuns: 3_000 },
    );
    expect(opened).toBeGreaterThan(0);
  });
});

function arrayIn(bytes: unknown): readonly unknown[] {
  const decoded = decode(bytes instanceof Uint8Array ? bytes : new Uint8Array(0));
  if (!decoded.ok || !Array.isArray(decoded.value)) throw new Error('Not an array');
  return decoded.value;
}
