/**
 * A release that is too old is refused, and both sides name the release to upgrade to first
 * (rule 3.7). The refusal must cause neither split brain (rule 7.7) nor a repeated job (rule 15.8).
 */

import assert from 'node:assert/strict';
import { currentCli, DoctorMesh } from '../../support/doctor/doctor-mesh.ts';
import { type BuiltRelease, bundleCli, lastRelease } from '../../support/released.ts';
import { until } from '../../support/until.ts';

const lease = 3_000;
/** By this time, voters that overlook a refused voter have bootstrapped or recovered. */
const refusedMs = 3 * lease;
const grantMsMax = 30_000;
const upgradeStep = new RegExp(`Upgrade .* to lockmesh ${lastRelease.version} first`);

/** An old voter and an old member get no lock, while the current voters keep granting. */
export function requireOldPeersRefused({ entry: library }: BuiltRelease): Promise<void> {
  return withMesh('abc', async (mesh) => {
    await mesh.startReady('a', 'b');
    await Promise.all(['c', 'member'].map((id) => mesh.start(id, { library })));
    await requireNoGrant(mesh, 'c', 'member');
    await requireUpgradeStep(mesh, 'a', 'c', 'member');
    await requireGrant(mesh, 'b');
  });
}

/** A current voter and a current member get no lock, while the old voters keep granting. */
export function requireOldMeshRefused({ entry: library }: BuiltRelease): Promise<void> {
  return withMesh('abc', async (mesh) => {
    await Promise.all(['b', 'c'].map((id) => mesh.start(id, { library })));
    await requireGrant(mesh, 'b', 'before');
    await Promise.all(['a', 'member'].map((id) => mesh.start(id)));
    await requireNoGrant(mesh, 'a', 'member');
    await requireUpgradeStep(mesh, 'a', 'b', 'member');
    await requireGrant(mesh, 'b');
  });
}

export async function requireOldCliRefused(release: BuiltRelease): Promise<void> {
  const cli = await bundleCli(release);
  await withMesh('a', async (mesh) => {
    await mesh.startReady('a');
    await requireCliRefused(mesh, cli);
    await requireUpgradeStep(mesh, 'a');
  });
}

/** Only the CLI names the step, because a peer reads no objection from an observer. */
export function requireCurrentCliRefused({ entry: library }: BuiltRelease): Promise<void> {
  return withMesh('a', async (mesh) => {
    await mesh.start('a', { library });
    await requireGrant(mesh, 'a');
    await requireCliRefused(mesh, currentCli);
  });
}

/** A deploy adds two voters to an old sole voter. They would be a quorum of their own list. */
export function requireNoBootstrap({ entry: library }: BuiltRelease): Promise<void> {
  return withMesh('abc', async (mesh) => {
    await mesh.start('a', { library, options: { voters: votersOf(mesh, 'a') } });
    await requireGrant(mesh, 'a');
    await Promise.all(['b', 'c'].map((id) => mesh.start(id)));
    await requireNoGrant(mesh, 'b', 'c');
    assert(await mesh.processOf('a').tell('holds', 'x'), 'The old voter lost its lock');
    await mesh.processOf('a').close();
    await requireGrant(mesh, 'b');
  });
}

/** Two voters restart with a shorter lease, which ends well before the old lock expires. */
export function requireNoRecovery({ entry: library }: BuiltRelease): Promise<void> {
  return withMesh('abc', async (mesh) => {
    const options = { lease: 10 * lease };
    await Promise.all([...'abc'].map((id) => mesh.start(id, { library, options })));
    await requireGrant(mesh, 'a', 'x', 2 * options.lease);
    await Promise.all(['b', 'c'].map((id) => mesh.crash(id)));
    await Promise.all(['b', 'c'].map((id) => mesh.start(id)));
    await requireNoGrant(mesh, 'b', 'c');
    assert(await mesh.processOf('a').tell('holds', 'x'), 'The old lock expired during the test');
    await mesh.processOf('a').close();
    await requireGrant(mesh, 'b', 'x', 2 * options.lease);
  });
}

