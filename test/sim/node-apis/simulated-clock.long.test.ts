/** A service that reads the clock, logs and sets timeouts runs unchanged in a simulation. */

import { execFileSync } from 'node:child_process';
import { randomUUIDv7 } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir, uptime } from 'node:os';
import pino from 'pino';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { root } from '../../support/sources.ts';

const zero = Date.UTC(2026, 0, 1);
const hour = 3_600_000;

const read = () => [Date.now(), new Date().toISOString(), Date(), performance.now()];

function shown({ wall, monotonic }: { wall: number; monotonic: number }) {
  return [Math.floor(wall), new Date(wall).toISOString(), String(new Date(wall)), monotonic];
}

/** Records, for each place in the code, whether it has always read the clocks of its node. */
function lookAt(node: SimNode, places: Record<string, boolean>) {
  return (place: string) => () => {
    places[place] = places[place] !== false && String(read()) === String(shown(node.clock));
  };
}

describe('the simulated clock', () => {
  test('is the clock of the node in every callback of a program', async () => {
    const places: Record<string, boolean> = {};
    await runSim({ seeds: 1 }, async (sim) => {
      for (const node of sim.nodes) {
        const look = lookAt(node, places);
        node.clock.jump((node.index + 1) * hour);
        node.clock.drift(1_000 * node.index);
        void node.run(async ({ id, peer, signal, request }) => {
          look('start')();
          peer.on('lost', look('lost')).on('close', look('close'));
          signal.addEventListener('abort', look('stop'));
          AbortSignal.timeout(5).addEventListener('abort', look('timeout'));
          await request(() => {}).then(look('answer'));
          await sim.sleep(10).then(look('sleep'));
          await peer.locks.request('x', look('callback'));
          await peer.runOnce(`job ${id}`, look('job'));
          (await peer.acquire(id)).signal.addEventListener('abort', look('signal'));
        });
      }
      await sim.sleep(1_000);
      sim.node('a').pause(15_000);
      await sim.sleep(16_000);
      await sim.node('b').restart();
      await sim.sleep(1_000);
    });
    const all = 'start lost close stop timeout answer sleep callback job signal';
    expect(places).toEqual(Object.fromEntries(all.split(' ').map((place) => [place, true])));
  });

  test('is read by Temporal, Intl, version 7 UUIDs and the uptime of the host', async () => {
    const zone = 'Asia/Tokyo';
    const formatter = new Intl.DateTimeFormat('en-CA', { timeZone: zone });
    const startTime = new Date('2030-05-31T14:00:30Z');
    await runSim({ seeds: 1, nodes: 1, startTime }, async (sim) => {
      sim.node('a').clock.jump(hour);
      await sim.node('a').run(() => {
        const { Now } = Temporal;
        expect(Now.instant().epochMilliseconds).toBe(Date.now());
        expect(Now.zonedDateTimeISO().epochMilliseconds).toBe(Date.now());
        expect(Now.zonedDateTimeISO().timeZoneId).toBe(Now.timeZoneId());
        expect(String(Now.plainDateISO('UTC'))).toBe('2030-05-31');
        expect(String(Now.plainDateTimeISO(zone))).toMatch(/^2030-06-01T00:00:/);
        expect(String(Now.plainTimeISO(zone))).toMatch(/^00:00:/);
        expect(() => Now.plainDateISO('Nowhere')).toThrow(RangeError);
        expect([formatter.format(), formatter.format(0)]).toEqual(['2030-06-01', '1970-01-01']);
        expect(formatter.formatToParts()[0].value).toBe('2030');
        const [, high, low] = /^(.{8})-(.{4})-7...-[89ab]...-.{12}$/.exec(randomUUIDv7());
        expect(Number.parseInt(high + low, 16)).toBe(Date.now());
        expect(uptime()).toBe(performance.now() / 1_000);
      });
    });
    expect(formatter.format()).not.toBe('2030-06-01');
  });

  test('works in a build of Node without Temporal', () => {
    const program = `import { runSim } from './test/support/rule-checks/with-rules.ts';
      await runSim({ seeds: 1 }, () => console.log(typeof Temporal, new Date().getUTCFullYear()));`;
    const args = ['--no-harmony-temporal', '--input-type=module', '--eval', program];
    const options = { cwd: root, encoding: 'utf8', env: { NO_COLOR: '1' } };
    expect(execFileSync(process.execPath, args, options)).toBe('undefined 2026\n');
  });

  test('is read through partial mocks of Intl and Temporal', async () => {
    const { DateTimeFormat } = Intl;
    const { Instant } = Temporal;
    const mock = vi.spyOn(Intl, 'DateTimeFormat');
    onTestFinished(() => {
      mock.mockRestore();
      vi.unstubAllGlobals();
    });
    mock.mockImplementation(() => new DateTimeFormat('en-CA', { timeZone: 'Pacific/Honolulu' }));
    vi.stubGlobal('Temporal', { Instant, Now: { instant() {}, timeZoneId: () => 'Europe/Paris' } });
    await runSim({ seeds: 1, nodes: 1 }, () => {
      expect(Intl.DateTimeFormat().format()).toBe('2025-12-31');
      expect(Temporal.Now.instant().epochMilliseconds).toBe(Date.now());
      expect(Temporal.Now.timeZoneId()).toBe('Europe/Paris');
    });
  });

  const mocked = Temporal.Instant.from('2020-01-01T00:00Z');
  const instant = () => mocked;

  test.each([
    ['overrides a Temporal.Now without a time zone', { Now: { instant } }, zero],
    ['overrides one with an undefined method', { Now: { instant, plainDateISO: undefined } }, zero],
    ['leaves a frozen one alone', { Now: Object.freeze({ instant }) }, mocked.epochMilliseconds],
    [
      'leaves a proxy alone',
      { Now: new Proxy({}, { get: () => instant }) },
      mocked.epochMilliseconds,
    ],
    ['leaves one with a mocked Instant alone', { Instant: {} }, mocked.epochMilliseconds],
  ])('%s', async (_, mock, time) => {
    onTestFinished(() => void vi.unstubAllGlobals());
    vi.stubGlobal('Temporal', { Instant: Temporal.Instant, Now: { instant }, ...mock });
    await runSim({ seeds: 1, nodes: 1 }, () => {
      expect(Temporal.Now.instant().epochMilliseconds).toBe(time);
    });
  });

  test("does not keep the time zone of an earlier test's mock", async () => {
    onTestFinished(() => void vi.unstubAllGlobals());
    const { Instant } = Temporal;
    const zonedDateTimeISO = () => mocked.toZonedDateTimeISO('UTC');
    for (const zone of ['Europe/Paris', 'Asia/Tokyo']) {
      vi.stubGlobal('Temporal', { Instant, Now: { timeZoneId: () => zone, zonedDateTimeISO } });
      await runSim({ seeds: 1, nodes: 1 }, () => {
        expect(Temporal.Now.zonedDateTimeISO().timeZoneId).toBe(zone);
      });
    }
  });

  test('works if Intl and Temporal were replaced before the simulator was imported', () => {
    const program = `
      Intl.DateTimeFormat = () => ({ resolvedOptions: () => ({ timeZone: 'Europe/Paris' }) });
      globalThis.Temporal = { Now: { instant: () => 'mocked' } };
      const { runSim } = await import('./test/support/rule-checks/with-rules.ts');
      await runSim({ seeds: 1 }, () => console.log(Temporal.Now.instant()));`;
    const args = ['--input-type=module', '--eval', program];
    const options = { cwd: root, encoding: 'utf8', env: { NO_COLOR: '1' } };
    expect(execFileSync(process.execPath, args, options)).toBe('mocked\n');
  });

  test('has a timeOrigin that follows a jump only after a restart', async () => {
    const real = performance.timeOrigin;
    const lags: number[] = [];
    const look = () => lags.push(Date.now() - performance.timeOrigin - performance.now());
    await runSim({ seeds: 1, nodes: 1 }, async (sim) => {
      look();
      sim.node('a').clock.jump(hour);
      await sim.node('a').run(look);
      await sim.node('a').restart();
      await sim.sleep(1);
    });
    expect(lags).toEqual([0, hour, 0].map((ms) => expect.closeTo(ms, -1)));
    expect(performance.timeOrigin).toBe(real);
  });

  test('agrees with the lock deadline in a program', async () => {
    await runSim({ seeds: 1, peer: { lease: 10_000 } }, async (sim) => {
      sim.node('a').clock.jump(-hour);
      await sim.node('a').run(async ({ peer, wall, now }) => {
        const { deadline } = await peer.acquire('x');
        expect(deadline - Date.now()).toBeGreaterThan(5_000);
        expect(deadline - Date.now()).toBeLessThanOrEqual(10_000);
        expect(read()).toEqual(shown({ wall: wall(), monotonic: now() }));
      });
    });
  });

  test('is true time in the scenario and in requests, even during a concurrent run', async () => {
    const scenario = (ms: number) => async (sim: Sim) => {
      const look = () =>
        expect(read()).toEqual(shown({ wall: zero + sim.now, monotonic: sim.now }));
      sim.node('a').clock.jump(hour);
      const before = sim.now;
      await once(AbortSignal.timeout(ms), 'abort');
      expect(sim.now - before).toBeCloseTo(ms);
      await sim.node('a').run(({ request }) => request(look));
      await sim.node('a').peer.acquire('x');
      look();
    };
    await Promise.all([10, 5_000].map((ms) => runSim({ seeds: 1 }, scenario(ms))));
  });
});

