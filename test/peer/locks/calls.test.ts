/** `Calls`, on a fake core that grants a claim in the same step in which another is withdrawn. */

import { expect, test } from 'vitest';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import type { Calls } from '../../../src/peer/locks/calls.ts';
import { type ClaimId, claimId } from '../../../src/protocol/model/ids.ts';
import { callsOn } from './calls.ts';

/** Each release grants all open claims. */
class Core {
  readonly open = new Set<ClaimId>();
  readonly #granted = new Set<ClaimId>();
  readonly calls: Calls = callsOn((input) => {
    if (input.type === 'acquire') this.open.add(input.claim);
    if (input.type === 'release') this.#release(input.claim);
  });

  #release(claim: ClaimId): void {
    this.open.delete(claim);
    for (const other of this.open) this.grant(other, 1);
  }

  /** A new core has no claims. */
  restart(): void {
    this.open.clear();
    this.#granted.clear();
  }

  /** Grants each claim at most once, as a real core does. */
  grant(claim: ClaimId | undefined, token: number): void {
    if (claim === undefined) expect.unreachable('a claim that was asked for');
    if (this.#granted.has(claim)) return;
    this.#granted.add(claim);
    this.calls.onGranted(claim, token);
  }
}

test('an aborted acquireAny() rejects, and holds nothing', async () => {
  const core = new Core();
  const abort = new AbortController();
  const asked = core.calls.acquireAny(['x', 'y', 'z'], { signal: abort.signal });
  const reason = new Error('It was given up');
  abort.abort(reason);
  await expect(asked).rejects.toBe(reason);
  expect([...core.open]).toEqual([]);
  expect(core.calls).toMatchObject({ grants: { held: { size: 0 } }, waiting: { size: 0 } });
});

test('a granted acquireAny() holds exactly one lock', async () => {
  const core = new Core();
  const asked = core.calls.acquireAny(['x', 'y', 'z']);
  const [first] = core.open;
  core.grant(first, 1);
  await expect(asked).resolves.toMatchObject({ name: 'x' });
  expect([...core.open]).toEqual([first]);
  expect(core.calls).toMatchObject({ grants: { held: { size: 1 } }, waiting: { size: 0 } });
});

test('withdrawAll() rejects every call, and holds nothing', async () => {
  const core = new Core();
  const asked = [core.calls.acquireAny(['x', 'y']), core.calls.acquireAny(['z'])];
  const error = new PeerClosedError('The peer was closed');
  core.calls.withdrawAll(error);
  for (const each of asked) await expect(each).rejects.toBe(error);
  expect([...core.open]).toEqual([]);
  expect(core.calls).toMatchObject({ grants: { held: { size: 0 } }, waiting: { size: 0 } });
});

test('a grant for which no call waits is released', () => {
  const core = new Core();
  const unknown = claimId(99);
  core.open.add(unknown);
  core.grant(unknown, 1);
  expect([...core.open]).toEqual([]);
  expect(core.calls).toMatchObject({ grants: { held: { size: 0 } }, waiting: { size: 0 } });
});

test('a stopped core grants nothing, and waiting calls move to the next core', async () => {
  const core = new Core();
  const asked = [core.calls.acquire('x'), core.calls.acquire('x')];
  const [first, second] = core.open;
  core.grant(first, 1);
  core.calls.grants.loseAll('restarted');
  expect(core.calls).toMatchObject({ grants: { held: { size: 0 } }, waiting: { size: 1 } });
  core.restart();
  core.calls.onRestarted([]);
  expect([...core.open]).toEqual([second]);
  core.grant(second, 2);
  expect(await Promise.all(asked)).toMatchObject([{ token: 1 }, { token: 2 }]);
});
