/**
 * Any async code in a simulation behaves the same for the same seed, and a failure reports how to
 * reproduce it.
 */

import dgram from 'node:dgram';
import { describe, expect, test } from 'vitest';
import { installGuards } from '../../../src/sim/guards/guards.ts';
import { type Sim, type SimFailure, type SimOptions, swarm } from '../../../src/sim/index.ts';
import { resolveSim } from '../../../src/sim/options/resolve-sim.ts';
import { type RunSetup, runSeed } from '../../../src/sim/run/run-seed.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { runSim, withRules } from '../../support/rule-checks/with-rules.ts';

/** Three nodes take turns with a lock, and log each event to `lines`. */
async function takeTurns(sim: Sim, lines: string[]): Promise<void> {
  const turns = sim.nodes.map((node) => {
    return node.run(async ({ id, peer, random, sleep, now }) => {
      for (let turn = 0; turn < 5; turn += 1) {
        await sleep(random() * 100);
        await using lock = await peer.acquire('x');
        lines.push(`${sim.now} ${now()} ${id} has ${lock.token}`);
        await Promise.all([sleep(random() * 20), Promise.resolve()]);
        lines.push(`${sim.now} ${id} is done`);
      }
    });
  });
  await Promise.all(turns);
}

async function traceOf(options: SimOptions): Promise<{ lines: string[]; hash: string }> {
  const lines: string[] = [];
  const { hash } = await runSim(options, (sim) => takeTurns(sim, lines));
  return { lines, hash };
}

/** Returns the failure of a simulation that is expected to fail. */
async function failureOf(
  options: SimOptions,
  scenario: (sim: Sim) => void | Promise<void>,
): Promise<SimFailure> {
  return await runSim(options, scenario).then(
    () => {
      throw new Error('It did not fail');
    },
    (error) => error,
  );
}

const faulty: SimOptions = { peer: { lease: 1_000 }, faults: swarm({ for: 10_000 }) };

describe('runSim()', () => {
  test('runs async code identically for the same seed', async () => {
    const one = await traceOf({ seeds: [7] });
    const other = await traceOf({ seeds: [7] });
    expect(one.lines).toHaveLength(30);
    expect(other).toEqual(one);
  });

  test('runs differently for a different seed', async () => {
    const one = await traceOf({ seeds: [7] });
    const other = await traceOf({ seeds: [8] });
    expect(other.lines).not.toEqual(one.lines);
    expect(other.hash).not.toBe(one.hash);
  });

  test('is not disturbed by another simulation in the same process', async () => {
    const alone = await Promise.all([1, 2, 3].map((seed) => traceOf({ seeds: [seed] })));
    const runs = [1, 2, 3].map(async (seed) => {
      for (let other = 0; other < seed; other += 1) await Promise.resolve();
      return await traceOf({ seeds: [seed] });
    });
    expect(await Promise.all(runs)).toEqual(alone);
  });

  test('is not affected by the random draws and log lines of the scenario', async () => {
    const lines: string[] = [];
    const { hash } = await runSim({ seeds: [7] }, async (sim) => {
      for (let draws = 0; draws < 100; draws += 1) sim.log(`drawn: ${sim.random.next()}`);
      await takeTurns(sim, lines);
    });
    expect({ lines, hash }).toEqual(await traceOf({ seeds: [7] }));
  });

  test('is not affected by inspecting tasks or recording call sites', async () => {
    const uninstall = installGuards();
    const sim = resolveSim(withRules({}));
    const hashOf = async (more: Partial<RunSetup>): Promise<string> => {
      const lines: string[] = [];
      const setup = { sim, seed: 7, steps: [], ...more };
      const { failure, hash } = await runSeed(setup, (each) => takeTurns(each, lines));
      expect(failure).toBeNull();
      return hash;
    };
    const plain = await hashOf({});
    expect(await hashOf({ onTask: (task) => String(task.detail) })).toBe(plain);
    expect(await hashOf({ keepsSites: true })).toBe(plain);
    uninstall();
  });

  test('is deterministic under faults', async () => {
    const report = await runSim({ ...faulty, seeds: 6, twice: true }, async (sim) => {
      for (const node of sim.nodes) {
        void node.run(async ({ peer, sleep }) => {
          for (;;) {
            await sleep(300);
            const lock = await peer.acquire('x', { timeout: 2_000 }).catch(() => null);
            await sleep(20);
            await lock?.release();
          }
        });
      }
      await sim.sleep(15_000);
    });
    expect(report.grants).toBeGreaterThan(200);
    expect(report.grantsUnderFault).toBeGreaterThan(40);
    expect(Object.keys(report.effects).length).toBeGreaterThan(5);
  });

  test('names the first event at which two runs of a seed differ', async () => {
    let runs = 0;
    const failure = await failureOf({ twice: true }, async (sim) => {
      runs += 1;
      await sim.sleep(1_000 + runs);
    });
    expect(failure.source).toBe('twice');
    expect(failure.message).toMatch(
      /Two runs of the same seed differ at event \d+\. First run: .+\. Second run: .+/,
    );
  });

  test('accepts two runs of a seed that differ only because the first fills a cache', async () => {
    let cached: Promise<void> | undefined;
    const report = await runSim({ twice: true }, async (sim) => {
      cached ??= sim.sleep(5);
      await cached;
    });
    expect(report.seeds).toBe(1);
  });

  test('names the error if only the first of two runs of a seed passes', async () => {
    let runs = 0;
    const failure = await failureOf({ twice: true }, async (sim) => {
      if (++runs > 1) throw new Error('The table exists');
      await sim.sleep(5);
    });
    expect(failure.message).toContain('Second run: failed (The table exists)');
  });

  test('runs seeds until one fails, and reports that seed', async () => {
    const seen: number[] = [];
    const failure = await failureOf({ seeds: 10 }, (sim) => {
      seen.push(sim.seed);
      if (sim.seed === 4) throw new RangeError('The fourth is odd');
    });
    expect(seen).toEqual([1, 2, 3, 4]);
    expect(failure).toMatchObject({ name: 'SimFailure', seed: 4, source: 'scenario' });
    expect(failure.cause).toBeInstanceOf(RangeError);
    expect(failure.message).toContain('The fourth is odd');
  });

  test('simulates an hour without waiting in real time', async () => {
    const hourMs = 3_600_000;
    const { simulatedMs } = await runSim({ timeout: 2 * hourMs }, (sim) => sim.sleep(hourMs));
    expect(simulatedMs).toBeGreaterThan(hourMs);
  });
});

