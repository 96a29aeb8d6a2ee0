/**
 * Events that must neither destroy a mesh nor keep it from forming.
 *
 * Each instance holds one lock, acquires a free lock ten times per second, and calls two jobs. One
 * job has a single occurrence, and the other has one every second.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { test, vi } from 'vitest';
import { projectRoot } from '../../../support/project-root.ts';
import { now } from '../messages.ts';
import { Fleet, first, type Plan, times } from './fleet.ts';
import type { Page } from './logbook.ts';
import { domain } from './name-server.ts';
import type { Host } from './site.ts';
import { killEachSubset } from './subsets.ts';

// The cases mostly wait, but they need idle CPU time to meet their time limits.
vi.setConfig({ maxConcurrency: 8 });

type Play = (fleet: Fleet, name: string) => Promise<void>;

/** Each place has the default lease. */
const cached: Plan = { times: times.defaults };
const uncached: Plan = { times: { ...times.defaults, cacheSeconds: 0 } };
const quick: Plan = { times: { ...uncached.times, discoveryDelay: 5_000 } };
const folder: Plan = { times: { ...uncached.times, discoveryDelay: 250 }, isInFolder: true };

/** The longest time without a grant, if an event is to cost nothing. */
const gapMsMax = 1_000;

/** The longest cases come first. */
const cases: readonly (readonly [string, Play, ...Plan[]])[] = [
  ['a rolling kill of 3', rollingKill(3), cached, folder],
  ['a rolling kill of 2', rollingKill(2), cached, folder],
  ['a cold start alongside a crash loop', crashLoop, uncached],
  ['a cold start with pauses of 3 s', pauses, cached],
  ['close() while the successor is busy for 6 s', busySuccessor, cached, folder],
  ['all close, and one drains for 25 s', drain, quick, folder],
  ['a reload of slow instances', slowReload, quick, folder],
  ['an update behind NAT', nat, quick],
  ['an update with mapped ports', mappedPorts, quick],
  ['the only voter changes its address', changedAddress, quick],
  ['updates to other spellings of the name', spellings, quick],
  ['a bootstrap alongside the address of a different service', otherService, quick],
  ['a bootstrap after a run with the wrong mesh', wrongRun, quick, folder],
  ['a bootstrap with survivors without a port', withoutPort, quick],
  ['a kill of two voters of 5', twoVoters, folder],
  ['reloads of one instance', reloads, quick, folder],
];

for (const [title, play, ...places] of cases) {
  for (const place of places) {
    const name = `${title}, ${place.isInFolder ? 'in single-host mode' : 'by DNS'}`;
    test.concurrent(name, () => Fleet.run({ ...place, load: 'light' }, (it) => play(it, name)));
  }
}

// This case starts processes continuously, so it runs alone.
test('a kill of each subset of four holders, in single-host mode', () => killEachSubset(gapMsMax));

function rollingKill(count: number): Play {
  return async (fleet, name) => {
    await begin(fleet, count);
    await keepsLocks(fleet, name, () => fleet.roll('SIGKILL'));
  };
}

/** Every 12 s, an instance starts on a new host and crashes. Its address then falls silent. */
async function crashLoop(fleet: Fleet, name: string): Promise<void> {
  await coldStartWith(fleet, name, 65_000, async () => {
    const page = await fleet.addOne();
    await sleep(3_000);
    const { host } = await fleet.end(page, 'SIGKILL');
    fleet.site.removeHost(host);
    await sleep(2_000);
    fleet.dns.unlist(host.address);
    await sleep(7_000);
  });
}

/** A pause at the end of a wait adds its length. */
async function pauses(fleet: Fleet, name: string): Promise<void> {
  await coldStartWith(fleet, name, fleet.foundingMs + 3_100, async () => {
    await sleep(10_000);
    await whilePaused(fleet, fleet.logbook.running(), () => sleep(3_100));
  });
}

async function busySuccessor(fleet: Fleet, name: string): Promise<void> {
  const { logbook } = fleet;
  await begin(fleet, 2);
  const event = () => {
    const busy = whilePaused(fleet, logbook.members(), () => sleep(6_000));
    return Promise.all([busy, fleet.stop(...logbook.voters())]);
  };
  await keepsLocks(fleet, name, event, 6_000);
}

/** No instance asks for a lock here, so the time without a grant has no bound. */
async function drain(fleet: Fleet, name: string): Promise<void> {
  const { logbook } = fleet;
  const idle = await fleet.add(2);
  fleet.drainMs = 25_000;
  const holder = await fleet.addOne();
  await logbook.settled(3);
  await logbook.runStep(name, 'some locks', async () => {
    const from = now();
    await Promise.all([fleet.stop(holder), sleep(500).then(() => fleet.stop(...idle))]);
    assert(holder.home.at >= from + fleet.drainMs, 'The lock was not held until its work finished');
  });
}

