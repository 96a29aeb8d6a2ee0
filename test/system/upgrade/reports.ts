/** An observer gets a complete report from a mesh with peers of both versions. */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { createObserver } from '../../../src/tools/observer/index.ts';
import type { BuiltRelease } from '../../support/released.ts';
import { Mesh } from '../processes/mesh.ts';

export async function requireReports({ entry }: BuiltRelease): Promise<void> {
  const start = (name: string) => (name === 'a' ? {} : { lockmesh: pathToFileURL(entry).href });
  const plan = { members: ['member'], options: { lease: 5_000 }, isDirect: true, start };
  await Mesh.run(plan, async (mesh) => {
    await mesh.dispatch('member', 'take', 'kept');
    for (const voter of mesh.voters) await requireReport(mesh, voter);
  });
}

async function requireReport(mesh: Mesh, voter: string): Promise<void> {
  await using observer = await createObserver({ ...mesh.accessTo(voter), timeout: 40_000 });
  const { peers } = await observer.report({ probe: true });
  assert.deepEqual(
    peers.map(({ id, missing }) => [id, missing]),
    mesh.names.map((id) => [id, null]),
  );
  const probes = peers.flatMap(({ report }) => report?.probes ?? []);
  assert.deepEqual(new Set(probes.map(({ code }) => code)), new Set([null]));
  const { locks, unanswered } = await observer.locks();
  assert.deepEqual([locks.map(({ name }) => name), unanswered], [['kept'], []]);
}
