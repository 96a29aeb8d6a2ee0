/**
 * The rows of the deploy table. They include setups that the manual advises against, because users
 * have them. Unless a row says otherwise, options have their defaults, each zone has a 30 s DNS
 * cache, and an old instance closes as soon as its replacement is ready.
 */

import type { SimDiscoveryOptions, SimPeerOptions } from '../../../src/sim/index.ts';

/** A failure of the only voter, or of two of three. The victims need 20 and 35 s to start. */
export interface Incident {
  /** How long the victims hang before they are killed. */
  readonly hangMs?: number;
  /** What becomes of the last victim. By default, it restarts. Its address stays listed. */
  readonly last?: 'stays down' | 'is replaced';
  /** If set, the hosts lose power for this long. */
  readonly powerOffMs?: number;
}

export interface Setup {
  readonly name: string;
  readonly instances: number;
  /** `replace` gives each instance a new address, and is the default. `restart` keeps it. */
  readonly action?: 'replace' | 'restart' | 'scale to three' | 'cold start';
  /** A failure that happens instead of a deploy. */
  readonly incident?: Incident;
  readonly discovery?: SimDiscoveryOptions;
  readonly peer?: SimPeerOptions;
  /** The options that the deploy changes. */
  readonly newPeer?: SimPeerOptions;
  /** The options of the unlisted programs that start with the deploy, and run for a minute. */
  readonly batchPrograms?: readonly SimPeerOptions[];
  /** The options of a listed script, which starts before the deploy and exits right after it. */
  readonly listedScript?: SimPeerOptions;
  /** Whether each instance's list omits that instance. */
  readonly listsOnlyOthers?: boolean;
  /** If set, DNS lists an instance only while its application is ready. */
  readonly listsOnlyReady?: boolean;
  /** The range of times from the start of a peer until its application is ready. */
  readonly startupMs?: readonly [number, number];
  /** Whether the deploy waits only for the peer, and not for the application. */
  readonly ignoresStartup?: boolean;
  /** How many instances are replaced at once. Default: 1. */
  readonly surge?: number;
  /** Whether an old instance stops before its replacement starts. */
  readonly stopsFirst?: boolean;
  readonly minReadyMs?: number;
  readonly preStopMs?: number;
  readonly exitsWithoutClose?: boolean;
  /** What happens to lookups for 90 s during the deploy. */
  readonly lookups?: 'fail' | 'freeze';
  /** How long to observe the service after the deploy. Default: 70 s. */
  readonly observeMs?: number;
  /** The releases that this row may be worse than. Add one only if an issue accepts that. */
  readonly mayBeWorseThan?: readonly string[];
}

type Variant = Omit<Setup, 'instances' | 'name'>;

function rows(name: string, counts: readonly number[], ...variants: Variant[]): Setup[] {
  return counts.map((instances) => {
    return Object.assign({ name: `${name} (${instances})`, instances }, ...variants);
  });
}

function cache(seconds: number): Variant {
  return { discovery: { cache: seconds * 1_000 } };
}

function readyOnly(fromSeconds: number, toSeconds: number): Variant {
  return { listsOnlyReady: true, startupMs: [fromSeconds * 1_000, toSeconds * 1_000] };
}

const preStop: Variant = { preStopMs: 5_000 };
const manifest: Variant = { ...preStop, minReadyMs: 20_000 };
const atOnce: Variant = { surge: Infinity };
const noClose: Variant = { exitsWithoutClose: true };
const sharedCaches: Variant = { discovery: { cachePerZone: false } };
const lateEffects: Variant = { observeMs: 150_000 };
const restart: Variant = { action: 'restart', discovery: { cache: 0, lag: 0 } };
const others: Variant = { ...lateEffects, listsOnlyOthers: true };
const outage: Variant = { ...preStop, ...lateEffects, lookups: 'fail' };
const eightRecords: Variant = { ...preStop, discovery: { records: 8 } };

