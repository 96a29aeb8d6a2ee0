/** Simulates one deploy of a service whose instances each hold a lock, and keep taking another. */

import type { Lock } from '../../../src/peer/index.ts';
import type { Sim, SimNode, SimPeerOptions, SimProcess } from '../../../src/sim/index.ts';
import { releaseAtClose } from '../../support/release-at-close.ts';
import type { Incident, Setup } from './setups.ts';
import type { Simulator } from './simulator.ts';

export interface Outcome {
  lostLocks: number;
  /** The longest time in which no instance got a lock. */
  gapMs: number;
  /** How long three or more instances ran with one voter. */
  oneVoterMs: number;
  readonly warnings: Set<string>;
}

/** With truncated lists, more instances than this take very long to bootstrap. */
const coldStartMax = 6;

/** A deploy that waits this long for one step has stalled, which fails the search. */
const stallMs = 400_000;

/** After an incident, an outage that lasts this long counts as permanent. */
const outageMsMax = 200_000;

const victimStartupMs = [20_000, 35_000];

export async function simulateDeploy(
  simulator: Simulator,
  setup: Setup,
  seed: number,
): Promise<Outcome> {
  const outcome = { lostLocks: 0, gapMs: 0, oneVoterMs: 0, warnings: new Set<string>() };
  simulator.listsOnlyOthers = setup.listsOnlyOthers === true;
  const options = {
    seeds: [seed],
    nodes: Math.min(setup.instances, coldStartMax),
    discovery: setup.discovery?.source
      ? setup.discovery
      : { cachePerZone: true, ...setup.discovery },
    peer: setup.peer,
    // Many rows break the discovery assumption. The campaign checks the guarantees.
    checks: false,
    shrink: false,
    timeout: 10 * stallMs,
  };
  await simulator.runSim(options, (sim) => new Deploy(sim, setup, outcome, simulator).play());
  return outcome;
}

class Deploy {
  readonly #sim: Sim;
  readonly #simulator: Simulator;
  readonly #setup: Setup;
  readonly #outcome: Outcome;
  readonly #removals: Promise<void>[] = [];
  readonly #batchPrograms = new Set<SimNode>();
  #isMeasuring = false;
  #grantedAt = 0;

  constructor(sim: Sim, setup: Setup, outcome: Outcome, simulator: Simulator) {
    this.#sim = sim;
    this.#simulator = simulator;
    this.#setup = setup;
    this.#outcome = outcome;
  }

