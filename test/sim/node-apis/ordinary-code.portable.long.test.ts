/** Timers, random numbers, `createPeer` and `process` belong to the simulated process. */

import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { createSocket } from 'node:dgram';
import dns from 'node:dns';
import fs from 'node:fs/promises';
import { Socket } from 'node:net';
import timers from 'node:timers/promises';
import zlib from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { swarm } from '../../../src/sim/index.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf } from '../../support/waiting.ts';

const saved = {
  clearTimeout,
  readFile: fs.readFile,
  setImmediate,
  setTimeout,
  sleep: timers.setTimeout,
};

function inProcess(program, options = {}) {
  return runSim(options, async (sim) => {
    await sim.node('a').run((process) => program(sim, process));
    await sim.sleep(1_000);
  });
}

describe('a timer', () => {
  test.each([
    ['setTimeout', (fire) => setTimeout(fire, 1_000)],
    [
      'setInterval',
      (fire) =>
        setInterval(function () {
          clearInterval(this);
          fire();
        }, 1_000),
    ],
    ['a promise', (fire) => timers.setTimeout(1_000).then(fire)],
    ['an iterator', (fire) => timers.setInterval(1_000).next().then(fire)],
  ])('from %s is delayed by a pause, and canceled by a crash', async (_, set) => {
    const fired = [];
    await runSim({}, async (sim) => {
      for (const node of sim.nodes)
        await node.run(({ id }) => void set(() => fired.push([id, Math.round(sim.now / 1_000)])));
      sim.node('b').pause(3_000);
      sim.node('c').crash();
      await sim.sleep(9_000);
    });
    expect(fired).toEqual([
      ['a', 1],
      ['b', 3],
    ]);
  });

  test('can be canceled by its id, by a saved function and by a signal', async () => {
    const fire = vi.fn();
    await inProcess(async () => {
      clearTimeout(+setTimeout(fire, 5));
      saved.clearTimeout(setTimeout(fire, 5));
      clearImmediate(setImmediate(fire));
      const signal = AbortSignal.timeout(1);
      expect((await errorOf(timers.setTimeout(5, null, { signal }))).code).toBe('ABORT_ERR');
    });
    expect(fire).not.toHaveBeenCalled();
  });

  test('keeps its async context, and agrees with the clocks', () =>
    inProcess(async () => {
      const storage = new AsyncLocalStorage();
      const start = process.hrtime();
      const store = await new Promise((done) =>
        storage.run('kept', () => setTimeout(() => done(storage.getStore()), 2_500)),
      );
      storage.disable();
      expect([store, process.hrtime(start)[0], Math.floor(process.uptime())]).toEqual([
        'kept',
        2,
        2,
      ]);
    }));
});

test.each([
  () => Math.random(),
  () => crypto.randomUUID(),
  () => crypto.randomInt(2 ** 40),
  () => crypto.randomBytes(8).join(),
  () => crypto.getRandomValues(new Uint32Array(2)).join(),
  () => new Promise((done) => crypto.randomFill(Buffer.alloc(9), 1, (_, it) => done(it.join()))),
])('random function %# depends only on the seed and the process', async (draw) => {
  const values = [];
  await runSim({ seeds: [1, 2, 1] }, async (sim) => {
    for (const node of sim.nodes) values.push(await node.run(draw));
  });
  expect(new Set(values).size).toBe(6);
  expect(values.slice(6)).toEqual(values.slice(0, 3));
});

test("invalid arguments cause Node's own errors", () =>
  inProcess(() => {
    expect(() => crypto.randomInt(5, 5)).toThrow('out of range');
    expect(() => crypto.randomBytes(-1)).toThrow('out of range');
    expect(() => setTimeout('code')).toThrow('must be of type function');
  }));

test('createPeer returns the peer of the process, and a nightly job can be reached', async () => {
  const dues = [];
  await inProcess(
    async (_, { peer }) => {
      expect(await createPeer(optionsFromEnv({}, {}))).toBe(peer);
      peer.schedule('nightly', '0 3 * * *', ({ due }) => dues.push(due));
      await timers.setTimeout(10_000);
    },
    { startTime: new Date('2031-05-01T02:59:55Z') },
  );
  expect(dues).toEqual([new Date('2031-05-01T03:00Z')]);
  await expect(inProcess(() => {}, { startTime: '03:00' })).rejects.toThrow('must be a Date');
});

test('synchronous compression and hashing are allowed', () =>
  inProcess(() => {
    expect(zlib.gunzipSync(zlib.gzipSync(crypto.scryptSync('a', 'b', 8, { N: 2 })))).toHaveLength(
      8,
    );
  }));

