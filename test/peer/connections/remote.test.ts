/**
 * When a remote peer is redialed.
 */

import { expect, test } from 'vitest';
import { Remote } from '../../../src/peer/connections/remote.ts';
import {
  type Refused,
  refuseUnauthenticated,
} from '../../../src/peer/handshake/handshake-refusals.ts';
import { CurrentMesh } from '../../../src/peer/options/current-mesh.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';

const cause = { code: 'other-service', detail: 'A frame of the link' } as const;

function refused(byUs: boolean): Refused {
  return { ...refuseUnauthenticated('malformed', 'A frame of the link', peerId('b')), byUs };
}

/** Returns a `Remote` that has a URL, and whose jitter always picks the longest delay. */
function remoteOf(peer: string): Remote {
  const us = { id: peerId('a'), mesh: new CurrentMesh(resolveOptions({ lease: 1_000 })) };
  const remote = new Remote(peerId(peer), us, { monotonic: () => 0, random: () => 0.999_999 });
  remote.moveTo(`ws://${peer}:1`, 0);
  return remote;
}

/** Returns the delay from `nowMs` until the next dial. */
function waitOf(remote: Remote, nowMs: number): number {
  return Math.round(remote.wakeAtMs - nowMs);
}

test('earlier failed dials do not lengthen the redial delay after a first refusal', () => {
  const remote = remoteOf('b');
  for (let dial = 0; dial < 12; dial += 1)
    remote.ended('failed', { code: 'timeout', detail: 'No answer' }, 0);
  expect(waitOf(remote, 0)).toBe(1_000);
  remote.refused(refused(false), cause, 0);
  expect(waitOf(remote, 0)).toBe(500);
});

test('the redial delay grows while a peer keeps refusing', () => {
  const remote = remoteOf('b');
  const waits = Array.from({ length: 6 }, () => {
    remote.refused(refused(true), cause, 0);
    return waitOf(remote, 0);
  });
  expect(waits).toEqual([500, 1_000, 2_000, 4_000, 8_000, 10_000]);
  remote.ended('failed', { code: 'timeout', detail: 'No answer' }, 0);
  remote.refused(refused(true), cause, 0);
  expect(waitOf(remote, 0)).toBe(500);
});
