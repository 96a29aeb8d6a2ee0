/** Runs three workers against two locks, and counts failures using the simulator's true time. */

import { runSim, type Sim, type SimOptions, type SimProcess } from '../../src/sim/index.ts';
import { listen } from '../../test/support/sim-channel.ts';
import { createClient, type Words } from './client.ts';
import { type Fault, repeat } from './faults.ts';
import { type Held, leaseMs, type Way } from './ways.ts';

const runMs = 5_000;
const sampleMs = 5;
const workers = ['a', 'b', 'c'];
const nodes = [...workers, { id: 'server', votes: false }];
const meshWorld: SimOptions = { nodes, peer: { lease: leaseMs } };
// Every simulated node has a peer. The baselines do not use it, so a long lease keeps it quiet.
const serverWorld: SimOptions = { nodes, peer: { lease: 600_000 }, cold: true, checks: false };

/** Totals across several runs. See main.ts for what each one means. */
export class Figures {
  grants = 0;
  doubleGrants = 0;
  tokensBack = 0;
  idleMs = 0;
  longestIdleMs = 0;
  observedMs = 0;
  messages = 0;
}

export async function measure(way: Way, fault: Fault, seeds: number): Promise<Figures> {
  const figures = new Figures();
  const { serve } = way;
  const report = await runSim({ ...(serve ? serverWorld : meshWorld), seeds }, async (sim) => {
    const [x, y] = [new Ledger('x', figures), new Ledger('y', figures)];
    const work = async (process: SimProcess): Promise<never> => {
      const { id, random, sleep } = process;
      const client = createClient(sim, process, () => figures.messages++);
      for (;;) {
        await sleep(50 + 100 * random());
        const ledger = random() < 0.5 ? x : y;
        ledger.users.set(id, null);
        let held = await way.attempt(ledger.name, process, client);
        for (let delayMs = 10; held === null; delayMs = Math.min(2 * delayMs, 160)) {
          await sleep(delayMs * (0.5 + random()));
          held = await way.attempt(ledger.name, process, client);
        }
        ledger.grant(sim, id, held);
        // The worker checks its lock before each step.
        for (let steps = 4 * random(); steps > 0 && held.isHeld(); steps -= 1) await sleep(60);
        ledger.users.delete(id);
        await held.release();
      }
    };
    sim.node('server').run((process) => {
      const answer = serve?.(process);
      listen(sim, 'locks', async (channel) => {
        for await (const command of channel) {
          figures.messages += 1;
          channel.send(answer?.(command as Words));
        }
      });
    });
    for (const id of workers) sim.node(id).run(work);
    await Promise.race([repeat(sim, fault), Promise.all([x.watch(sim), y.watch(sim)])]);
  });
  if (!serve) figures.messages = report.messages;
  return figures;
}

/** The true state of one lock, which no worker can see. */
class Ledger {
  readonly name: string;
  /** Maps each holder to its lock, and each waiter to `null`. */
  readonly users: Map<string, Held | null> = new Map();
  readonly #figures: Figures;
  #greatestToken = 0;

  constructor(name: string, figures: Figures) {
    this.name = name;
    this.#figures = figures;
  }

  grant(sim: Sim, worker: string, held: Held): void {
    const isTaken = [...this.users].some(([id, other]) => sim.node(id).isUp && other?.isHeld());
    this.#figures.grants += 1;
    if (isTaken) this.#figures.doubleGrants += 1;
    if (held.token <= this.#greatestToken) this.#figures.tokensBack += 1;
    this.#greatestToken = Math.max(this.#greatestToken, held.token);
    this.users.set(worker, held);
  }

  /** Samples whether the lock is idle, until the run ends. */
  async watch(sim: Sim): Promise<void> {
    let idleForMs = 0;
    for (let ms = 0; ms < runMs; ms += sampleMs) {
      await sim.sleep(sampleMs);
      for (const id of workers) if (!sim.node(id).isUp) this.users.delete(id);
      const active = [...this.users].flatMap(([id, held]) => (sim.node(id).isPaused ? [] : held));
      const isIdle = active.includes(null) && !active.some((held) => held?.isHeld());
      idleForMs = isIdle ? idleForMs + sampleMs : 0;
      if (isIdle) this.#figures.idleMs += sampleMs;
      this.#figures.longestIdleMs = Math.max(this.#figures.longestIdleMs, idleForMs);
    }
    this.#figures.observedMs += runMs;
  }
}
