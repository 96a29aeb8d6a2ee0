/**
 * All stories, in the order in which a search runs them. A run is named after its story and seed,
 * as in `cold-3/17`, so adding a story does not affect other runs.
 */

import { keyOf } from '../../../src/sim/world/random.ts';
import type { DeployedStory } from './deployed-run.ts';
import { storiesOfAnnouncements } from './stories-of-announcements.ts';
import { storiesOfBatches } from './stories-of-batches.ts';
import { storiesOfFounding } from './stories-of-bootstrap.ts';
import { storiesOfBusyHosts } from './stories-of-busy-hosts.ts';
import { storiesOfCallbacks } from './stories-of-callbacks.ts';
import { storiesOfChange } from './stories-of-change.ts';
import { storiesOfDiscovery } from './stories-of-discovery.ts';
import { storiesOfExitedVoters } from './stories-of-exited-voters.ts';
import { storiesOfFaults } from './stories-of-faults.ts';
import { storiesOfFirewalls } from './stories-of-firewalls.ts';
import { storiesOfJobs } from './stories-of-jobs.ts';
import { storiesOfKubernetes } from './stories-of-kubernetes.ts';
import { storiesOfLastingFaults } from './stories-of-lasting-faults.ts';
import { storiesOfLocksInUse } from './stories-of-locks-in-use.ts';
import { storiesOfOrdinaryDays } from './stories-of-ordinary-days.ts';
import { storiesOfOwnDisks } from './stories-of-own-disks.ts';
import { storiesOfPermits } from './stories-of-permits.ts';
import { deployedResults, storiesOfResults } from './stories-of-results.ts';
import { storiesOfRollouts } from './stories-of-rollouts.ts';
import { deployedSchedules, storiesOfSchedules } from './stories-of-schedules.ts';
import { storiesOfStartWindows } from './stories-of-start-windows.ts';
import { storiesOfStops } from './stories-of-stops.ts';
import { storiesOfSurvivors } from './stories-of-survivors.ts';
import { storiesOfTakeover } from './stories-of-takeover.ts';
import { storiesOfUnlistedPeers } from './stories-of-unlisted-peers.ts';
import { storiesOfUse } from './stories-of-use.ts';
import { storiesOfWaiters } from './stories-of-waiters.ts';
import type { Story } from './story.ts';
import { traffic } from './traffic.ts';

/** For how many leases random faults begin. */
export const faultyLeases = 5;

const randomCalls: Story = {
  faults: {},
  hasGuests: true,
  play: (run) => traffic(run, run.leases(faultyLeases)),
};

/** Stories by their titles. The `share` is the number of runs in each round of a search. */
type Stories<S> = ReadonlyMap<string, S & { readonly share: number }>;

export const ofFixedVoters: Stories<Story> = gather<Story>([
  [1, storiesOfUse],
  [1, storiesOfFaults],
  [1, storiesOfWaiters],
  [3 / 4, storiesOfChange],
  [1 / 4, storiesOfStops],
  [1 / 4, storiesOfBatches],
  [1 / 4, storiesOfCallbacks],
  [1 / 2, storiesOfPermits],
  [1 / 4, storiesOfJobs],
  [1 / 4, storiesOfResults],
  [1 / 4, storiesOfRollouts],
  [1 / 4, storiesOfSchedules],
  [8, { 'random calls': randomCalls }],
]);

export const ofDiscovery: Stories<DeployedStory> = gather<DeployedStory>([
  [1 / 4, storiesOfDiscovery],
  [1 / 4, storiesOfFounding],
  [1 / 4, deployedResults],
  [1, deployedSchedules],
  [1, storiesOfOwnDisks],
  [1 / 4, storiesOfStartWindows],
  [1, storiesOfKubernetes],
  [1, storiesOfUnlistedPeers],
  [1, storiesOfTakeover],
  [1, storiesOfLocksInUse],
  [1, storiesOfSurvivors],
  [1, storiesOfExitedVoters],
  [1, storiesOfAnnouncements],
  [1, storiesOfBusyHosts],
  [1, storiesOfLastingFaults],
  [1, storiesOfFirewalls],
  [7, storiesOfOrdinaryDays],
]);

export function gather<S>(groups: readonly [number, Record<string, S>][]): Stories<S> {
  const all = new Map<string, S & { share: number }>();
  for (const [share, stories] of groups) {
    for (const [title, story] of Object.entries(stories)) {
      if (all.has(title)) throw new Error(`Two stories have the title ${title}`);
      all.set(title, { share, ...story });
    }
  }
  return all;
}

/**
 * The names of the first `count` runs of the stories that have `text` in their titles. By default,
 * these are the runs of the first round, which plays each story.
 */
export function runsOf(stories: Stories<unknown>, text: string, count?: number): readonly string[] {
  const chosen = [...stories].filter(([title]) => title.includes(text));
  const names: string[] = [];
  for (let round = 0; chosen.length > 0 && names.length < (count ?? 1); round += 1) {
    for (const [title, { share }] of chosen) {
      for (let at = Math.ceil(round * share); at < (round + 1) * share; at += 1) {
        // A seed draws the mesh, so each story has seeds of its own.
        names.push(`${title}/${keyOf(at, title) % 1_000_000}`);
      }
    }
  }
  return names.slice(0, count);
}

export function parseRun(name: string): { readonly title: string; readonly seed: number } {
  const [, title, seed] = /^(.+)\/(\d{1,15})$/.exec(name) ?? [];
  if (title === undefined) throw new Error(`A run is named STORY/SEED, received ${name}`);
  return { title, seed: Number(seed) };
}