describe('a failure', () => {
  /** Fails if the run has both a crash and a partition. */
  const scenario = async (sim: Sim): Promise<void> => {
    await sim.sleep(15_000);
    const effects = effectsOf(sim);
    const isBad = (effects['processes killed'] ?? 0) > 0 && (effects['messages held'] ?? 0) > 0;
    if (isBad) throw new Error('A crash and a partition');
  };

  test('has a replay token that reproduces it', async () => {
    const first = await failureOf({ ...faulty, seeds: 50 }, scenario);
    expect(first.message).toContain(`To reproduce: runSim({ …, replay: '${first.token}' }, …)`);
    const second = await failureOf({ ...faulty, seeds: 50, replay: first.token }, scenario);
    expect(second.message).toBe(first.message);
    expect(second.at).toBe(first.at);
  });

  test('is shrunk to the faults that it needs', async () => {
    const whole = await failureOf({ ...faulty, seeds: 50, shrink: false }, scenario);
    const small = await failureOf({ ...faulty, seeds: 50 }, scenario);
    expect(small.seed).toBe(whole.seed);
    expect(small.faults.length).toBeLessThan(whole.faults.length);
    expect(small.faults.length).toBeLessThanOrEqual(2);
  });

  test('lists the last events, including the log lines of the scenario', async () => {
    const failure = await failureOf({}, async (sim) => {
      await sim.node('a').peer.acquire('x');
      sim.log('a has it');
      await sim.sleep(1);
      throw new Error('Enough');
    });
    expect(failure.events.join('\n')).toMatch(/b receives prepare .+\n.+ms {2}a has it\n/s);
  });

  test('can come from an error in a program on a node', async () => {
    const failure = await failureOf({}, async (sim) => {
      void sim.node('b').run(async ({ sleep }) => {
        await sleep(5);
        throw new Error('The program is wrong');
      });
      await sim.sleep(1_000);
    });
    expect(failure).toMatchObject({ source: 'node b' });
    expect(failure.at).toBeLessThan(20);
  });
});

describe('goals', () => {
  test('that no seed reaches fail the simulation', async () => {
    const run = runSim({ seeds: 3 }, (sim) => {
      sim.sometimes('two', sim.seed === 2);
      sim.sometimes('nine', sim.seed === 9);
    });
    await expect(run).rejects.toThrow('Goals not reached in 3 seeds: "nine"');
  });

  test('are listed in the report when they are reached', async () => {
    const { witnessed } = await runSim({ goals: ['granted'] }, async (sim) => {
      sim.sometimes('begun');
      await sim.node(0).peer.acquire('x');
      sim.sometimes('granted');
    });
    expect(witnessed).toEqual(['begun', 'granted']);
  });

  test('in the options must be reached, even if the scenario does not declare them', async () => {
    const run = runSim({ goals: ['the moon'] }, () => {});
    await expect(run).rejects.toMatchObject({ code: 'ERR_SIM_GOALS', goals: ['the moon'] });
  });
});

describe('access to the network', () => {
  test('is blocked, with an error that names the call site', async () => {
    const failure = await failureOf({}, async (sim) => {
      await sim.sleep(1);
      dgram.createSocket('udp4');
    });
    expect(failure.message).toMatch(
      /Cannot call dgram\.createSocket in a simulation: .+run-sim\.slow\.test\.ts:\d+/,
    );
  });

  test('fails the run even if the program swallows the error', async () => {
    const failure = await failureOf({}, async (sim) => {
      await sim.node('a').run(() => {
        try {
          return dgram.createSocket('udp4');
        } catch {
          return 0;
        }
      });
      await sim.sleep(1);
    });
    expect(failure).toMatchObject({ source: 'real world', cause: { call: 'dgram.createSocket' } });
  });

  test('is restored after the run', async () => {
    await runSim({}, () => {});
    expect(Date.now()).toBeGreaterThan(0);
    expect(Math.random()).toBeLessThan(1);
  });
});

describe('a failure of the twice check', () => {
  test.each([1, 3])('passes one trace to the trace callback, with %i seeds', async (seeds) => {
    const lastEvents: unknown[] = [];
    let runs = 0;
    await failureOf(
      { seeds, twice: true, trace: (trace) => lastEvents.push(trace.at(-1)) },
      (sim) => {
        runs += 1;
        return sim.sleep(runs);
      },
    );
    expect(lastEvents).toMatchObject([{ type: 'violation', check: 'twice' }]);
  });
});