/** Returns the rows of an incident for both discovery sources. */
function incidentRows(name: string, ...variants: Variant[]): Setup[] {
  const brief: Variant = { observeMs: 10_000 };
  return [
    ...rows(`${name}, DNS`, [2, 3, 5], brief, ...variants),
    ...rows(`${name}, Kubernetes`, [2, 3, 5], brief, ...variants, {
      discovery: { source: 'kubernetes' },
    }),
  ];
}

export const setups: readonly Setup[] = [
  rows('rolling', [1, 2, 3]),
  rows('timing of the manifest', [1, 2, 3], manifest),
  rows('at once', [3], atOnce),
  rows('at once, slow startup', [3], atOnce, { startupMs: [40_000, 120_000] }),
  rows('5 s cache and delay', [3], cache(5), { peer: { discoveryDelay: 5_000 } }),
  rows('restart in place', [3], restart),
  rows('scale to three', [1], sharedCaches, { action: 'scale to three', observeMs: 5_000 }),
  rows('no close()', [2], sharedCaches, noClose),
  rows('no close(), stops first', [3], noClose, { stopsFirst: true }),
  rows('two batch programs', [1, 2], { batchPrograms: [{}, {}] }),
  rows('script with a 1 s delay', [1, 3], { batchPrograms: [{ discoveryDelay: 1_000 }] }),
  rows('listed script, stops first', [1], {
    listedScript: { discoveryDelay: 1_000 },
    stopsFirst: true,
  }),
  rows('60 s cache, 65 s delay', [3], cache(60), preStop, { peer: { discoveryDelay: 65_000 } }),
  rows('raises the lease', [3], { newPeer: { lease: 20_000 } }),

  rows('lists only others, restart', [2, 3], others, restart),
  rows('lists only others, rolling', [3], others, manifest, cache(0)),

  rows('60 s cache', [1, 2, 3], cache(60), preStop),
  rows('60 s cache, at once', [3], cache(60), preStop, atOnce),
  rows('60 s cache, raises the delay', [3], cache(60), preStop, atOnce, {
    newPeer: { discoveryDelay: 65_000 },
  }),
  rows('300 s cache', [3], cache(300), manifest, { observeMs: 420_000 }),

  rows('ready-only, slow', [1, 2, 3], readyOnly(40, 120)),
  rows('ready-only, slow, at once', [3], readyOnly(40, 45), atOnce),
  rows('ready-only, slow, no wait', [3], readyOnly(40, 120), lateEffects, { ignoresStartup: true }),
  rows('ready-only, slow, stops first', [2], readyOnly(40, 120), { stopsFirst: true }),
  rows('ready-only, slow, no close()', [3], readyOnly(40, 45), noClose),
  rows('ready-only, no close()', [2], readyOnly(2, 10), noClose),
  rows('ready-only, at once', [3], readyOnly(2, 10), atOnce),
  rows('ready-only, at once, preStop', [3], readyOnly(2, 10), atOnce, preStop),
  rows('ready-only, at once, one cache', [2], readyOnly(2, 10), atOnce, {
    discovery: { zones: 1 },
  }),

  rows('DNS outage', [3], outage),
  rows('API outage', [2, 3], outage, { discovery: { source: 'kubernetes' } }),
  rows('stale DNS', [3], outage, { lookups: 'freeze' }),

  rows('8 records', [12], eightRecords, { surge: 3 }),
  rows('8 records', [24], eightRecords, { surge: 6 }),
  rows('8 records, at once', [24], preStop, atOnce, { discovery: { records: 8, cache: 15_000 } }),

  incidentRows('incident: cold start', { action: 'cold start' }),
  incidentRows('incident: crash', { incident: {} }),
  incidentRows('incident: 13 s hang', { incident: { hangMs: 13_000 } }),
  incidentRows('incident: 31 s hang', { incident: { hangMs: 31_000 } }),
  incidentRows('incident: hang, one stays down', {
    incident: { hangMs: 20_000, last: 'stays down' },
  }),
  incidentRows('incident: hang, one is replaced', {
    incident: { hangMs: 20_000, last: 'is replaced' },
  }),
  incidentRows('incident: power failure', {
    incident: { powerOffMs: 60_000 },
  }),
].flat();