describe('AbortSignal.timeout', () => {
  test('aborts a wait for a lock, using the clock of the node', async () => {
    await runSim({ seeds: 1 }, async (sim) => {
      await sim.node('b').peer.acquire('x');
      sim.node('a').clock.drift(4_000);
      await sim.node('a').run(async ({ peer, now, signal: stop }) => {
        const before = now();
        const signal = AbortSignal.any([stop, AbortSignal.timeout(2_000)]);
        const error = await peer.acquire('x', { signal }).catch((reason) => reason);
        expect(error).toMatchObject({ name: 'TimeoutError', code: 23 });
        expect(now() - before).toBeCloseTo(2_000);
      });
    });
  });

  test('fires late after a pause, and never after a crash', async () => {
    await runSim({ seeds: 1 }, async (sim) => {
      const made = sim.nodes.map((node) => node.run(() => AbortSignal.timeout(100)));
      const signals = await Promise.all(made);
      sim.node('a').pause(1_000);
      sim.node('b').crash();
      await sim.node('b').restart();
      await sim.sleep(900);
      expect(signals.map(({ aborted }) => aborted)).toEqual([false, false, true]);
      await sim.sleep(200);
      expect(signals.map(({ aborted }) => aborted)).toEqual([true, false, true]);
    });
  });

  test('does not change the run unless it fires', async () => {
    const play = (program: () => unknown) =>
      runSim({ seeds: 1 }, async (sim) => void (await sim.node('a').run(program)));
    expect(await play(() => [read(), AbortSignal.timeout(hour)])).toEqual(await play(() => {}));
  });

  test.each([10, 100 * hour])('of %i ms does not hide a hang', async (ms) => {
    const run = runSim({ seeds: 1, nodes: 1 }, (sim) => {
      return sim.node('a').run(() => new Promise<void>(() => AbortSignal.timeout(ms)));
    });
    await expect(run).rejects.toMatchObject({ source: 'hang' });
  });

  test.each([-1, 0.5, Number.NaN, 2 ** 32, '5', undefined])('rejects the delay %s', async (ms) => {
    const run = runSim({ nodes: 1 }, () => void AbortSignal.timeout(ms as number));
    await expect(run).rejects.toThrow(/"delay"/);
  });
});

