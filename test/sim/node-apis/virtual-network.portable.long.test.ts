/** Servers and clients on simulated TCP, and the undocumented Node behavior that this needs. */

import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { swarm } from '../../../src/sim/index.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const simulate = (scenario) => runSim({ twice: true }, scenario);
const hello = () =>
  http.createServer((_request, response) => setTimeout(() => response.end('hi'), 50));
const get = (url) =>
  fetch(url).then(
    (it) => it.text(),
    ({ cause }) => cause.code,
  );

describe('Node', () => {
  test('passes the arguments of net.connect on, and lets connecting and timeout be set', () =>
    simulate(async (sim) => {
      net.createServer().listen(7);
      const onConnect = vi.fn();
      const start = sim.now;
      const socket = net.connect({ port: 7, timeout: 2_000 }, onConnect);
      expect(socket).toMatchObject({ readyState: 'opening', timeout: 2_000 });
      await once(socket, 'timeout');
      expect([socket.readyState, onConnect.mock.calls.length]).toEqual(['open', 1]);
      expect(sim.now - start).toBeCloseTo(2_000, -2);
    }));

  test('looks up tls.connect at each HTTPS request', () =>
    simulate(async () => {
      hello().listen(443, 'localhost');
      const [response] = await once(https.get('https://localhost'), 'response');
      expect(await text(response)).toBe('hi');
    }));

  test('pools connections by getName(), and forgets them on agentRemove', async () => {
    const agent = new http.Agent({ keepAlive: true });
    const request = async () => text((await once(http.get({ agent, port: 7 }), 'response'))[0]);
    await simulate(async (sim) => {
      const server = hello().listen(7);
      for (const node of [...sim.nodes, ...sim.nodes]) await node.run(request);
      expect(await promisify(server.getConnections)()).toBe(3);
    });
    expect(Object.keys({ ...agent.freeSockets, ...agent.sockets })).toEqual([]);
  });

  test('closes an HTTP server through net.Server, so a graceful stop finishes a request', () =>
    simulate(async (sim) => {
      await sim.node('a').run(({ peer }) => {
        const server = hello().listen(80);
        process.once('SIGTERM', () => server.close(() => peer.close()));
      });
      const stopping = sim.sleep(20).then(() => sim.node('a').stop());
      expect(await get('http://a')).toBe('hi');
      await stopping;
      expect(effectsOf(sim)['processes killed']).toBeUndefined();
      expect(await get('http://a')).toBe('ECONNREFUSED');
    }));
});

test.each([
  ['a pause', 'hi', 3, (sim) => sim.node('a').pause()],
  ['a partition', 'hi', 3, (sim) => sim.partition([['a'], ['b', 'c']])],
  ['a crash', 'UND_ERR_SOCKET', 0, (sim) => sim.node('a').crash()],
  ['a power failure', 'ECONNRESET', 3, (sim) => sim.node('a').crash({ network: 'silent' })],
  ['a broken link', 'ECONNRESET', 0, (sim) => sim.link('a', 'b').break()],
])('%s during a request gives %s after %d s', (_what, result, seconds, inject) =>
  simulate(async (sim) => {
    await sim.node('a').run(() => hello().listen(80));
    const start = sim.now;
    setTimeout(inject, 20, sim);
    setTimeout(() => sim.heal(), 3_000);
    expect(await sim.node('b').run(() => get('http://a'))).toBe(result);
    expect(Math.round((sim.now - start) / 1_000)).toBe(seconds);
  }),
);

test('an unknown address fails the run, and does not reach a real server', async () => {
  const onConnection = vi.fn();
  const server = net.createServer(onConnection).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const address = `127.0.0.1:${server.address().port}`;
  await expect(simulate(() => get(`http://${address}`))).rejects.toThrow(`${address} is unknown`);
  expect(onConnection).not.toHaveBeenCalled();
});

test("a write to a different process's connection fails the run", async () => {
  const run = simulate(async (sim) => {
    net.createServer().listen(7);
    const socket = await sim.node('a').run(() => net.connect(7));
    await sim.node('b').run(() => socket.write('hi'));
  });
  await expect(run).rejects.toThrow('load(url, { copy })');
});

test.each(['socket', 'mock'])(
  'resets fail applied and unapplied requests of a %s',
  async (kind) => {
    const faults = swarm({ kinds: [], resets: true });
    await runSim({ faults, seeds: 4 }, async (sim) => {
      const applied = new Set();
      http.createServer(({ url }, response) => applied.add(url) && response.end()).listen(80);
      await sim.node('a').run(async ({ request, sleep }) => {
        for (const path of Array.from({ length: 30 }, (_, count) => `/${count}`)) {
          const call =
            kind === 'mock' ? request(() => applied.add(path)) : fetch(`http://localhost${path}`);
          const hasFailed = await call.then(
            () => false,
            () => true,
          );
          await sleep(50);
          sim.sometimes('a response is lost', hasFailed && applied.has(path));
          sim.sometimes('a request is lost', hasFailed && !applied.has(path));
        }
      });
    });
  },
);

test('a request that is aborted before it connects never arrives', () =>
  simulate(async (sim) => {
    const onRequest = vi.fn();
    await sim.node('a').run(() => http.createServer(onRequest).listen(80));
    sim.link('outside', 'a').hold();
    await expect(fetch('http://a', { signal: AbortSignal.timeout(500) })).rejects.toThrow(
      'timeout',
    );
    sim.heal();
    await sim.sleep(1_000);
    expect(onRequest).not.toHaveBeenCalled();
  }));

test('an abort does not wake a paused process', () =>
  simulate(async (sim) => {
    net.createServer().listen(80);
    const controller = new AbortController();
    const onError = vi.fn();
    await sim.node('a').run(() => void fetch('http://localhost', controller).catch(onError));
    sim.node('a').pause();
    controller.abort();
    await sim.sleep(100);
    expect(onError).not.toHaveBeenCalled();
    sim.heal();
    await sim.sleep(100);
    expect(onError).toHaveBeenCalledOnce();
  }));

test('fetch gives up on a server that never responds', () =>
  simulate(async () => {
    net.createServer().listen(80);
    expect(await get('http://localhost')).toBe('UND_ERR_HEADERS_TIMEOUT');
  }));

test('HTTP/2 without TLS uses the simulated network', () =>
  simulate(async (sim) => {
    const body = 'x'.repeat(200_000);
    await sim.node('a').run(() => {
      http2.createServer((request, response) => request.pipe(response)).listen(80);
    });
    await sim.node('b').run(async () => {
      const session = http2.connect('http://a');
      expect(await text(session.request({ ':method': 'POST' }).end(body))).toBe(body);
      await new Promise((resolve) => session.close(resolve));
    });
    await sim.sleep(100);
  }));

test('an HTTP/2 session that is open at the end of a run prints no warning', async () => {
  const warn = vi.spyOn(console, 'warn');
  onTestFinished(() => warn.mockRestore());
  await simulate(async (sim) => {
    await sim.node('a').run(() => {
      http2.createServer((_request, response) => response.end()).listen(80);
    });
    await sim.node('b').run(() => text(http2.connect('http://a').request()));
  });
  expect(warn).not.toHaveBeenCalled();
});
