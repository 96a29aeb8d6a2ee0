/** Bootstraps in single-host mode while a process is busy with synchronous work. */

import type { SimNode } from '../../../src/sim/index.ts';
import type { DeployedRun, DeployedStory, Plot } from './deployed-run.ts';
import { hasQuorum } from './stories-of-bootstrap.ts';
import { kill, quiet } from './stories-of-takeover.ts';
import { withGoals } from './story-goals.ts';

/** A message takes 1 ms in these stories, so no answer arrives within the gap of its question. */
const gapMs = 0.5;

/** The process reads its input only between slices of work, until a new mesh has opened. */
async function workUntilQuorum(run: DeployedRun, node: SimNode, sliceMs: number): Promise<void> {
  const isOpen = (): boolean => run.deployment.instances.some((it) => it.isUp && hasQuorum(it));
  for (let slice = 0; slice < 5 || !isOpen(); slice++) {
    run.check('gap', slice < 60, `No mesh after 60 slices of ${sliceMs} ms`);
    node.pause(sliceMs);
    await run.sim.sleep(sliceMs + gapMs);
  }
}

/** The only survivor bootstraps. A new script starts before it has asked the previous one. */
async function bootstrapBesideScripts(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const survivor = run.pick('member');
  const sliceMs = sim.random.between(150, 300);
  const scripts: SimNode[] = [];
  kill(run, run.pick('voter'));
  const startScripts = async (): Promise<void> => {
    do {
      scripts.push(deployment.add({ boot: 0 }));
      await sim.sleep(2.5 * sliceMs);
    } while (!hasQuorum(survivor));
  };
  await Promise.all([workUntilQuorum(run, survivor, sliceMs), startScripts()]);
  for (const node of scripts) kill(run, node);
}

/** A connection to the busy process takes several slices, which add up to more than 5 s. */
async function bootstrapBesideLongSlices(run: DeployedRun): Promise<void> {
  // The connections of the first questions have closed by then.
  await run.pass(12);
  const busy = run.pick('member');
  for (const node of run.deployment.voters.slice(1)) kill(run, node);
  await workUntilQuorum(run, busy, run.sim.random.between(3_500, 4_500));
  const isGivenUp = run.service.warnings.has('silent-address');
  run.check('gap', !isGivenUp, 'The busy process counts as unresponsive');
}

const busyHost = { ...quiet, network: 1, share: 1 / 2 };

const plots = {
  'folder-busy-bootstrapper': { ...busyHost, warm: 2, play: bootstrapBesideScripts },
  'folder-busy-follower': { ...busyHost, warm: 4, play: bootstrapBesideLongSlices },
} satisfies Record<string, Plot>;

export const storiesOfBusyHosts: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'folder-busy-bootstrapper': [
    ['survivor pauses', 'newcomer answers a query', 'bootstrapper pauses', 'survivor bootstraps'],
  ],
  'folder-busy-follower': [
    ['voter crashes', 'survivor pauses', 'follower pauses', 'peer bootstraps'],
  ],
});
