/** Runs the manual's servers in the simulator. It adds only what the reader must write. */

import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { blocksOf, compileFolder, edit, installed, saveFiles, work } from './frameworks.ts';
import { nestPackages, writeProject } from './nest.ts';
import { Recipes } from './recipes.ts';

const simulation = `
import assert from 'node:assert/strict';
import { runSim } from 'lockmesh/sim';

const [entry, method, path] = process.argv.slice(2);
const { grants } = await runSim({ seeds: 2, twice: true }, async (sim) => {
  const starts = [0, 0, 0];
  for (const node of sim.nodes) {
    void node.run(({ load }) => {
      starts[node.index] += 1;
      return load(new URL(entry, import.meta.url));
    });
  }
  const ask = ({ id }) => fetch('http://' + id + ':3000' + path, { method }).then((it) => it.ok);
  await sim.sleep(1_000);
  assert.deepEqual(await Promise.all(sim.nodes.map(ask)), [true, true, true]);
  const stoppedAt = sim.now;
  await sim.node('a').stop();
  assert(sim.now - stoppedAt < 20_000, 'The server did not exit on SIGTERM');
  await assert.rejects(ask(sim.node('a')));
  sim.node('b').crash();
  await sim.converge(60_000);
  await sim.sleep(30_000);
  assert.deepEqual(starts, [2, 2, 1]);
  assert.deepEqual(await Promise.all(sim.nodes.map(ask)), [true, true, true]);
});
assert(grants > 0);`;

async function simulate(recipes: Recipes, ...args: readonly string[]): Promise<void> {
  recipes.write('simulation.mjs', simulation);
  const { stderr } = await recipes.run(process.execPath, 'simulation.mjs', ...args);
  assert.doesNotMatch(stderr, /passed, but/);
}

export function simulateServers(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    for (const name of ['express', 'fastify'])
      symlinkSync(join(installed, name), join(recipes.folder, 'node_modules', name));
    await simulate(recipes, 'server.mjs', 'POST', '/pay');
    const statement = /^const server = createServer\(.*?^\}\);$/ms;
    edit(recipes, 'server.mjs', [statement, blocksOf('Express').join('')]);
    await simulate(recipes, 'server.mjs', 'POST', '/pay');
    recipes.write('main.ts', blocksOf('Fastify').join('') + work);
    recipes.write('app.ts', 'export const umzug = { on(..._: unknown[]) {}, async up() {} };');
    await compileFolder(recipes);
    await simulate(recipes, 'main.js', 'POST', '/pay');
  });
}

export function simulateNest(): Promise<void> {
  return Recipes.use(nestPackages, async (recipes) => {
    for (const type of ['module', 'commonjs']) {
      writeProject(recipes, type);
      saveFiles(recipes, 'NestJS'); // removes the added controller
      await recipes.run(join(installed, '.bin/tsc'), '--noCheck');
      await simulate(recipes, 'dist/main.js', 'GET', '/joined');
    }
  });
}
