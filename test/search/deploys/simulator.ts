/** Loads the simulator of this version or of a release, and with it that version's peer. */

import { symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { runSim, Sim, SimNode } from '../../../src/sim/index.ts';
import type { runStateOfSim } from '../../../src/sim/scenario/sim.ts';
import type { Discovery } from '../../../src/sim/world/discovery.ts';
import type { Link } from '../../../src/sim/world/link.ts';
import { omitFromOwnList } from '../../support/own-list.ts';
import { projectRoot } from '../../support/project-root.ts';
import { type Release, run, unpack } from '../../support/released.ts';
import { withGuarantees } from '../../support/rule-checks/run-checks.ts';

export interface Simulator {
  readonly runSim: typeof runSim;
  /** Starts a node's host and container, but not yet its peer. No public method does this. */
  boot(sim: Sim, node: SimNode): void;
  /** Whether each instance's list omits that instance. No public option does this. */
  listsOnlyOthers: boolean;
  /** A rule that applies only to new connections. No public fault does this. */
  firewall: { readonly action: 'drop' | 'refuse'; matches(link: Link): boolean } | null;
}

/** Returns a directory with the release's sources, including those that its build generates. */
export async function prepareRelease(release: Release): Promise<string> {
  const directory = await unpack(release);
  symlinkSync(join(projectRoot(), 'node_modules'), join(directory, 'node_modules'));
  await run(process.execPath, ['scripts/bundle.js'], directory);
  return directory;
}

export async function loadSimulator(directory: string): Promise<Simulator> {
  const load = (path: string) => import(pathToFileURL(join(directory, 'src/sim', path)).href);
  const own: Pick<Simulator, 'runSim'> = await load('index.ts');
  // The checks in test/support can watch only this version's simulator.
  const isThisVersion = resolve(directory) === resolve(projectRoot());
  const runSim: Simulator['runSim'] = (options, scenario) => {
    return own.runSim(isThisVersion ? withGuarantees(options) : options, scenario);
  };
  const runStates: typeof runStateOfSim = (await load('scenario/sim.ts')).runStateOfSim;
  const boot = (sim: Sim, { id }: SimNode): void => {
    const world = runStates.get(sim)?.world;
    const host = world?.hosts.get(id);
    world?.network.powerOn(id);
    host?.instance?.pod?.start(host.machine.wallMs());
  };
  const simulator: Simulator = { runSim, boot, listsOnlyOthers: false, firewall: null };
  const prototype: Discovery = (await load('world/discovery.ts')).Discovery.prototype;
  const { enroll } = prototype;
  prototype.enroll = function (...args) {
    const instance = enroll.apply(this, args);
    if (simulator.listsOnlyOthers) omitFromOwnList(instance);
    return instance;
  };
  addFirewall((await load('world/link.ts')).Link.prototype, simulator);
  return simulator;
}

function addFirewall(prototype: Link, simulator: Simulator): void {
  const { whenOpen } = prototype;
  prototype.whenOpen = function (parcel, pass) {
    const { firewall } = simulator;
    if (parcel?.kind === 'dial' && this.from !== this.to && firewall?.matches(this)) {
      if (firewall.action === 'drop') return;
      this.refuse();
    }
    whenOpen.call(this, parcel, pass);
  };
}
