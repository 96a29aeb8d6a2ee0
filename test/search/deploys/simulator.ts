/** Loads the simulator of this version or of a release, and with it that version's peer. */

import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { runSim } from '../../../src/sim/index.ts';
import type { Discovery } from '../../../src/sim/world/discovery.ts';
import { omitFromOwnList } from '../../support/own-list.ts';
import { projectRoot } from '../../support/project-root.ts';
import { type Release, run, unpack } from '../../support/released.ts';

export interface Simulator {
  readonly runSim: typeof runSim;
  /** Whether each instance's list omits that instance. No public option does this. */
  listsOnlyOthers: boolean;
}

/** Returns a directory that contains the compiled release. */
export async function compileRelease(release: Release): Promise<string> {
  const directory = await unpack(release);
  symlinkSync(join(projectRoot(), 'node_modules'), join(directory, 'node_modules'));
  await run(process.execPath, ['scripts/compile.js'], directory);
  return directory;
}

export async function loadSimulator(directory: string): Promise<Simulator> {
  const load = (path: string) => import(pathToFileURL(join(directory, 'dist/src/sim', path)).href);
  const simulator = { runSim: (await load('index.js')).runSim, listsOnlyOthers: false };
  const prototype: Discovery = (await load('world/discovery.js')).Discovery.prototype;
  const { enroll } = prototype;
  prototype.enroll = function (...args) {
    const instance = enroll.apply(this, args);
    if (simulator.listsOnlyOthers) omitFromOwnList(instance);
    return instance;
  };
  return simulator;
}
