/**
 * The faults that the fault sweep injects. Each affects the node that has just taken a step. A
 * fault on a different node commutes with that step, and is injected at that node's own steps.
 */

import type { Sim, SimLink, SimNode } from '../../../src/sim/index.ts';
import type { PlatformEffects } from '../campaign/platform-effects.ts';
import type { Workload } from './workload.ts';

export interface Target {
  readonly sim: Sim;
  readonly node: SimNode;
  readonly platform: PlatformEffects;
  readonly workload: Workload;
}

export interface Fault {
  /** Whether it may cost a running process its locks in single-host mode. */
  readonly outlastsLease?: true;
  /** Resolves when the fault is over. */
  inject(target: Target): Promise<void> | void;
}

export type Faults = Readonly<Record<string, Fault>>;

/** Longer than an undisturbed bootstrap in single-host mode. */
const shortMs = 600;
/** Longer than the default lease. */
const longMs = 11_000;
/** Longer than a bootstrap across hosts, with the `discoveryDelay` of the scopes. */
const outageMs = 30_000;

const common: Faults = {
  kill: { inject: ({ node, sim }) => sim.deployment.kill(node.id, { network: 'reset' }) },
  close: { inject: ({ node, sim }) => close(sim, node) },
  'start-rival': { inject: ({ sim }) => startRival(sim) },
};

export const onOneHost: Faults = {
  ...common,
  'short-pause': { inject: (target) => pause(target, shortMs) },
  'long-pause': { outlastsLease: true, inject: (target) => pause(target, longMs) },
  'delay-input': { inject: (target) => delay(target, linksTo(target)) },
  'delay-one-link': { inject: (target) => delay(target, linksFrom(target).slice(0, 1)) },
  'drop-frames': { inject: dropFrames },
  'stall-list': { inject: (target) => stallList(target, shortMs) },
  release: { inject: ({ node, workload }) => workload.release(node) },
  steal: { inject: ({ node, workload }) => workload.steal(node) },
};

export const acrossHosts: Faults = {
  ...common,
  restart: { inject: restart },
  'long-pause': { inject: (target) => pause(target, outageMs) },
  partition: { inject: partition },
  'fail-list': { inject: failList },
};

export async function close(sim: Sim, node: SimNode): Promise<void> {
  await node.stop();
  sim.deployment.kill(node.id);
}

export async function restart({ node, sim }: Pick<Target, 'node' | 'sim'>): Promise<void> {
  node.crash({ network: 'reset' });
  await sim.sleep(500);
  if (sim.deployment.instances.includes(node)) void node.restart();
  await sim.sleep(100);
}

/** Its wall clock is behind, so it counts as the oldest peer, and tries to bootstrap. */
function startRival(sim: Sim): Promise<void> {
  sim.deployment.add({ boot: 1 }).clock.jump(-sim.now - 100);
  return sim.sleep(100);
}

function pause({ node, sim }: Target, ms: number): Promise<void> {
  node.pause(ms);
  return sim.sleep(ms);
}

async function delay({ sim }: Target, links: readonly SimLink[]): Promise<void> {
  for (const link of links) link.hold();
  await sim.sleep(shortMs);
  for (const link of links) link.release();
}

/** The node still answers discovery, but its locks do not reach the bootstrapping peer. */
async function dropFrames(target: Target): Promise<void> {
  const drops = linksFrom(target).map((link) => link.drop());
  await target.sim.sleep(shortMs);
  for (const drop of drops) drop.stop();
  // A real connection cannot lose data and stay open.
  for (const link of linksFrom(target)) link.break();
}

async function stallList({ node, platform, sim }: Target, ms: number): Promise<void> {
  const resume = platform.stallLookUps(node);
  await sim.sleep(ms);
  resume();
}

function partition({ node, sim }: Target): Promise<void> {
  sim.deployment.isolate([node.id], { for: outageMs });
  return sim.sleep(outageMs);
}

function failList({ node, sim }: Target): Promise<void> {
  sim.deployment.failAnswers({ zone: node.zone, for: longMs });
  return sim.sleep(longMs);
}

function linksFrom({ node, sim }: Target): SimLink[] {
  const others = sim.deployment.instances.filter((other) => other !== node);
  return others.map(({ id }) => sim.link(node.id, id));
}

function linksTo(target: Target): SimLink[] {
  return linksFrom(target).map(({ from, to }) => target.sim.link(to, from));
}
