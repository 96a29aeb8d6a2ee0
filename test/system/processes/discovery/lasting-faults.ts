/** Partial network faults that are never repaired. Fixed voters serve all three hosts in each. */

import { setTimeout as sleep } from 'node:timers/promises';
import { now } from '../messages.ts';
import { Fleet, type Instance, type Plan } from './fleet.ts';
import type { Page } from './logbook.ts';
import type { Firewall } from './site.ts';

/**
 * The oldest peer bootstraps and keeps the only vote, so every fault hits it. Its hostname also
 * gives it the lowest ID, which makes it the voter that proposes configuration changes.
 */
type Instances = Readonly<Record<'oldest' | 'middle' | 'youngest', Instance>>;

type Fault = (fleet: Fleet, instances: Instances, how: Firewall) => Promise<void>;

interface Trial {
  readonly name: string;
  readonly inject: Fault;
  readonly how: Firewall;
  /** The library of the youngest instance. By default, the current one. */
  readonly library?: string;
}

// A held lock delays a voter's removal. That hides the first lockout, but the second needs it.
const faults = [
  { title: 'a broken link', load: 'shortLocks', inject: breakLink },
  { title: 'a restart beside a broken link', load: 'work', inject: restartBesideBrokenLink },
  { title: 'a restart beside a closed port', load: 'shortLocks', inject: restartBesideClosedPort },
] as const;

const firewalls: readonly Firewall[] = ['drop', 'reject', 'ICMP reject'];

/** Only the voter's dial ends this lockout. It runs with one firewall, to keep the suite short. */
const twoRestarts = {
  title: 'two restarts beside a closed port',
  load: 'work',
  inject: restartBothBesideClosedPort,
} as const;

export function lastingFaultCases(plan: Plan): Record<string, () => Promise<unknown>> {
  const cases: Record<string, () => Promise<unknown>> = {};
  for (const how of firewalls) {
    for (const { title, load, inject } of how === 'drop' ? [...faults, twoRestarts] : faults) {
      const name = `lasting ${how}: ${title}`;
      const work = (fleet: Fleet) => play(fleet, { name, inject, how });
      cases[name] = () => Fleet.run({ ...plan, load, hasHostnames: true }, work);
    }
    const name = `lasting ${how}: a cold start behind a closed port`;
    const work = (fleet: Fleet) => startBehindClosedPort(fleet, name, how);
    cases[name] = () => Fleet.run({ ...plan, hasHostnames: true }, work);
  }
  return cases;
}

/**
 * Runs the faults beside a released peer. It is the youngest, so it must vouch for a voter,
 * bootstrap while the others yield, and be noticed when it is locked out.
 */
export async function requireProgressBeside(library: string, plan: Plan): Promise<void> {
  const runs = faults.map(({ title: name, load, inject }) => {
    const work = (fleet: Fleet) => play(fleet, { name, inject, how: 'drop', library });
    return Fleet.run({ ...plan, load, hasHostnames: true }, work);
  });
  await Promise.allSettled(runs); // no fleet outlives the check
  await Promise.all(runs);
}

async function play(fleet: Fleet, { name, inject, how, library }: Trial): Promise<void> {
  const { logbook, times } = fleet;
  const oldest = fleet.instance(await fleet.addOne());
  const middle = fleet.instance(await fleet.addOne());
  fleet.library = library ?? fleet.library;
  const youngest = fleet.instance(await fleet.addOne());
  await logbook.formed(3);
  await servesEveryHost(fleet, 1);
  try {
    await logbook.runStep(name, 'the mesh', async () => {
      await inject(fleet, { oldest, middle, youngest }, how);
      // A lockout begins only when the voters change, which can take two leases.
      await sleep(2 * times.lease);
      await servesEveryHost(fleet, 2);
    });
  } catch (error) {
    logbook.judge(); // a lockout must not hide an illegal history
    throw error;
  }
}

/** No member can dial the only voter, so the voter must dial them. */
function startBehindClosedPort(fleet: Fleet, name: string, how: Firewall): Promise<void> {
  return fleet.logbook.runStep(name, 'some locks', async () => {
    const [oldest] = await fleet.addBehindClosedPort(how);
    await fleet.addOne();
    await fleet.addOne();
    await fleet.logbook.ready(oldest);
    await sleep(2 * fleet.times.lease);
    await servesEveryHost(fleet, 2);
  });
}

async function breakLink(fleet: Fleet, instances: Instances, how: Firewall): Promise<void> {
  await fleet.site.partition([instances.oldest.host], [instances.middle.host], how);
}

async function restartBesideBrokenLink(
  fleet: Fleet,
  instances: Instances,
  how: Firewall,
): Promise<void> {
  await breakLink(fleet, instances, how);
  await sleep(3 * fleet.times.lease);
  await restart(fleet, instances.youngest);
}

async function restartBesideClosedPort(
  fleet: Fleet,
  instances: Instances,
  how: Firewall,
): Promise<void> {
  await fleet.site.closePort(instances.oldest.host, 7400, how);
  await restart(fleet, instances.youngest);
}

async function restartBothBesideClosedPort(
  fleet: Fleet,
  instances: Instances,
  how: Firewall,
): Promise<void> {
  await fleet.site.closePort(instances.oldest.host, 7400, how);
  await Promise.all([restart(fleet, instances.middle), restart(fleet, instances.youngest)]);
}

async function restart(fleet: Fleet, instance: Instance): Promise<void> {
  await fleet.end(instance, 'SIGTERM');
  await fleet.started(fleet.start(instance.host));
}

/** Waits until every instance has been granted a lock in each half of that many leases in a row. */
async function servesEveryHost({ logbook, times }: Fleet, leases: number): Promise<void> {
  const periodMs = times.lease / 2;
  const isServed = ({ grants }: Page): boolean => {
    const ends = Array.from({ length: 2 * leases }, (_, index) => now() - index * periodMs);
    return ends.every((end) => grants.some((at) => at > end - periodMs && at <= end));
  };
  await sleep(leases * times.lease);
  await logbook.until('all three hosts keep getting locks', () => {
    return logbook.running().filter(isServed).length === 3;
  });
}
