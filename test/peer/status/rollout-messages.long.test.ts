/**
 * During a rolling update, each waiting peer reports which peers it waits for and why, in the same
 * words everywhere.
 */

import { describe, expect, test } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { observePeer } from '../../../src/tools/observer/observe-peer.ts';
import { findingsOf } from '../../../src/tools/report/findings.ts';
import { answered, observable } from '../../support/observed-mesh.ts';
import { leaseMs, Operator } from '../operator.ts';

/** One log for all peers. Each line begins with the id of its peer. */
function sharedLog(): { infos: string[]; warnings: string[]; options: PeerOptions } {
  const [infos, warnings]: [string[], string[]] = [[], []];
  const into = (lines: string[]) => (fields: object, message: string) => {
    lines.push(`${'peer' in fields ? fields.peer : ''}: ${message}`);
  };
  const logger = { debug() {}, info: into(infos), warn: into(warnings), error: into(warnings) };
  return { infos, warnings, options: { logger } };
}

/** Returns an operator whose peers respond to queries from `doctor`. */
function emptyMesh(hasDisks = false): Operator {
  const mesh = new Operator({ hasDisks });
  const runtimeOf = mesh.world.runtime.bind(mesh.world);
  mesh.world.runtime = (id, place) => runtimeOf(id, { ...place, ...observable });
  return mesh;
}

async function meshOf(ids: string, options: PeerOptions = {}, hasDisks = false): Promise<Operator> {
  const mesh = emptyMesh(hasDisks);
  await mesh.start(ids, ids, options);
  for (const id of ids) await mesh.untilReady(id);
  return mesh;
}

/** Returns the findings of `doctor` when it queries this peer. */
async function faultsAt(mesh: Operator, id: string): Promise<string[]> {
  const report = await answered(mesh.world, observePeer(mesh.peer(id)).report());
  return findingsOf(report).map(({ mend, urgent, what, why }) => {
    return `${urgent ? '✕' : '!'} ${what} ${why} ${mend}`;
  });
}

/** The cause of a `ready()` that times out now. */
async function whyNotReady(mesh: Operator, id: string): Promise<string> {
  const timeout = new AbortController();
  const ready = mesh.peer(id).ready({ signal: timeout.signal });
  const cause = ready.then(String, (error) => error.cause.message);
  await mesh.world.settle();
  timeout.abort(new DOMException('', 'TimeoutError'));
  return await cause;
}

describe('a normal rolling update', () => {
  test('that replaces one voter reports each next step, and causes no warning', async () => {
    const { infos, options, warnings } = sharedLog();
    const mesh = await meshOf('abc', options);
    await mesh.roll('d', 'abd', options);
    await mesh.world.advance(leaseMs);
    const added =
      'The "voters" option is [a b d] on d, but [a b c] in the active configuration. d is a ' +
      'member. 0 of 3 voters have the new options, but 2 are required. To apply the change, ' +
      'restart a and b with the new options, one at a time. Stop c after the change. To cancel ' +
      'the change, stop d.';
    expect(mesh.peer('d').status().rollout).toEqual({
      ...{ code: 'old-voters', blocking: false, message: added },
      ...{ voters: ['a', 'b', 'd'], waitingFor: ['a', 'b', 'c'] },
      differences: [{ name: 'voters', here: 'a b d', there: 'a b c' }],
    });
    expect(infos.filter((line) => line === `d: ${added}`)).toHaveLength(1);
    expect(await faultsAt(mesh, 'a')).toEqual([
      expect.stringContaining(`! ${added} a is process `),
    ]);

    await mesh.roll('a', 'abd', options);
    expect(await faultsAt(mesh, 'b')).toEqual([
      expect.stringMatching(
        /on a and d, .* 1 of 3 voters has .* restart b with the new options\. Stop c/,
      ),
    ]);
    expect(infos.join()).not.toContain('You can stop');

    await mesh.roll('b', 'abd', options);
    await mesh.outcome();
    expect(infos).toContain('b: Configuration epoch 2: the voters are a, b, d. You can stop c.');
    expect(infos.join()).not.toContain('You can stop d');
    expect(await faultsAt(mesh, 'a')).toEqual([
      expect.stringMatching(/^! c is no .* stop c\. c is process \d+\.$/),
    ]);

    await mesh.stop('c');
    await mesh.outcome();
    expect([...mesh.peers.values()].map((it) => it.status().rollout)).toEqual([null, null, null]);
    expect(await faultsAt(mesh, 'a')).toEqual([]);
    expect(warnings).toEqual([]);
  });

  test.each([false, true])('shows the new lease (state files: %s)', async (hasDisks) => {
    const { infos, options, warnings } = sharedLog();
    const mesh = await meshOf('abc', options, hasDisks);
    await mesh.roll('ab', 'abc', { ...options, lease: 1_000 });
    await mesh.outcome();
    for (const id of 'abc') {
      const change = 'the voters are a, b, c. The "lease" option is now 1000.';
      const line = `${id}: Configuration epoch 1: ${change}`;
      expect(infos).toContain(line);
    }
    expect(mesh.peer('c').status()).toMatchObject({ lease: 1_000, rollout: { code: 'outdated' } });
    expect(warnings).toEqual([]);
  });

  test('that turns members off waits for the voters that still have it on', async () => {
    const mesh = await meshOf('abc', { members: true });
    await mesh.roll('a', 'abc');
    expect(mesh.peer('a').status().rollout).toMatchObject({
      differences: [{ name: 'members', here: 'false', there: 'true' }],
      waitingFor: ['b', 'c'],
    });
  });
});

