/** Code that wakes up after its run. Each program must also exit without being told to. */

import { expect, test } from 'vitest';
import { Recipes } from '../../system/recipes/recipes.ts';

async function outputOf(program) {
  let output = '';
  await Recipes.use([], async (recipes) => {
    recipes.write(
      'main.mjs',
      `import { EventEmitter, getEventListeners, once } from 'node:events';
      import net from 'node:net';
      import timers, { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
      import { runSim } from 'lockmesh/sim';
      const { log } = console;
      const saved = { setImmediate, setInterval, setTimeout, sleep };
      let open;
      const gate = new Promise((resolve) => (open = resolve));
      const simulate = (program, finish) =>
        runSim({}, async (sim) => {
          void sim.node('a').run(program);
          await sim.sleep(100);
          finish?.();
        }).then(() => log('passed'), () => log('failed'));
      ${program}`,
    );
    const { stderr, stdout } = await recipes.run(process.execPath, 'main.mjs');
    output = stderr + stdout;
  });
  return output.trim().split('\n');
}

test.each([
  ['passed', '() => {}'],
  ['failed', '() => { throw new Error(); }'],
])('after a run has %s, its code gets no real timer or socket', async (result, finish) => {
  const output = await outputOf(`
    const server = net.createServer((it) => it.on('data', (data) => log(String(data))));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address();
    const socket = net.connect(port, '127.0.0.1');
    await once(socket, 'connect');
    await simulate(async () => {
      await gate;
      setTimeout(log, 1, 'timer');
      saved.setTimeout(log, 1, 'saved timer');
      sleep(1, 'named import').then(log);
      net.connect(port, '127.0.0.1').end('new socket');
      fetch('http://127.0.0.1:' + port).then(log, log);
      log('awake');
    }, ${finish});
    open();
    await turn();
    await once(socket.end('outside'), 'close');
    server.close();`);
  expect(output).toEqual([result, 'awake', 'outside']);
});

test("a late write closes the test's connection, so that its client does not hang", async () => {
  const output = await outputOf(`
    const server = net.createServer((it) => it.on('data', (data) => log(String(data))));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const socket = net.connect(server.address().port, '127.0.0.1');
    await once(socket, 'connect');
    await simulate(() => gate.then(() => socket.write('query')));
    socket.on('close', () => setTimeout(log, 1, 'closed')).unref();
    server.close();
    setTimeout(process.exit, 20_000).unref();
    open();`);
  expect(output).toEqual([expect.stringContaining('connection was closed'), 'passed', 'closed']);
});

const listenerOutput = (listen, fire) =>
  outputOf(`
    const emitter = new EventEmitter();
    const controller = new AbortController();
    const { signal } = controller;
    const fire = () => emitter.emit('abort') || controller.abort();
    function listener() {
      log('called');
      setTimeout(log, 1, 'timer');
      Promise.resolve().then(() => setTimeout(log, 1, 'timer after a promise'));
    }
    const program = () => void (${listen});
    ${fire}`);

test.each([
  "emitter.on('abort', listener)",
  "emitter.once('abort', listener)",
  "emitter.prependOnceListener('abort', listener)",
  "signal.addEventListener('abort', listener)",
  "signal.addEventListener('abort', { handleEvent: listener })",
  'signal.onabort = listener',
  'AbortSignal.any([signal]).onabort = listener',
])('after the run, a listener gets no real timer: %s', async (listen) => {
  const output = await listenerOutput(
    listen,
    `await simulate(program);
    fire();
    log(setTimeout === saved.setTimeout);`,
  );
  expect(output).toEqual(['passed', 'called', 'true']);
});

test('a listener that real code calls during the run gets virtual timers', async () => {
  const output = await listenerOutput(
    "emitter.on('abort', listener)",
    `await runSim({}, async (sim) => {
      await sim.node('a').run(program);
      await sim.real(() => (fire(), sleep(20)));
      log('virtual time continues');
      await sim.sleep(10);
    });`,
  );
  expect(output).toEqual(['called', 'virtual time continues', 'timer', 'timer after a promise']);
});

test("a process's listeners can be listed and removed as in Node", async () => {
  const output = await outputOf(`
    const emitter = new EventEmitter();
    const { signal } = new AbortController();
    const listener = function (value) { log(value, this === emitter); };
    await simulate(() => {
      emitter.on('on', listener).once('once', listener).once('removed', listener);
      emitter.off('removed', listener);
      for (const _ of [1, 2]) signal.addEventListener('abort', listener);
      log(getEventListeners(signal, 'abort').length);
      signal.removeEventListener('abort', listener);
      log(getEventListeners(signal, 'abort').length);
    });
    log(emitter.listeners('once')[0] === listener);
    emitter.emit('once', 'value');
    log(emitter.off('on', listener).eventNames().length);`);
  expect(output).toEqual(['1', '0', 'passed', 'true', 'value true', '0']);
});

test('a listener from rawListeners() can be added again and still removes itself', async () => {
  const output = await outputOf(`
    const emitter = new EventEmitter();
    await simulate(() => {
      const [raw] = emitter.once('event', () => {}).rawListeners('event');
      emitter.removeAllListeners('event').on('event', raw).emit('event');
    });
    log(emitter.listenerCount('event'));`);
  expect(output).toEqual(['passed', '0']);
});

test("the test can remove a process's signal listener after the run", async () => {
  const output = await listenerOutput(
    "signal.addEventListener('abort', listener)",
    `await simulate(program);
    signal.removeEventListener('abort', listener);
    fire();`,
  );
  expect(output).toEqual(['passed']);
});

