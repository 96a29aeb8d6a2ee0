/** `load` with Node's own module loader, and the built package. */

import { expect, test } from 'vitest';
import { firstLock } from '../../support/first-lock.ts';
import { save } from '../../system/recipes/frameworks.ts';
import { Recipes } from '../../system/recipes/recipes.ts';

/** Loads the first file on three nodes. @returns the output, and then the grants or the error */
async function simulate(files, options = {}, flags: string[] = []) {
  let output = '';
  await Recipes.use([], async (recipes) => {
    for (const [name, source] of Object.entries(files)) save(recipes, name, source);
    recipes.write(
      'main.mjs',
      `import { runSim } from 'lockmesh/sim';
      const url = new URL('${Object.keys(files)[0]}', import.meta.url);
      await runSim({ twice: true }, async (sim) => {
        const options = ${JSON.stringify(options)};
        for (const node of sim.nodes)
          node.run(({ load }) => load(url, options).then(() => load(url)));
        await sim.sleep(9000);
      }).then((it) => console.log(it.grants, 'grants'), (error) => console.log(error.message));`,
    );
    const { stderr, stdout } = await recipes.run(process.execPath, ...flags, 'main.mjs');
    output = stderr + stdout;
  });
  return output;
}

test("README's first program runs unchanged", async () => {
  expect(await simulate({ 'lock.mjs': firstLock.program })).toMatch(/^(.*token.*\n){6}3 grants\n$/);
});

test('each process has its own CommonJS modules, even if it requires them late', async () => {
  const files = {
    'app.cjs': `const { setTimeout: sleep } = require('node:timers/promises');
      const early = require('./peer.cjs');
      sleep(100).then(async () => {
        require('node:assert').equal(require('./peer.cjs'), early);
        await (await early).withLock('x', () => sleep(1000));
      });`,
    'peer.cjs':
      "require('./app.cjs'); module.exports = " +
      "require('lockmesh').createPeer({ discover: undefined });",
  };
  expect(await simulate(files)).toBe('3 grants\n');
});

test.each([
  ["import './missing.mjs';", /Cannot find module/],
  ["Promise.reject(new Error('a bug'));", /\(node a\): a bug/],
  ["import { Server } from 'node:http'; new Server().listen('a.sock');", /TCP port.*app.mjs:1/],
])('%s fails the run', async (source, reason) => {
  const output = await simulate({ 'app.mjs': source });
  expect(output).toMatch(/^Seed 1 failed/);
  expect(output).toMatch(reason);
});

const hooksThread = [
  '--no-deprecation',
  "--import=data:text/javascript,(await import('node:module')).register('data:text/javascript,')",
];

test.each([
  ['without loader hooks', []],
  ['with loader hooks in a thread', hooksThread],
])('a dynamic import takes no virtual time, %s', async (_, flags) => {
  const files = {
    'app.mjs': "setTimeout(() => import('lazy').then(() => import('./late.mjs')), 100);",
    'node_modules/lazy/package.json': '{ "exports": "./index.mjs" }',
    'node_modules/lazy/index.mjs': 'export default 1;',
    'late.mjs':
      "import { createPeer } from 'lockmesh'; " +
      "(await createPeer({ discover: undefined })).withLock('x', Date);",
  };
  expect(await simulate(files, {}, flags)).toBe('3 grants\n');
});

test("a package that requires a service's file gets the copy of the calling process", async () => {
  const output = await simulate({
    'app.cjs': "console.log(require('scan')(__dirname + '/user.cjs') === require('./user.cjs'));",
    'user.cjs': 'module.exports = {};',
    'node_modules/scan/index.js': 'module.exports = (file) => require(file);',
  });
  expect(output).toMatch(/^Seed 1 passed, but .* never acquired a lock.*\n(true\n){6}0 grants/);
});

test.each([
  ['app.cjs', [], /1\n2\n3\n/],
  ['app.cjs', ['@a/count'], /(1\n){6}/],
  ['app.cjs', '@a/count', /must list package names/],
  ['app.mjs', ['@a/count'], /requires a CommonJS service/],
])('%s with copy: %j prints %s', async (name, copy, expected) => {
  const files = {
    [name]: "console.log(String(++require('@a/count').value));",
    'node_modules/@a/count/index.js': 'exports.value = 0;',
  };
  expect(await simulate(files, { copy })).toMatch(expected);
});

test("a package imports the caller's copy", async () => {
  const output = await simulate({
    'app.mjs': `import scan from 'scan';
      const { peer } = await scan(new URL('peer.mjs', import.meta.url).href);
      await peer.withLock('x', Date);`,
    'peer.mjs': `import { createPeer } from 'lockmesh';
      export const peer = await createPeer({ discover: undefined });`,
    'node_modules/scan/index.js': 'module.exports = (url) => import(url);',
  });
  expect(output).toBe('3 grants\n');
});

test.each([
  ["require('node:zlib').createGzip().end('a')", 'turn off the feature'],
  ['new MessageChannel()', 'turn off the feature'],
  ["new (require('node:net').Socket)().write('a')", 'create the client inside your program'],
])('the advice for %s in a package needs no change to that package', async (call, advice) => {
  const output = await simulate({
    'app.cjs': "require('@a/b')();",
    'node_modules/@a/b/index.js': `module.exports = () => ${call};`,
  });
  expect(output).toContain(advice);
  expect(output).toContain('The package "@a/b" made the call for your code at app.cjs:1');
  expect(output).not.toContain('sim.real');
});