/** As PM2 does with the recipe: two at a time, and each start gets `listen_timeout` at most. */
async function slowReload(fleet: Fleet, name: string): Promise<void> {
  const recipe = join(projectRoot(), 'examples/deploy/ecosystem.config.cjs');
  const [{ listen_timeout: timeout = 3_000 }] = createRequire(import.meta.url)(recipe).apps;
  await begin(fleet, 2);
  const replace = (old: Page) => {
    const ready = sleep(8_000).then(async () => fleet.logbook.ready(await fleet.addOne()));
    return Promise.all([ready, Promise.race([ready, sleep(timeout)]).then(() => fleet.stop(old))]);
  };
  await keepsLocks(fleet, name, () => Promise.all(fleet.logbook.running().map(replace)));
}

/** The old instance stops as soon as the new peer exists, as under PM2 without `wait_ready`. */
async function reloads(fleet: Fleet, name: string): Promise<void> {
  const { logbook } = fleet;
  await begin(fleet, 1);
  await logbook.runStep(name, 'some locks', async () => {
    for (let reload = 0; reload < 3; reload++) {
      const old = first(logbook.running());
      // The pauses let close() begin before the new peer has linked.
      const fresh = await whilePaused(fleet, [old], () => fleet.addOne());
      await Promise.all([whilePaused(fleet, [fresh], () => sleep(500)), fleet.stop(old)]);
      await logbook.working();
    }
  });
}

/** The old instance sees the address of the hub. The DNS lists the new instance 4 s late. */
async function nat(fleet: Fleet, name: string): Promise<void> {
  const { dns, logbook, site } = fleet;
  await begin(fleet, 1);
  const old = fleet.instance(first(logbook.running()));
  const rule = `iif eth0 tcp dport 7400 snat to ${site.hub.address}`;
  await addChain(fleet, old.host, 'nat hook input priority 100', rule);
  await keepsLocks(fleet, name, async () => {
    const host = await site.addHost();
    const fresh = await fleet.started(fleet.start(host));
    await sleep(4_000);
    dns.list(host.address);
    await logbook.ready(fresh);
    await sleep(fleet.times.discoveryDelay);
    await fleet.stop(old);
  });
}

/** Each instance listens on 7400. It is reached only at port 24000 of an address that it lacks. */
async function mappedPorts(fleet: Fleet, name: string): Promise<void> {
  const { dns, logbook, site } = fleet;
  const hosts = await Promise.all(Array.from({ length: 4 }, () => site.addHost()));
  const outer = ({ address }: Host) => address.replace('10.1.0.', '10.1.96.');
  const map = hosts.map((host) => `${outer(host)} : ${host.address}`);
  const rule = `tcp dport 24000 dnat to ip daddr map { ${map} } : 7400`;
  const start = async (host: Host): Promise<void> => {
    await addChain(fleet, host, 'filter hook output priority -300', 'tcp dport 7400 drop');
    await addChain(fleet, host, 'nat hook output priority -100', rule);
    dns.list(outer(host));
    const instance = fleet.start(host, { advertise: `${outer(host)}:24000` });
    await logbook.ready(await fleet.started(instance));
  };
  fleet.options = { ...fleet.options, discover: 'billing-peers:24000', listen: { port: 7400 } };
  await Promise.all(hosts.slice(1).map(start));
  await keepsLocks(fleet, name, async () => {
    await start(first(hosts));
    await fleet.stop(first(logbook.voters()));
    await logbook.settled(3);
  });
}

/** The link falls silent, so the member may lose its lock before it dials again. */
async function changedAddress(fleet: Fleet, name: string): Promise<void> {
  const { dns, logbook, site } = fleet;
  await begin(fleet, 2);
  const { host } = fleet.instance(first(logbook.voters()));
  const losers = logbook.members();
  const step = async () => {
    const lines = 'address flush dev eth0\naddress add 10.1.96.1/16 dev eth0\n';
    await site.run(host, ['ip', '-batch', '-'], lines);
    dns.list('10.1.96.1');
    dns.unlist(host.address);
    await sleep(fleet.times.lease);
    await logbook.working();
    return { losers };
  };
  await logbook.runStep(name, 'some locks', step, fleet.times.lease + fleet.foundingMs);
}

async function spellings(fleet: Fleet, name: string): Promise<void> {
  await begin(fleet, 1);
  await keepsLocks(fleet, name, async () => {
    for (const end of [`.${domain}`, `.${domain}.`, '']) {
      fleet.options = { ...fleet.options, discover: `billing-peers${end}:7400` };
      await fleet.roll();
    }
  });
}

