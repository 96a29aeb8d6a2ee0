/**
 * The waits of a scenario resolve at the exact event, and hangs are reported.
 */

import { describe, expect, test } from 'vitest';
import type { Sim, SimFailure, SimOptions, SimProcess } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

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

describe('sim.at()', () => {
  test('resolves when the message is sent, before it is delivered', async () => {
    await runSim({}, async (sim) => {
      const delivered = sim.at('commit delivered');
      const granted = sim.node('a').peer.acquire('x');
      const { at, node, other } = await sim.at('commit sent', { node: 'a', with: 'b' });
      expect([at, node, other]).toEqual([sim.now, 'a', 'b']);
      expect(sim.node('b').peer.status().state).toBe('ready');
      await expect(Promise.race([delivered, Promise.resolve('not yet')])).resolves.toBe('not yet');
      expect((await granted).held).toBe(true);
      expect((await delivered).at).toBeGreaterThan(at);
    });
  });

  test('allows a crash between a grant and the delivery of its commit', async () => {
    const { grants } = await runSim({ peer: { lease: 1_000 } }, async (sim) => {
      void sim.node('a').peer.acquire('x');
      await sim.at('commit sent', { node: 'a' });
      sim.node('a').crash({ network: 'reset, tail lost' });
      // No other peer knows of the grant, but its votes block others until the lease expires.
      const crashedAt = sim.now;
      const next = await sim.node('b').peer.acquire('x');
      expect(sim.now - crashedAt).toBeGreaterThan(500);
      expect(next.held).toBe(true);
    });
    expect(grants).toBe(2);
  });

  test('counts occurrences from the time of the call', async () => {
    await runSim({}, async (sim) => {
      const [, third] = await Promise.all([
        sim.node('a').run(async ({ peer, sleep }) => {
          for (let turn = 1; turn <= 3; turn += 1) {
            await sleep(100);
            await (await peer.acquire('x')).release();
          }
        }),
        sim.at('all votes in', { nth: 3 }),
      ]);
      expect(third.at).toBeGreaterThan(300);
      expect(third.at).toBeLessThan(400);
    });
  });

  test('gives up after its timeout', async () => {
    await runSim({}, async (sim) => {
      const error = await sim.at('claim lost', { timeout: 50 }).catch((reason) => reason);
      expect(error).toMatchObject({ code: 'ERR_SIM_TIMEOUT' });
      expect(error.message).toBe('Timed out after 50 ms while waiting for "claim lost"');
    });
  });

  test('rejects an unknown point, and lists the valid points', async () => {
    const point: string = 'comit sent';
    const failure = await failureOf({}, async (sim) => {
      await Reflect.apply(sim.at, sim, [point]);
    });
    expect(failure.message).toContain('the point must be one of abort sent, ');
    expect(failure.message).toContain('invalid value "comit sent"');
  });
});

describe('sim.until()', () => {
  test('resolves before any further event runs', async () => {
    await runSim({}, async (sim) => {
      let turns = 0;
      void sim.node('a').run(async ({ sleep }) => {
        for (;;) {
          await sleep(1);
          turns += 1;
        }
      });
      await sim.until(() => turns === 7);
      expect(turns).toBe(7);
    });
  });

  test('rejects with the error that the condition throws', async () => {
    await runSim({}, async (sim) => {
      const wrong = (): boolean => {
        if (sim.now > 100) throw new RangeError('Too late');
        return false;
      };
      await expect(sim.until(wrong)).rejects.toThrow(RangeError);
    });
  });

  test('quotes the condition when it times out', async () => {
    await runSim({}, async (sim) => {
      const waiting = sim.until(() => sim.now < 0, { timeout: 1_000 });
      await expect(waiting).rejects.toThrow(
        'Timed out after 1,000 ms while waiting until sim.now < 0',
      );
    });
  });

  test('rejects an async condition', async () => {
    await runSim({}, async (sim) => {
      await expect(sim.until(async () => true)).rejects.toThrow('received a promise');
    });
  });
});

describe('a scenario that hangs', () => {
  test('fails with a list of the pending waits, their start times and call sites', async () => {
    const failure = await failureOf({ timeout: 60_000 }, async (sim) => {
      const lock = await sim.node('a').peer.acquire('x');
      void sim.node('b').run(({ peer }) => peer.acquire('x'));
      void sim.node('c').run(({ sleep }) => sleep(100_000));
      void sim.at('claim failed', { node: 'b', nth: 2 });
      await sim.until(() => !lock.held, { what: 'the lock is lost' });
    });
    expect(failure).toMatchObject({ source: 'hang', cause: { code: 'ERR_SIM_HANG' } });
    const file = String.raw`test/sim/scenario/sim-waiting\.long\.test\.ts`;
    const here = String.raw`\(started at virtual time [\d.]+ ms, called from ${file}:\d+:\d+\)`;
    const expected = [
      `the scenario is waiting for "claim failed" on b \\(occurrence 2\\) ${here}`,
      `the scenario is waiting until the lock is lost ${here}`,
      `b is waiting to acquire "x" ${here}`,
      `c is sleeping for 100000 ms ${here}`,
    ];
    for (const line of expected) expect(failure.message).toMatch(new RegExp(line));
    expect(failure.message).toContain('did not finish within 60,000 ms');
    expect(failure.message).toContain('a is ready');
  });

  test('reports a call that can never return because its process has exited', async () => {
    const failure = await failureOf({ timeout: 20_000 }, async (sim) => {
      await sim.node('b').peer.acquire('x');
      const never = sim.node('a').peer.acquire('x');
      await sim.sleep(10);
      sim.node('a').crash();
      await never;
    });
    expect(failure.message).toMatch(
      /a is waiting to acquire "x" \(started at .+\), but its process has exited/,
    );
    expect(failure.message).toContain('a is down');
  });

  test('fails immediately when no events are left', async () => {
    const failure = await failureOf({ nodes: 1 }, async (sim) => {
      await sim.node('a').stop();
      await new Promise(() => {});
    });
    expect(failure.message).toContain(
      'The scenario has not finished, but no events are left to run',
    );
    expect(failure.message).toContain('no simulated call is pending');
  });

  test.each([
    ['calls a closed peer', ({ peer }: SimProcess) => peer.acquire('x')],
    ['sleeps on an aborted signal', ({ sleep, signal }: SimProcess) => sleep(10, { signal })],
  ])('fails if a program %s in a loop without advancing time', async (_, ask) => {
    const failure = await failureOf({}, async (sim) => {
      void sim.node('a').run(async (process) => {
        for (;;) {
          if (!process.signal.aborted) await process.sleep(10);
          await Promise.resolve(ask(process)).catch(() => {});
        }
      });
      await sim.sleep(50);
      await sim.node('a').stop();
      await sim.sleep(1_000);
    });
    expect(failure).toMatchObject({ source: 'hang', cause: { code: 'ERR_SIM_HANG' } });
    expect(failure.message).toContain(
      'more than 20000 API calls without virtual time advancing. The last call was made on node a',
    );
    expect(failure.message).toMatch(
      new RegExp(
        'last call was made on node a, ' +
          'at test/sim/scenario/sim-waiting\\.long\\.test\\.ts:\\d+:\\d+\\. ' +
          'If this is a retry loop, sleep between',
      ),
    );
  });

  test('fails during startup if the peers refuse each other', async () => {
    const peer = ({ id }: { id: string }) => ({ mesh: id });
    const failure = await failureOf({ peer, timeout: 10_000 }, () => {});
    expect(failure.message).toContain('the scenario is waiting for all peers to be ready');
  });
});