describe('pino', () => {
  afterEach(() => void vi.restoreAllMocks());

  /** Logs two lines at the same instant, in two runs of one seed. Returns the time of each line. */
  async function logTwice(logger: () => pino.Logger): Promise<number[]> {
    const times: number[] = [];
    await runSim({ seeds: 1, twice: true }, async (sim) => {
      sim.node('a').clock.jump(hour);
      await sim.node('a').run(async ({ peer, wall }) => {
        const log = logger();
        await peer.acquire('x');
        for (const text of ['one', 'two']) {
          log.info(text);
          times.push(Math.floor(wall()));
        }
      });
    });
    expect(times).toEqual(Array(4).fill(times[0]));
    return times;
  }

  test.each(['before', 'in'])(
    'created %s the run writes to stdout, even if the pipe is full',
    async (when) => {
      const times: number[] = [];
      vi.spyOn(fs, 'writeSync')
        .mockImplementation((_, line) => {
          times.push(JSON.parse(line).time);
          return line.length;
        })
        .mockImplementationOnce(() => {
          throw Object.assign(new Error('The pipe is full'), { code: 'EAGAIN' });
        });
      const early = when === 'before' ? pino() : null;
      expect(times).toEqual(await logTwice(() => early ?? pino()));
    },
  );

  test('writes to a file that was opened before the run', async () => {
    const folder = fs.mkdtempSync(`${tmpdir()}/lockmesh-`);
    onTestFinished(() => fs.rmSync(folder, { recursive: true }));
    const file = pino.destination(`${folder}/log`);
    await once(file, 'ready');
    const times = await logTwice(() => pino(file));
    file.end();
    await once(file, 'close');
    const lines = fs.readFileSync(`${folder}/log`, 'utf8').trim().split('\n');
    expect(lines.map((line) => JSON.parse(line).time)).toEqual(times);
  });

  test('writes isoTime to a stream', async () => {
    const times: number[] = [];
    const write = (line: string) => times.push(Date.parse(JSON.parse(line).time));
    const log = pino({ timestamp: pino.stdTimeFunctions.isoTime }, { write });
    expect(times).toEqual(await logTwice(() => log));
  });

  test('uses the time of the node when it is the logger of a peer', async () => {
    const times: number[] = [];
    const logger = pino({ level: 'debug' }, { write: (line) => times.push(JSON.parse(line).time) });
    await runSim({ seeds: 1, peer: { logger } }, async (sim) => {
      for (const { clock } of sim.nodes) clock.jump(hour);
      times.length = 0;
      await (await sim.node('a').restart()).ready();
    });
    expect(new Set(times.map((time) => Math.round((time - zero) / hour)))).toEqual(new Set([1]));
  });
});