describe('a rolling update that cannot complete', () => {
  test('names a new voter that never starts', async () => {
    const mesh = await meshOf('abc');
    await mesh.roll('ab', 'abd');
    expect(await faultsAt(mesh, 'c')).toEqual([
      expect.stringMatching(
        /^! .* on a and b, .* Waiting for d\. Start d, or check the voter URLs/,
      ),
    ]);
  });

  test('causes one warning after 10 min', async () => {
    const { options, warnings } = sharedLog();
    const mesh = await meshOf('a', { lease: 600_000 });
    await mesh.roll('b', 'ab', { ...options, lease: 600_000 });
    await mesh.world.advance(590_000);
    expect(warnings).not.toContainEqual(expect.stringContaining('has been waiting'));
    await mesh.world.advance(60_000);
    expect(warnings.filter((line) => line.includes('has been waiting'))).toEqual([
      expect.stringMatching(
        /0 of 1 voter has .* restart a with the new options.* been waiting for 10 min\.$/,
      ),
    ]);
  });

  test('lists three different desired configurations separately', async () => {
    const mesh = await meshOf('abc');
    for (const [at, id] of [...'abc'].entries()) await mesh.roll(id, 'abc', { lease: 1_000 + at });
    expect(await faultsAt(mesh, 'a')).toEqual([
      expect.stringMatching(
        /^! .* 1000 on a, but 2000 in the active configuration\. .* restart b and c with/,
      ),
      expect.stringMatching(
        /^! .* 1001 on b, but 2000 in the active configuration\. .* restart a and c with/,
      ),
      expect.stringMatching(
        /^! .* 1002 on c, but 2000 in the active configuration\. .* restart a and b with/,
      ),
    ]);
  });

  test('suggests two steps for a list without a common voter', async () => {
    const { options, warnings } = sharedLog();
    const mesh = await meshOf('abc', options);
    await mesh.start('a', 'def', options);
    await mesh.world.advance(leaseMs);
    expect(warnings).toContainEqual(
      expect.stringMatching(/^a: Refused a connection from b .* replace the voters in two steps/),
    );
    expect(await faultsAt(mesh, 'b')).toEqual([
      expect.stringContaining('replace the voters in two steps'),
    ]);
  });

  test('warns of a different mesh that lists a voter of this one', async () => {
    const { options, warnings } = sharedLog();
    const mesh = await meshOf('abc', options);
    for (const id of 'de') mesh.world.network.cut(id, 'a');
    await mesh.start('de', 'ade');
    await mesh.untilReady('d');
    mesh.world.network.mend('a', 'd', 'e');
    await mesh.world.advance(3 * leaseMs);
    expect(warnings).toContainEqual(
      expect.stringMatching(/^a: Closed the connection to d because .* different mesh/),
    );
  });

  test('names a removed voter that has restarted as a member', async () => {
    const mesh = await meshOf('abc');
    await mesh.roll('dab', 'abd');
    await mesh.outcome();
    await mesh.roll('cabd', 'abd');
    await mesh.outcome();
    expect(await faultsAt(mesh, 'a')).toEqual([
      expect.stringMatching(/^! c is not .* stop c\. c is process \d+\.$/),
    ]);
  });
});

