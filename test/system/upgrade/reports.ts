/** Checks what an observer reports for a mesh with peers of several versions. */

import assert from 'node:assert/strict';
import { createObserver } from '../../../src/tools/observer/index.ts';
import type { Mesh } from '../processes/mesh.ts';

export async function requireReports(
  mesh: Mesh,
  canReport: (id: string) => boolean,
): Promise<void> {
  for (const voter of mesh.voters) {
    const connecting = createObserver({ ...mesh.accessTo(voter), timeout: 40_000 });
    if (!canReport(voter)) {
      await assert.rejects(connecting, { code: 'too-old', peer: voter });
      continue;
    }
    await using observer = await connecting;
    const { peers } = await observer.report({ probe: true });
    assert.deepEqual(
      peers.map(({ id, missing }) => [id, missing]),
      mesh.names.map((id) => [id, canReport(id) ? null : 'too-old']),
    );
    const probes = peers.flatMap(({ report }) => report?.probes ?? []);
    assert.deepEqual(new Set(probes.map(({ code }) => code)), new Set([null]));
    const { locks, unanswered } = await observer.locks();
    assert.notDeepEqual(locks, []);
    assert.deepEqual(
      unanswered,
      mesh.voters.filter((id) => !canReport(id)),
    );
  }
}
