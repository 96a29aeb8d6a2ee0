/** Code that wakes up after its run. Each program must also exit without being told to. */

import { expect, test } from 'vitest';
import { Recipes } from '../../system/recipes/recipes.ts';

async function outputOf(program) {
  let output = '';
  await Recipes.use([], async (recipes) => {
    recipes.write(
      'main.mjs',
      `import { once } from 'node:events';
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
      socket.write('old socket');
      log('awake');
    }, ${finish});
    open();
    await turn();
    await once(socket.end('outside'), 'close');
    server.close();`);
  expect(output).toEqual([expect.stringContaining('was dropped'), result, 'awake', 'outside']);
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