describe('a peer that cannot acquire locks', () => {
  test('promptly reports mixed options in a cold start, and promises no start time', async () => {
    const mesh = emptyMesh();
    for (const [at, id] of [...'abc'].entries()) {
      await mesh.start(id, 'abc', { lease: leaseMs + at, members: true });
    }
    await mesh.world.advance(100);
    expect(await whyNotReady(mesh, 'a')).toBe(
      'Peer a is not ready: the "lease" option is 2000 on a, but 2001 on b. The mesh cannot form ' +
        'because the options on a do not match those on b and c. Restart the voters with the ' +
        'same options',
    );
    expect(mesh.peer('a').health().message).toBe(
      '0 of 3 voters voting, 2 required: the peers have different mesh-wide options',
    );
    expect(await faultsAt(mesh, 'a')).toEqual([
      expect.stringContaining('a cannot acquire any locks'),
      expect.stringMatching(/^✕ The "lease" option .* same options\. a is process /),
    ]);
  });

  test('reports that a mesh without members cannot admit it while a voter is down', async () => {
    const { options, warnings } = sharedLog();
    const mesh = await meshOf('abc');
    await mesh.stop('c');
    await mesh.start('d', 'abd', options);
    const cure = 'Start c. Alternatively, restart a and b with the new voter list, one at a time';
    const call = mesh.peer('d').acquire('x', { timeout: 3_000 }).catch(String);
    expect(await mesh.world.run(call, 3_000)).toContain(cure);
    expect(await whyNotReady(mesh, 'd')).toContain(cure);
    expect(warnings).toEqual([expect.stringContaining(cure)]);
    expect(mesh.peer('d').status().voters[0]?.reason).toContain('has not admitted this peer');
    await mesh.start('a', 'abd');
    await mesh.start('b', 'abd');
    await mesh.untilReady('d');
  });

  test('reports which of its desired voters must start, and warns after 30 s', async () => {
    const { options, warnings } = sharedLog();
    const mesh = await meshOf('abc');
    await mesh.start('a', 'ade', options);
    await mesh.world.advance(33_000);
    const cure = 'Start d and e, or restart a with the active options';
    expect(await whyNotReady(mesh, 'a')).toContain(cure);
    expect(warnings).toEqual([expect.stringContaining(cure)]);
  });

  test('reports after a full shutdown that the new voters can form a mesh alone', async () => {
    const mesh = await meshOf('abc', {}, true);
    await mesh.world.run(mesh.peer('a').withLock('x', () => {}));
    await mesh.stop('abc');
    await mesh.start('a', 'ade');
    await mesh.world.advance(2 * leaseMs);
    await mesh.start('d', 'ade');
    await mesh.world.advance(100);
    expect(await whyNotReady(mesh, 'a')).toMatch(
      /Start b and c\. .* start a, d and e with identical/,
    );
    await mesh.untilReady('a');
  });

  test('blames only the missing voters in an ordinary cold start', async () => {
    const mesh = emptyMesh();
    await mesh.start('ab', 'abcde');
    await mesh.world.advance(3 * leaseMs);
    expect(mesh.peer('a').status().rollout).toBeNull();
    expect(await whyNotReady(mesh, 'a')).toMatch(/: 2 of 5 voters are available, .* Check c \(/);
  });
});
