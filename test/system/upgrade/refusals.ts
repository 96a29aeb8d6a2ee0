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

/** Only the CLI names the step, because a peer reads no refusal from an observer. */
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
    assert(await mesh.processOf('a').dispatch('holds', 'x'), 'The old voter lost its lock');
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
    assert(
      await mesh.processOf('a').dispatch('holds', 'x'),
      'The old lock expired during the test',
    );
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
    assert(await mesh.processOf('e').dispatch('holds', 'x'), 'The current mesh lost its lock');
    await requireGrant(mesh, 'd', 'after');
  });
}

/**
 * The two members never connect to each other, so voters of the last release admit only the one
 * that came first. Once it has closed, the other member joins, and repeats none of its runs.
 */
export async function requireSingleRuns(refused: BuiltRelease, last: BuiltRelease): Promise<void> {
  const setups = { old: { library: refused.entry }, new: {} };
  for (const [first, second] of [
    ['old', 'new'],
    ['new', 'old'],
  ] as const) {
    await withMesh('abc', async (mesh) => {
      const fire = (id: string, due: number) => mesh.processOf(id).dispatch('fire', due);
      await Promise.all([...'abc'].map((id) => mesh.start(id, { library: last.entry })));
      await mesh.start(first, setups[first]);
      await requireGrant(mesh, first, 'own');
      const due = Date.now();
      assert(await fire(first, due), `${first} did not run the job`);

      await mesh.start(second, setups[second]);
      await requireNoGrant(mesh, second);
      const warnings = (await mesh.processOf(second).dispatch('warnings')).join('\n');
      assert.match(warnings, /two minor releases apart/);

      await mesh.processOf(first).close();
      await requireGrant(mesh, second);
      assert(!(await fire(second, due)), `${second} repeated the run of ${first}`);
      await until(`${second} runs the job`, () => fire(second, Date.now()), grantMsMax);
    });
  }
}

/** A voter of the last release relays the reports of old peers, and the CLI must accept them. */
export function requireRelayedReports(refused: BuiltRelease, last: BuiltRelease): Promise<void> {
  return withMesh('a', async (mesh) => {
    await mesh.start('a', { library: last.entry });
    await mesh.start('old', { library: refused.entry });
    await requireGrant(mesh, 'old');
    const { exitCode, stdout, stderr } = await mesh.run(currentCli, 'doctor', '--json');
    assert.equal(exitCode, 0, `${stdout}${stderr}`);
    assert.deepEqual(JSON.parse(stdout).unchecked, []);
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
  return until(`${id} gets a lock`, () => mesh.processOf(id).dispatch('take', name, lease), msMax);
}

/** Repeats the calls, because a peer without a quorum rejects them before their timeout. */
async function requireNoGrant(mesh: DoctorMesh, ...ids: string[]): Promise<void> {
  const end = performance.now() + refusedMs;
  const ask = (id: string) => mesh.processOf(id).dispatch('take', 'x', lease);
  await until('the refusal has lasted', async () => {
    const granted = await Promise.all(ids.map(ask));
    assert(!granted.includes(true), `${ids[granted.indexOf(true)]} got the lock`);
    return performance.now() > end;
  });
}

async function requireUpgradeStep(mesh: DoctorMesh, ...ids: string[]): Promise<void> {
  for (const id of ids) {
    const text = (await mesh.processOf(id).dispatch('warnings')).join('\n');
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