async function otherService(fleet: Fleet, name: string): Promise<void> {
  const host = await fleet.site.addHost();
  const own = { mesh: 'shipping', list: [`${host.address}:7400`], listen: { port: 7400 } };
  const program = fileURLToPath(new URL('./taker.ts', import.meta.url));
  const command = [process.execPath, program, JSON.stringify({ ...fleet.options, ...own })];
  const events: unknown[] = [];
  const other = fleet.site.start(host, command, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
  other.on('message', (event) => events.push(event));
  await begin(fleet, 2);
  fleet.dns.list(host.address);
  await keepsRuns(fleet, name, () => fleet.restartVoter());
  assert.deepEqual(events, ['started', 'holds'], 'The other service must keep its lock');
}

/** By DNS, the command runs on a listed host that has no instance. */
async function wrongRun(fleet: Fleet, name: string): Promise<void> {
  const { dns, options, site } = fleet;
  await begin(fleet, 2);
  const host = fleet.isInFolder ? site.hub : await site.addHost();
  dns.list(host.address);
  const cli = [process.execPath, join(projectRoot(), 'dist/package/cli.cjs')];
  const flags = ['--discover', `${options.discover}`, '--mesh', 'wrong'];
  const env = { PATH: process.env.PATH, LOCKMESH_SECRET: options.secret?.toString() };
  const run = site.start(host, [...cli, 'run', 'backup', ...flags, '--', 'true'], { env });
  const errors = text(run.stderr ?? assert.fail());
  await Promise.race([once(run, 'exit'), sleep(20_000)]);
  await keepsRuns(fleet, name, () => fleet.restartVoter());
  assert(run.exitCode, 'The command must fail');
  assert.match(await errors, /\bmesh\b.*wrong|wrong.*\bmesh\b/);
}

/** Three workers share a host. The survivors pause, so that the new worker gets the port. */
async function withoutPort(fleet: Fleet, name: string): Promise<void> {
  const { host } = fleet.instance(await fleet.addOne());
  const survivors = await Promise.all([host, host].map((it) => fleet.started(fleet.start(it))));
  await fleet.logbook.working();
  await keepsRuns(fleet, name, () => whilePaused(fleet, survivors, () => fleet.restartVoter()));
}

/** Three holders survive without a quorum. */
async function twoVoters(fleet: Fleet, name: string): Promise<void> {
  await begin(fleet, 5);
  await fleet.logbook.settled(5);
  const victims = fleet.logbook.voters().slice(1);
  await keepsRuns(fleet, name, () => Promise.all(victims.map((it) => fleet.end(it, 'SIGKILL'))));
}

/** Waits for no more than a platform can see, and for the first run of the job. */
async function begin(fleet: Fleet, count: number): Promise<void> {
  for (const each of await fleet.add(count)) await fleet.logbook.ready(await fleet.started(each));
  await fleet.logbook.working();
}

/** The mesh stays, grants throughout, and loses no lock. A loss shows up to a lease later. */
function keepsLocks(
  fleet: Fleet,
  name: string,
  event: () => Promise<unknown>,
  busyMs = 0,
): Promise<void> {
  const step = async (): Promise<void> => {
    await event();
    await sleep(fleet.times.lease);
    await fleet.logbook.working();
  };
  return fleet.logbook.runStep(name, 'some locks', step, busyMs + gapMsMax);
}

/**
 * The event stops the mesh. The next mesh remembers the job's run. In single-host mode, it forms
 * at once, and every survivor keeps its lock (rule 13.17).
 */
function keepsRuns(fleet: Fleet, name: string, event: () => Promise<unknown>): Promise<void> {
  const { isInFolder, logbook } = fleet;
  const step = async (): Promise<void> => {
    await event();
    if (isInFolder) await sleep(fleet.times.lease); // a loss would show by then
    await logbook.working();
  };
  if (isInFolder) return logbook.runStep(name, 'a founding', step, gapMsMax);
  return logbook.runStep(name, 'the mesh', step, fleet.times.lease + fleet.foundingMs);
}

/** Starts three instances, and repeats the trouble until each has a lock, or is far too late. */
async function coldStartWith(
  fleet: Fleet,
  name: string,
  msMax: number,
  trouble: () => Promise<void>,
): Promise<void> {
  const pages = await Promise.all([fleet.addOne(), fleet.addOne(), fleet.addOne()]);
  const deadline = now() + 2 * msMax;
  const step = async (): Promise<void> => {
    while (pages.some(({ grants }) => grants.length === 0)) {
      assert(now() < deadline, 'An instance did not get a lock');
      await trouble();
      fleet.logbook.running(); // reads the new grants
    }
  };
  await fleet.logbook.runStep(name, 'some locks', step, msMax);
}

/** To its peers, a stopped process looks like one with synchronous work. */
async function whilePaused<T>(
  fleet: Fleet,
  pages: readonly Page[],
  work: () => Promise<T>,
): Promise<T> {
  for (const page of pages) fleet.instance(page).child.kill('SIGSTOP');
  const result = await work();
  for (const page of pages) fleet.instance(page).child.kill('SIGCONT');
  return result;
}

function addChain({ site }: Fleet, host: Host, type: string, rule: string): Promise<string> {
  const [name] = type.split(' ');
  return site.run(host, ['nft', `table ip platform { chain ${name} { type ${type}; ${rule}; }; }`]);
}
