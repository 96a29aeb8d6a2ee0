/**
 * The last phase of a discovery run. The link between two voters breaks for good. Every instance
 * still reaches a quorum of those voters, so every instance must get locks (rule 13.23).
 */

import type { SimNode } from '../../../src/sim/index.ts';
import type { DeployedRun } from './deployed-run.ts';

/** More instances would make the phase slow, and add nothing but spare members. */
const instancesMax = 6;

export async function requireProgressUnderFault(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { instances, voters } = deployment;
  const [one, other, third] = sim.random.shuffled(voters);
  if (!one || !other || !third || run.isFolder || instances.length > instancesMax) return;
  const { leaseMs } = run.platformEffects;
  // A held lock delays voter changes, which hides some lockouts and causes others.
  if (sim.random.chance(0.5)) for (const { peer } of instances) await peer.acquire(peer.id);
  run.severity = 'mild';
  sim.link(one.id, other.id).hold();
  if (sim.random.chance(0.7)) sim.link(other.id, one.id).hold();
  await sim.sleep(3.5 * leaseMs);
  await requireGrants(run);
  if (instances.length > 3 || sim.random.chance(0.5)) return;

  // Without the third host, the other two have no quorum, and neither can bootstrap.
  run.severity = 'any';
  if (sim.random.chance(0.5)) third.crash();
  await third.restart();
  await sim.sleep(run.delayMs + 5 * leaseMs);
  await requireGrants(run);
}

/** Fails the run unless every instance gets a free lock within a lease. */
export async function requireGrants(
  run: DeployedRun,
  instances: readonly SimNode[] = run.deployment.instances,
): Promise<void> {
  const timeout = run.platformEffects.leaseMs;
  const request = ({ id, peer }: SimNode): Promise<void> =>
    peer
      .withLock(`lasting ${id}`, () => {}, { timeout })
      .catch((error) => run.check('liveness', false, `A broken link locks out ${id}: ${error}`));
  await Promise.all(instances.map(request));
}