describe('a run fails', () => {
  const bug = () => {
    throw new Error('a bug');
  };

  test.each([
    ['saved before the run', () => saved.setTimeout(() => {}, 1)],
    ['saved before the run', () => saved.setImmediate(() => {})],
    ['saved before the run', (sim) => sim.request(() => saved.sleep(1))],
    ['sim.real()', () => saved.readFile('package.json')],
    ['sim.real()', () => zlib.createGzip().end('text')],
    ['mock the client', () => new Socket().write('PING')],
    ['a bug', (sim) => sim.request(() => expect.fail('a bug')).catch(() => {})],
    ['a bug', () => setTimeout(bug, 5)],
    ['a bug', () => timers.setTimeout(5).then(bug)],
    ['net.Socket#end', () => new Socket().end('PING')],
  ])('with its seed and "%s" after unawaited call %#', async (text, call) => {
    const failure = await errorOf(inProcess((sim) => void call(sim), { seeds: [7] }));
    expect(failure).toMatchObject({ seed: 7, cause: { message: expect.stringContaining(text) } });
  });

  test.each([dns, dns.promises])('if a process queries DNS with resolver %#', async (api) => {
    const server = createSocket('udp4');
    await new Promise((resolve) => server.bind(0, '127.0.0.1', resolve));
    onTestFinished(() => server.close());
    const run = inProcess(() => {
      const resolver = new api.Resolver();
      resolver.setServers([`127.0.0.1:${server.address().port}`]);
      resolver.resolve4('db.invalid', () => {});
    });
    await expect(run).rejects.toThrow('dns.Resolver#resolve4');
  });

  test('if a process uses a real peer', async () => {
    const peer = await createPeer({ logger: false, mesh: 'real' });
    onTestFinished(() => peer.close());
    await expect(inProcess(() => peer.withLock('x', () => {}))).rejects.toThrow('a real peer');
  });

  test('if the scenario calls a service outside its process', async () => {
    const run = runSim({}, async (sim) => {
      await (await sim.node('a').run(() => createPeer())).acquire('x');
    });
    await expect(run).rejects.toThrow('inside node.run()');
  });

  test('if processes share the peer that one of them created', async () => {
    const run = runSim({}, async (sim) => {
      const peer = await sim.node('a').run(() => createPeer());
      await sim.node('b').run(() => peer.acquire('x'));
    });
    await expect(run).rejects.toThrow("a different process's peer");
  });
});

test('a shared mock makes requests of the calling process, and can do real work', async () => {
  let request = null;
  vi.spyOn(globalThis, 'fetch').mockImplementation(() => request());
  await runSim({ twice: true }, async (sim) => {
    request = () => sim.request(() => sim.real(() => fs.readFile('LICENSE', 'utf8')));
    const response = sim.node('b').run(() => fetch('https://a.invalid'));
    await sim.at('request made');
    sim.node('b').pause(3_000);
    expect(await response).toContain('MIT');
    expect(sim.now).toBeCloseTo(3_000, -2);
  });
});

describe('a simulated process', () => {
  test.each([() => process.exit(), () => process.kill(process.pid, 'SIGKILL')])(
    'ends alone with call %#, and can be restarted',
    async (end) => {
      const steps = [];
      await runSim({}, async (sim) => {
        void sim.node('a').run(async () => {
          steps.push('start');
          await timers.setTimeout(500);
          end();
          steps.push('after the exit');
        });
        await sim.sleep(1_000);
        expect(sim.nodes.map(({ isUp }) => isUp)).toEqual([false, true, true]);
        await sim.node('a').restart();
        await sim.sleep(1);
      });
      expect(steps).toEqual(['start', 'start']);
    },
  );

  test.each([
    [1, () => process.exit()],
    [3, (peer) => peer.close().then(() => timers.setTimeout(2_000))],
    [30, () => {}],
  ])('stops after %d s, depending on its SIGTERM handler', async (seconds, finish) => {
    const listeners = process.listenerCount('SIGTERM');
    await runSim({}, async (sim) => {
      await sim.node('a').run(({ peer }) => {
        process.once('SIGTERM', () => setTimeout(finish, 1_000, peer));
      });
      expect(process.listenerCount('SIGTERM')).toBe(listeners);
      await sim.node('a').stop();
      expect(Math.round(sim.now / 1_000)).toBe(seconds);
    });
  });

  test('that exits on SIGTERM is restarted after an injected stop', async () => {
    const counts = { starts: 0, exits: 0 };
    await runSim({ seeds: 5, faults: swarm({ for: 5_000, kinds: ['stop'] }) }, async (sim) => {
      for (const node of sim.nodes) {
        void node.run(() => {
          counts.starts++;
          process.on('SIGTERM', () => process.exit()).on('exit', () => counts.exits++);
        });
      }
      await sim.sleep(120_000);
    });
    expect(counts.exits).toBeGreaterThan(0);
    expect(counts.starts).toBe(15 + counts.exits);
  });
});

test('globals are restored after a failed run', async () => {
  const globals = () => [
    clearTimeout,
    setTimeout,
    Math.random,
    process.on,
    process.emit,
    process.exit,
    Object.hasOwn(process, 'once'),
    Symbol.for('lockmesh.simulator') in globalThis,
  ];
  const before = globals();
  await expect(inProcess(() => Promise.reject(new Error('a bug')))).rejects.toThrow('a bug');
  expect(globals()).toEqual(before);
});