  async play(): Promise<void> {
    const sim = this.#sim;
    const { deployment } = sim;
    const { batchPrograms = [], discovery, instances, lookups, observeMs = 70_000 } = this.#setup;
    deployment.run((process) => this.#serve(process));
    if (instances > coldStartMax) {
      await deployment.scale(instances);
      await sim.sleep(120_000);
    }
    const old = [...deployment.instances];
    const script = this.#setup.listedScript && deployment.add({ peer: this.#setup.listedScript });
    if (script) await sim.sleep(45_000);
    // The deploy starts at a random point in the life of a cached result.
    await sim.sleep(12_000 + this.#between(0, discovery?.cache ?? 30_000));
    this.#isMeasuring = true;
    const sampling = this.#sampleVoters();
    if (lookups === 'freeze') deployment.freezeAnswers({ for: 90_000 });
    if (lookups === 'fail') {
      void sim.sleep(this.#between(0, 25_000)).then(() => deployment.failAnswers({ for: 90_000 }));
    }
    this.#removals.push(...batchPrograms.map((peer) => this.#runBatchProgram(peer)));
    const { action, incident } = this.#setup;
    if (incident) await this.#suffer(incident);
    else if (action === 'cold start') await this.#startCold(old);
    else await this.#deploy(old);
    if (script) await deployment.remove(script.id);
    await Promise.all(this.#removals);
    await sim.sleep(observeMs);
    const endedAt = sim.now;
    const isPermanent = (): boolean => !!incident && sim.now - this.#grantedAt >= outageMsMax;
    await this.#until('grants resume', () => this.#grantedAt > endedAt || isPermanent());
    if (isPermanent()) this.#outcome.gapMs = outageMsMax;
    this.#isMeasuring = false;
    await sampling;
  }

  async #deploy(old: SimNode[]): Promise<void> {
    const { deployment } = this.#sim;
    const { action, surge = 1 } = this.#setup;
    if (action === 'scale to three') {
      await deployment.scale(3);
      await this.#until('there are three voters', () => deployment.voters.length === 3);
    } else if (action === 'restart') {
      for (const node of old) await this.#restart(node);
    } else {
      while (old.length > 0) await Promise.all(old.splice(0, surge).map((it) => this.#replace(it)));
    }
  }

  async #suffer({ hangMs = 0, last, powerOffMs = 0 }: Incident): Promise<void> {
    const sim = this.#sim;
    const victims = sim.random.shuffled(sim.deployment.voters).slice(0, 2);
    const fail = async (node: SimNode, index: number): Promise<void> => {
      const fate = node === victims.at(-1) ? last : undefined;
      const boot = victimStartupMs[index] ?? 0;
      if (hangMs > 0) node.pause();
      await sim.sleep(hangMs);
      node.crash({ network: powerOffMs > 0 ? 'silent' : 'reset' });
      if (fate === 'is replaced') sim.deployment.add({ boot });
      if (fate !== undefined) return;
      await sim.sleep(powerOffMs + 1_000);
      this.#simulator.boot(sim, node);
      await sim.sleep(boot);
      await node.restart();
    };
    await Promise.all(victims.map(fail));
  }

  async #startCold(nodes: readonly SimNode[]): Promise<void> {
    await Promise.all(nodes.map((node) => node.stop()));
    const start = async (node: SimNode): Promise<void> => {
      await this.#sim.sleep(this.#between(500, 5_000));
      await node.restart();
    };
    await Promise.all(nodes.map(start));
  }

  async #restart(node: SimNode): Promise<void> {
    await node.stop();
    await this.#sim.sleep(this.#between(500, 3_000));
    await node.restart();
    await this.#until(`${node.id} is ready`, () => isReady(node));
    await this.#sim.sleep(this.#between(1_000, 20_000));
  }

  async #replace(old: SimNode): Promise<void> {
    const setup = this.#setup;
    if (setup.stopsFirst) this.#removals.push(this.#remove(old));
    const startupMs = setup.startupMs ? this.#between(...setup.startupMs) : 0;
    const boot = this.#between(500, 5_000);
    const lag = setup.listsOnlyReady ? boot + startupMs + this.#between(0, 2_000) : undefined;
    const next = this.#sim.deployment.add({ boot, lag, peer: setup.newPeer });
    await this.#sim.sleep(boot + (setup.ignoresStartup ? 0 : startupMs));
    await this.#until(`${next.id} is ready`, () => isReady(next));
    await this.#sim.sleep(setup.minReadyMs ?? 0);
    if (!setup.stopsFirst) this.#removals.push(this.#remove(old));
  }

  async #remove(node: SimNode): Promise<void> {
    const { deployment } = this.#sim;
    if (this.#setup.listsOnlyReady) deployment.unlist(node.id);
    await this.#sim.sleep(this.#setup.preStopMs ?? 0);
    if (!this.#setup.exitsWithoutClose) return deployment.remove(node.id);
    node.crash();
    await this.#sim.sleep(1_000);
    deployment.kill(node.id);
  }

  async #runBatchProgram(peer: SimPeerOptions): Promise<void> {
    const { deployment } = this.#sim;
    const node = deployment.add({ boot: this.#between(500, 5_000), peer });
    this.#batchPrograms.add(node);
    deployment.unlist(node.id);
    await this.#sim.sleep(60_000);
    await deployment.remove(node.id);
  }

  async #serve({ peer, signal, sleep }: SimProcess): Promise<void> {
    const outcome = this.#outcome;
    peer.on('warning', ({ type }) => {
      // An incident should warn, and a version that recovers sooner has time for other warnings.
      if (this.#setup.incident) return;
      if (this.#isMeasuring && !signal.aborted) outcome.warnings.add(type);
    });
    peer.on('lost', () => {
      if (this.#isMeasuring && !signal.aborted) outcome.lostLocks += 1;
    });
    let lasting: Lock | undefined;
    while (!signal.aborted) {
      try {
        if (!lasting?.held)
          lasting = releaseAtClose(await peer.acquire(`lasting-${peer.id}`, { signal }));
        const probe = await peer.acquire(`probe-${peer.id}`, { signal });
        const { now } = this.#sim;
        if (this.#isMeasuring) outcome.gapMs = Math.max(outcome.gapMs, now - this.#grantedAt);
        this.#grantedAt = now;
        await probe.release();
      } catch {
        // A failed call counts as time without a grant.
      }
      await sleep(this.#setup.instances > coldStartMax ? 8_000 : 2_000);
    }
  }

  async #sampleVoters(): Promise<void> {
    while (this.#isMeasuring) {
      const { instances } = this.#sim.deployment;
      const running = instances.filter((it) => it.isUp && !this.#batchPrograms.has(it));
      const hasOneVoter = running.find(isReady)?.peer.status().voters.length === 1;
      if (hasOneVoter && running.length >= 3) this.#outcome.oneVoterMs += 1_000;
      await this.#sim.sleep(1_000);
    }
  }

  /** Polls, as a platform does. */
  async #until(what: string, isDone: () => boolean): Promise<void> {
    const deadline = this.#sim.now + stallMs;
    while (!isDone()) {
      if (this.#sim.now > deadline) throw new Error(`Timed out waiting until ${what}`);
      await this.#sim.sleep(200);
    }
  }

  #between(min: number, max: number): number {
    return this.#sim.random.between(min, max);
  }
}

function isReady(node: SimNode): boolean {
  return node.isUp && node.peer.health().ready;
}
