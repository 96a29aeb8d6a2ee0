// A test of Jest, which loads everything as CommonJS unless told otherwise.
const { once } = require('node:events');
const { createServer } = require('node:http');
const fc = require('fast-check');
const { createPeer } = require('lockmesh');
const { optionsFromEnv } = require('lockmesh/env');
const { healthHandler } = require('lockmesh/health');
const { registerMetrics } = require('lockmesh/metrics');
const { createObserver } = require('lockmesh/observer');
const { runSim } = require('lockmesh/sim');
const { lockCommands } = require('lockmesh/sim/fast-check');
const { Registry } = require('prom-client');

test('one at a time', async () => {
  const peer = await createPeer();
  expect(await peer.locks.request('invoice:1', async () => 'paid')).toBe('paid');
  await peer.close();
});

test('a peer loads its code for observers', async () => {
  const peer = await createPeer({
    id: 'a',
    voters: { a: '' },
    listen: { host: '127.0.0.1', port: 0 },
  });
  const observer = await createObserver({ url: peer.url });
  expect((await observer.report()).from).toBe('a');
  await observer.close();
  await peer.close();
});

test('the page loads its code', async () => {
  const peer = await createPeer();
  const server = createServer(peer.page({ trustLoopback: true })).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const page = await fetch(`http://127.0.0.1:${server.address().port}`);
  expect(await page.text()).toContain('Includes Preact');
  server.close();
  await peer.close();
});

test('a service in single-host mode runs a job, with metrics and health checks', async () => {
  const peer = await createPeer(optionsFromEnv({}, { LOCKMESH_DISCOVER: `${__dirname}/locks` }));
  const registry = new Registry();
  registerMetrics(peer, registry);
  const server = createServer(healthHandler(peer)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  await peer.schedule('nightly', '0 3 * * *', () => {}).run();
  expect((await fetch(`http://127.0.0.1:${server.address().port}/livez`)).status).toBe(200);
  expect(await registry.metrics()).toContain('lockmesh_grants_total');
  server.close();
  await peer.close();
});

test('commands for locks do as the model says', async () => {
  const property = fc.asyncProperty(lockCommands({ length: 5 }), async (script) => {
    await runSim({}, (sim) => script.run(sim));
  });
  await fc.assert(property, { numRuns: 5, seed: 1 });
});
