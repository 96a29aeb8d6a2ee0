/**
 * The `@example` of each call in the API reference compiles, runs, and shows correct results.
 */

import { describe, expect, test } from 'vitest';
import { filesIn, textOf } from '../support/sources.ts';
import { examplesIn } from './api-examples.ts';
import {
  exampleNames,
  inFolder,
  ofFixedVoters,
  runCode,
  runInMesh,
  runInScenario,
  withTls,
} from './example-runs.ts';
import { typeErrors } from './snippets.ts';

const examples = filesIn('src', '.ts').flatMap((path) => examplesIn(path, textOf(path)));

function placeOf({ code }: { code: string }): 'mesh' | 'scenario' | 'suite' | 'alone' {
  if (code.includes("'lockmesh/sim/vitest'") && code.includes('simTest')) return 'suite';
  if (/\bsim\b/.test(code.replaceAll('lockmesh/sim', ''))) {
    return code.includes('runSim') ? 'alone' : 'scenario';
  }
  return /\b(peer|observer)\b/.test(code) ? 'mesh' : 'alone';
}

function examplesFor(place: ReturnType<typeof placeOf>) {
  return examples.filter((example) => placeOf(example) === place);
}

test('each example is a block of TypeScript that compiles', () => {
  const tags = filesIn('src', '.ts').flatMap((path) => textOf(path).match(/@example\b/g) ?? []);
  expect(tags).not.toEqual([]);
  expect(examples).toHaveLength(tags.length);
  expect(typeErrors(examples, exampleNames)).toEqual([]);
});

describe.each([
  { title: 'discover', mesh: inFolder, paths: ['', '~/'] },
  { title: 'fixed voters', mesh: ofFixedVoters, paths: [''] },
  { title: 'TLS', mesh: withTls, paths: ['/etc/billing'] },
])('on three instances with $title', ({ mesh, paths }) => {
  const fitting = examplesFor('mesh').filter(({ code }) => {
    return paths.includes(/\/etc\/billing|~\//.exec(code)?.[0] ?? '');
  });
  test.concurrent.each(fitting)('$path:$line works', ({ code }) => runInMesh(code, mesh));
});

test.each(examplesFor('scenario'))('$path:$line works in a scenario', ({ code }) =>
  runInScenario(code),
);

test.each(examplesFor('alone'))('$path:$line works', ({ code }) => runCode(code));

// These examples declare tests, which vitest then runs.
describe.each(examplesFor('suite'))('$path:$line declares a test', ({ code }) => runCode(code));

describe('an example fails', () => {
  test('if it shows a wrong result', async () => {
    await expect(runCode('console.log(1 + 1); // => 3')).rejects.toThrow('expected 2');
  });

  test('if it shows a result that is never compared', async () => {
    await expect(runCode('if (false) console.log(1); // => 1')).rejects.toThrow('not compared');
    await expect(runCode('1 + 1; // => 3')).rejects.toThrow('not compared');
  });

  test('if it works on one instance only', async () => {
    const code = "console.log((await peer.tryAcquire('report'))?.held); // => true";
    await expect(runInMesh(code, inFolder)).rejects.toThrow('expected undefined');
  });
});