/** Two of five voters are rolled back to a list of three, of which they would be a quorum. */
export function requireNoOldBootstrap({ entry: library }: BuiltRelease): Promise<void> {
  return withMesh('abcde', async (mesh) => {
    await mesh.startReady(...'abcde');
    await requireGrant(mesh, 'e');
    const rolledBack = { library, options: { voters: votersOf(mesh, 'abc') } };
    for (const id of 'ab') await mesh.restart(id, rolledBack);
    await requireNoGrant(mesh, 'a', 'b');
    assert(await mesh.processOf('e').tell('holds', 'x'), 'The current mesh lost its lock');
    await requireGrant(mesh, 'd', 'after');
  });
}

/** The two members never connect to each other, and the old one keeps no job records. */
export function requireSingleRuns(refused: BuiltRelease, last: BuiltRelease): Promise<void> {
  return withMesh('abc', async (mesh) => {
    await Promise.all([...'abc'].map((id) => mesh.start(id, { library: last.entry })));
    await Promise.all([mesh.start('old', { library: refused.entry }), mesh.start('new')]);
    for (const id of ['old', 'new']) await requireGrant(mesh, id, id);
    const fire = (id: string, due: number) => mesh.processOf(id).tell('fire', due);
    const first = Date.now();
    for (const [due, order] of [
      [first, ['old', 'new']],
      [first + 1, ['new', 'old']],
    ] as const) {
      const runners: string[] = [];
      for (const id of order) if (await fire(id, due)) runners.push(id);
      assert.deepEqual(runners, ['old'], `With the calls in the order ${order}`);
    }
    assert.match((await mesh.processOf('new').tell('warnings')).join('\n'), /^job-skipped/m);
    await mesh.processOf('old').close();
    await until('the current member runs the job', () => fire('new', Date.now()), grantMsMax);
  });
}

/** @param voters one letter for each voter */
async function withMesh(voters: string, play: (mesh: DoctorMesh) => Promise<void>): Promise<void> {
  const mesh = await DoctorMesh.create([...voters]);
  mesh.options = { lease, members: true };
  try {
    await play(mesh);
  } finally {
    await mesh.close();
  }
}

function votersOf(mesh: DoctorMesh, ids: string): Record<string, string> {
  return Object.fromEntries(Object.entries(mesh.voters).filter(([id]) => ids.includes(id)));
}

function requireGrant(mesh: DoctorMesh, id: string, name = 'x', msMax = grantMsMax): Promise<void> {
  return until(`${id} gets a lock`, () => mesh.processOf(id).tell('take', name, lease), msMax);
}

/** Repeats the calls, because a peer without a quorum rejects them before their timeout. */
async function requireNoGrant(mesh: DoctorMesh, ...ids: string[]): Promise<void> {
  const end = performance.now() + refusedMs;
  const ask = (id: string) => mesh.processOf(id).tell('take', 'x', lease);
  await until('the refusal has lasted', async () => {
    const granted = await Promise.all(ids.map(ask));
    assert(!granted.includes(true), `${ids[granted.indexOf(true)]} got the lock`);
    return performance.now() > end;
  });
}

async function requireUpgradeStep(mesh: DoctorMesh, ...ids: string[]): Promise<void> {
  for (const id of ids) {
    const text = (await mesh.processOf(id).tell('warnings')).join('\n');
    assert.match(text, upgradeStep, `${id} names no upgrade step in these warnings:\n${text}`);
  }
}

async function requireCliRefused(mesh: DoctorMesh, cli: string): Promise<void> {
  for (const command of ['status', 'doctor']) {
    const { exitCode, stdout, stderr } = await mesh.run(cli, command);
    const text = `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
    assert.notEqual(exitCode, 0, text);
    assert.match(text, upgradeStep, `${command} names no upgrade step: ${text}`);
  }
}
