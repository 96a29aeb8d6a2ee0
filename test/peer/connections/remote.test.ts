/**
 * When a remote peer is dialled again.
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

/** To a peer that is dialled at `url`, with the longest waits. */
function remoteOf(peer: string): Remote {
  const us = { id: peerId('a'), mesh: new CurrentMesh(resolveOptions({ lease: 1_000 })) };
  const remote = new Remote(peerId(peer), us, { monotonic: () => 0, random: () => 0.999_999 });
  remote.moveTo(`ws://${peer}:1`, 0);
  return remote;
}

/** How long it waits from `nowMs` on. */
function waitOf(remote: Remote, nowMs: number): number {
  return Math.round(remote.wakeAtMs - nowMs);
}

test('a peer that was away for long and refuses once is dialled again as after one refusal', () => {
  const remote = remoteOf('b');
  for (let dial = 0; dial < 12; dial += 1)
    remote.ended('failed', { code: 'timeout', detail: 'No answer' }, 0);
  expect(waitOf(remote, 0)).toBe(1_000);
  remote.refused(refused(false), cause, 0);
  expect(waitOf(remote, 0)).toBe(500);
});

test('a peer that goes on refusing is dialled ever less often', () => {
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
