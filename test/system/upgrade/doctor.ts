/** Runs `lockmesh doctor` on a mesh in which one voter runs a release that sends no reports. */

import assert from 'node:assert/strict';
import { DoctorMesh } from '../../support/doctor/doctor-mesh.ts';

/** @param library the entry of the release */
export async function requireDoctor(library: string): Promise<void> {
  const mesh = await DoctorMesh.create();
  try {
    await mesh.start('c', { library });
    await mesh.startReady('a', 'b');
    await mesh.finds();
    const { stdout } = await mesh.doctor();
    assert.match(stdout, /^\? c cannot be checked without a lockmesh upgrade/m);
    assert.doesNotMatch(stdout, /✓|No problems found\./);
    await mesh.restart('c', { library, options: { lease: 5_000 } });
    await mesh.finds(['✕ options c', 'what', /lease.*5000/]);
  } finally {
    await mesh.close();
  }
}
