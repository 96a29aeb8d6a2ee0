/** A user pastes the replay command into a shell, whatever the test file's path contains. */

import { execFileSync } from 'node:child_process';
import { expect, TestRunner, vi } from 'vitest';
import { simTest } from '../../src/sim/vitest.ts';
import { isWindows } from '../support/systems.ts';

vi.mock('../../src/sim/run/run-sim.ts', () => ({
  runSeeds: (_: unknown, scenario: (describe: unknown) => void, describe: unknown) =>
    scenario(describe),
}));

const paths = ['app/(shop)/a.test.ts', 'order tests/a.test.ts', "routes/$id/it's [x].test.ts"];

(isWindows ? simTest.skip : simTest)('the path is one argument', {}, async (describe) => {
  const { file } = TestRunner.getCurrentTest();
  const { name } = file;
  const commands = paths.map((path) => {
    file.name = path;
    return describe('TOKEN');
  });
  file.name = name;
  const received = commands.map((command) => {
    const script = `npx() { printf %s "$3"; }; ${command}`;
    return execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  });
  expect(received).toEqual(paths);
});