test('a signal listener belongs to the last run that added it', async () => {
  const output = await listenerOutput(
    "signal.addEventListener('abort', listener)",
    `await simulate(program);
    await runSim({}, async (sim) => {
      await sim.node('a').run(program);
      await sim.real(fire);
      await sim.sleep(10);
    });`,
  );
  expect(output).toEqual(['passed', 'called', 'timer', 'timer after a promise']);
});

test("a listener that a late scenario triggers cannot write to the test's connection", async () => {
  const output = await outputOf(`
    const server = net.createServer((it) => it.on('data', (data) => log(String(data))));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const socket = net.connect(server.address().port, '127.0.0.1');
    await once(socket, 'connect');
    const emitter = new EventEmitter();
    await simulate(
      () => void emitter.on('stop', () => socket.end('query')),
      () => void gate.then(() => emitter.emit('stop')),
    );
    open();
    await once(socket, 'close');
    server.close();`);
  expect(output).toEqual([expect.stringContaining('connection was closed'), 'passed']);
});

test("a package's own emitter still works for real, even if a process created it", async () => {
  const output = await outputOf(`
    let shared;
    const onUse = () => setTimeout(log, 1, 'used');
    const lazily = () => (shared ??= new EventEmitter().on('use', onUse));
    await simulate(() => void lazily());
    lazily().emit('use');`);
  expect(output).toEqual(['passed', 'used']);
});

test('a late request is not sent by a dispatcher that the test also uses', async () => {
  const output = await outputOf(`
    const { createServer } = await import('node:http');
    const server = createServer((request, response) => response.end(log(request.url)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const [savedFetch] = [fetch, Headers];
    const globalOf = (version) => globalThis[Symbol.for('undici.globalDispatcher.' + version)];
    const agent = [2, 1].map(globalOf).find((it) => /^_?Agent$/.test(it?.constructor.name));
    const dispatcher = new agent.constructor({ connections: 1 });
    const get = (path) =>
      savedFetch('http://127.0.0.1:' + server.address().port + path, { dispatcher });
    await simulate(() => gate.then(() => get('/late')));
    const first = get('/first');
    open();
    await first;
    await get('/last');
    process.exit();`);
  expect(output).toEqual(['passed', '/first', '/last']);
});

test("a scenario can still use the test's own connection, which later tests share", async () => {
  const output = await outputOf(`
    const server = net.createServer((it) => it.on('data', (data) => log(String(data))));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const socket = net.connect(server.address().port, '127.0.0.1');
    await once(socket, 'connect');
    await simulate(() => {}, () => gate.then(() => socket.write('query')));
    open();
    await turn();
    await once(socket.end(), 'close');
    server.close();`);
  expect(output).toEqual(['passed', 'query']);
});

test('a real timer that fails a run never fires', async () => {
  const output = await outputOf(`
    await simulate(() => {
      saved.setImmediate(log, 'immediate');
      saved.setInterval(function () { log('interval'); this.close(); }, 1);
      saved.sleep(1, 'promise').then(log);
    });`);
  expect(output).toEqual(['failed']);
});

test("late code neither uses nor disturbs a later test's fake timers", async () => {
  const output = await outputOf(`
    await simulate(() => gate.then(() => log(typeof setTimeout(log, 1))));
    const fake = () => log('fake');
    globalThis.setTimeout = timers.setTimeout = fake;
    open();
    await turn();
    log(setTimeout === fake, timers.setTimeout === fake);
    log(sleep === saved.sleep, setInterval === saved.setInterval);`);
  expect(output).toEqual(['passed', 'object', 'true true', 'true true']);
});

test('a node:test hook that the scenario registers runs in real time', async () => {
  const output = await outputOf(`
    const { test } = await import('node:test');
    const { stat } = await import('node:fs/promises');
    test('first', async (t) => {
      const cleanUp = () => sleep(1).then(() => stat('.')).then(() => log('cleaned'));
      await runSim({}, async () => t.after(cleanUp));
    });
    test('second', () => log('next'));
    setTimeout(() => process.exit(1), 20_000).unref();`);
  expect(output.filter((line) => /^(cleaned|next)$/.test(line))).toEqual(['cleaned', 'next']);
});

test('a node:test hook that a node registers cannot exit the test process', async () => {
  const output = await outputOf(`
    const { test } = await import('node:test');
    function shutDown() {
      try { process.exit(0); } catch ({ message }) { log(message); }
    }
    test('first', (t) => simulate(() => t.after(shutDown)));
    test('second', () => log('next'));`);
  expect(output).toEqual(expect.arrayContaining(['The simulated process has exited', 'next']));
});

test("a function that a node has bound to its context leaves its caller's fakes", async () => {
  const output = await outputOf(`
    const { AsyncResource } = await import('node:async_hooks');
    let bound;
    await simulate(() => (bound = AsyncResource.bind(() => {})));
    const fake = () => {};
    globalThis.setTimeout = fake;
    bound();
    log(setTimeout === fake);`);
  expect(output).toEqual(['passed', 'true']);
});

test('a function that a node has bound to its context gets no real timer', async () => {
  const output = await outputOf(`
    const { AsyncResource } = await import('node:async_hooks');
    let bound;
    await simulate(() => (bound = AsyncResource.bind(() => void setTimeout(log, 1, 'timer'))));
    bound();
    await sleep(20);`);
  expect(output).toEqual(['passed']);
});
