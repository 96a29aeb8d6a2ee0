/**
 * The current code runs in one mesh with the last release, and beside a release that it refuses.
 * Needs the npm registry and the Git history.
 */

import { pathToFileURL } from 'node:url';
import { beforeAll, describe, test } from 'vitest';
import { type BuiltRelease, build, lastRelease, refusedRelease } from '../../support/released.ts';
import { isRoot } from '../../support/systems.ts';
import { times } from '../processes/discovery/fleet.ts';
import { requireProgressBeside } from '../processes/discovery/lasting-faults.ts';
import { requireAdoptions, requireSharedLists } from './adoptions.ts';
import { requireBootstraps } from './bootstraps.ts';
import { requireClosedPort } from './doctor.ts';
import { requireStalledBootstraps } from './exited-voters.ts';
import { requireFleets } from './fleets.ts';
import { requireIncident } from './incident.ts';
import { requireJobs } from './jobs.ts';
import { requireKills } from './kills.ts';
import { requireListing } from './listing.ts';
import { requireSharedNotes } from './missed-runs.ts';
import { requireMoves } from './moves.ts';
import { requireNewJobs } from './new-jobs.ts';
import {
  requireCurrentCliRefused,
  requireNoBootstrap,
  requireNoOldBootstrap,
  requireNoRecovery,
  requireOldCliRefused,
  requireOldMeshRefused,
  requireOldPeersRefused,
  requireRelayedReports,
  requireSingleRuns,
} from './refusals.ts';
import { requireReports } from './reports.ts';
import { requireRollouts } from './rollout.ts';
import { requireRoundTrip, ways } from './round-trip.ts';
import { requireSharedRuns } from './saved-runs.ts';
import { requireRisingTokens } from './state-files.ts';

const today = new URL('../../../src/peer/index.ts', import.meta.url).href;

let last: BuiltRelease;
let lastUrl: string;

beforeAll(async () => {
  last = await build(lastRelease);
  lastUrl = pathToFileURL(last.entry).href;
});

// The short form of a round trip, which passes through the same mix of versions.
test('a mesh survives the upgrade and rollback of half of its peers', {
  tags: 'smoke',
}, async () => {
  await requireRoundTrip(last, await ways['a directory'](), ['a', 'b']);
});

// Its two meshes use both cores, so nothing runs beside it.
test('options change in rolling updates', () => requireRollouts(last));

// The next three suites mostly wait, so they run side by side, each with one test at a time.
const inTurn = { concurrent: false };

describe.concurrent('network:', { skip: !isRoot }, () => {
  test('small fleets upgrade and roll back with DNS', inTurn, () => requireFleets(last, false));
  test('an incident between an upgrade and a rollback', inTurn, () => requireIncident(lastUrl));
  test('lasting faults beside a peer of the last release', inTurn, async () => {
    await requireProgressBeside(lastUrl, { times: times.short });
  });
});

describe.concurrent('mixed mesh:', () => {
  test.for(Object.entries(ways))('a round trip with %s', inTurn, async ([, way]) => {
    await requireRoundTrip(last, await way());
  });
  test('jobs run through an upgrade', inTurn, async () => {
    console.log(await requireJobs(lastUrl, today));
  });
  test('state files keep the tokens rising', inTurn, () => requireRisingTokens(last));
  test('a fixed voter moves', inTurn, () => requireMoves(last));
  test('peers of either version send reports', inTurn, () => requireReports(last));
});

describe.concurrent('single host:', () => {
  test.runIf(isRoot)('small fleets', inTurn, () => requireFleets(last, true));
  test('saved runs are read by either version', inTurn, () => requireSharedRuns(last));
  test('late runs start once with the notes of either version', inTurn, async () => {
    await requireSharedNotes(last);
  });
  test('bootstraps of either version keep all locks', inTurn, () => requireBootstraps(last));
  test('stalled bootstraps of either version', inTurn, () => requireStalledBootstraps(last));
});

// The suites above block this process while they check a history. The remaining tests measure
// short times, or run peers in this process, so they wait for those suites.
describe('single host, alone:', () => {
  test('kills of either version', () => requireKills(last));
  test('both versions schedule a new job at once', () => requireNewJobs(last));
  test('an adopted lock breaks no link to the last release', () => requireAdoptions(last));
  test('lists of locks in use are read by either version', () => requireSharedLists(last));
});

describe('discovery:', () => {
  test.concurrent('peers of either version count as listed', () => requireListing(last));
  test.concurrent('doctor of either version finds a closed port', () => requireClosedPort(last));
});

describe.concurrent('refusal:', () => {
  let old: BuiltRelease;

  beforeAll(async () => {
    old = await build(refusedRelease);
  });

  test('old peers get no lock from a current mesh', () => requireOldPeersRefused(old));
  test('current peers get no lock from an old mesh', () => requireOldMeshRefused(old));
  test('an old CLI cannot query a current mesh', () => requireOldCliRefused(old));
  test('the current CLI cannot query an old mesh', () => requireCurrentCliRefused(old));
  test('current voters do not bootstrap beside an old voter', () => requireNoBootstrap(old));
  test('current voters do not recover beside an old voter', () => requireNoRecovery(old));
  test('old voters do not bootstrap after a rollback', () => requireNoOldBootstrap(old));
  test('voters of the last release never admit both versions', () => requireSingleRuns(old, last));
  test('the current CLI checks old peers through the last release', async () => {
    await requireRelayedReports(old, last);
  });
});
