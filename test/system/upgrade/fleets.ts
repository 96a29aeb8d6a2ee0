/**
 * Small fleets in which the only vote moves between the last release and the current code, or in
 * which either version bootstraps the mesh.
 */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import type { BuiltRelease } from '../../support/released.ts';
import { Fleet, type Plan } from '../processes/discovery/fleet.ts';

interface Version {
  readonly name: string;
  readonly library: string;
}

const today: Version = { name: 'today', library: 'lockmesh' };

/** A second process starts well within this `discoveryDelay`. */
const times = { lease: 5_000, discoveryDelay: 5_000, cacheSeconds: 1 };

export async function requireFleets(release: BuiltRelease, isInFolder: boolean): Promise<void> {
  const old = { name: release.commit, library: pathToFileURL(release.entry).href };
  const plan: Plan = { times, isInFolder, load: 'light' };
  const runs = [
    ...[1, 2, 3].map((count) => Fleet.run(plan, (fleet) => roundTrip(fleet, old, count))),
    Fleet.run(plan, (fleet) => found(fleet, old, today)),
    Fleet.run(plan, (fleet) => found(fleet, today, old)),
  ];
  await Promise.allSettled(runs); // no fleet outlives the check
  await Promise.all(runs);
}

/** The mesh stays, loses no lock, and repeats no fire. */
async function roundTrip(fleet: Fleet, old: Version, count: number): Promise<void> {
  const { logbook } = fleet;
  fleet.library = old.library;
  await fleet.grow(count);
  await logbook.working();
  for (const { name, library } of [today, old]) {
    fleet.library = library;
    await logbook.runStep(`an update of ${count} to ${name}`, 'some locks', async () => {
      await fleet.roll();
      await logbook.working();
    });
  }
}

/** The older process founds. After its crash, the survivor founds, and knows the runs. */
async function found(fleet: Fleet, older: Version, younger: Version): Promise<void> {
  const { logbook } = fleet;
  fleet.options = { ...fleet.options, discoveryDelay: times.discoveryDelay };
  fleet.library = older.library;
  const founder = await fleet.addOne();
  fleet.library = younger.library;
  const follower = await fleet.addOne();
  assert.deepEqual(founder.grants, [], 'The mesh formed before the second process ran');
  const formsAround = async (pid: number): Promise<void> => {
    await logbook.settled(2);
    await logbook.working();
    assert.equal(logbook.voters()[0]?.pid, pid, 'The older process must bootstrap the mesh');
  };
  await logbook.runStep(`${older.name} bootstraps`, 'some locks', () => formsAround(founder.pid));
  // No lock can be carried, because this `discoveryDelay` lasts a whole lease.
  await logbook.runStep(`${younger.name} bootstraps after a crash`, 'the mesh', async () => {
    fleet.library = older.library;
    await fleet.restartVoter();
    await formsAround(follower.pid);
  });
}
