/** `lockmesh doctor` in a mesh with a voter of a release that cannot report. */

import assert from 'node:assert/strict';
import { Ward } from '../../support/doctor/doctor-mesh.ts';

/** @param library the entry of the release */
export async function requireDoctor(library: string): Promise<void> {
  const ward = await Ward.create();
  try {
    await ward.start('c', { library });
    await ward.startReady('a', 'b');
    await ward.finds();
    const { stdout } = await ward.doctor();
    assert.match(stdout, /^\? c cannot report before an upgrade/m);
    assert.doesNotMatch(stdout, /✓|Nothing to mend/);
    await ward.restart('c', { library, options: { lease: 5_000 } });
    await ward.finds(['✕ options c', 'what', /lease.*5000/]);
  } finally {
    await ward.close();
  }
}
