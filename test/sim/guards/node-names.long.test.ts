/** Each of Node's globals and built-in exports is simulated, refused, or documented as real. */

import { execFileSync } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import { installGuards } from '../../../src/sim/guards/guards.ts';
import { originals, ownPropertyOf } from '../../../src/sim/node-apis/patch.ts';
import { runOn } from '../../../src/sim/world/run-context.ts';
import { root, textOf } from '../../support/sources.ts';
import { ownerOf } from './list-node-names.ts';
import { refusal } from './refusals.ts';

const classified = textOf('test/sim/guards/node-names.txt')
  .split('\n\n')
  .slice(1)
  .flatMap((paragraph) => {
    const [owner, ...sections] = paragraph.split(/\n {2}(?=\S)/);
    return sections.flatMap((section) => {
      const [kind] = section.split('\n');
      const names = section.slice(kind.length).trim().split(/\s+/);
      return names.map((name) => ({ kind, name, owner }));
    });
  });

/** Some builds lack a name, such as `Temporal`. */
function present(kind) {
  return classified.filter((it) => it.kind === kind && it.name in ownerOf(it.owner));
}

/** Asks a new process, because the test runner adds globals. */
function unclassifiedNames(...flags) {
  const options = { cwd: root, encoding: 'utf8', env: {}, stdio: 'pipe' };
  const args = [...flags, 'test/sim/guards/list-node-names.ts'];
  const known = new Set(classified.map(({ name, owner }) => `${owner}: ${name}`));
  return Object.entries(JSON.parse(execFileSync(process.execPath, args, options)))
    .flatMap(([owner, names]) => names.map((name) => `${owner}: ${name}`))
    .filter((name) => !known.has(name));
}

function isGuarded({ name, owner }) {
  const [, { get, value }] = ownPropertyOf(ownerOf(owner), name);
  return originals.has(value ?? get) || originals.has(get && name === 'nextTick' && get());
}

test('node-names.txt classifies every name of this Node version', () => {
  expect(unclassifiedNames()).toEqual([]);
});

test('a new name is noticed, and a missing one is ignored', () => {
  const flags = ['--expose-gc', '--no-harmony-temporal'];
  expect(unclassifiedNames(...flags)).toEqual(['globalThis: gc']);
});

test('a guard replaces each simulated name, and no pure one', () => {
  onTestFinished(installGuards());
  expect(present('simulated').length).toBeGreaterThan(100);
  expect(present('simulated').filter((it) => !isGuarded(it))).toEqual([]);
  expect(present('pure').filter(isGuarded)).toEqual([]);
});

test.each(present('refused'))('$owner: $name fails the run with its name', ({ name, owner }) => {
  onTestFinished(installGuards());
  const call = () => runOn({}, () => ownerOf(owner)[name]());
  expect(refusal(call).call).toMatch(new RegExp(`\\b${name}$`));
});

test('the manual lists each kind of real name', () => {
  const kinds = new Set(classified.map(({ kind }) => kind));
  const listed = textOf('src/sim/scenario/sim-process.ts').matchAll(/^ \* - \*\*(.+):\*\*/gm);
  const real = listed.map(([, title]) => `real: ${title}`);
  expect(kinds).toEqual(new Set(['pure', 'simulated', 'refused', 'indirect', ...real]));
});
