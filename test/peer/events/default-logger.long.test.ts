/** The default logger of the built package, in a process of its own. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { projectRoot } from '../../support/project-root.ts';

/** A mesh of two voters warns at startup. This peer dials only a port that its process owns. */
const warn = `
  const server = require('node:net').createServer();
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const voters = { a: 'ws://127.0.0.1:1', b: 'ws://127.0.0.1:' + server.address().port };
  await createPeer({ id: 'a', voters, listen: { host: '127.0.0.1', port: 0 } });
`;

function run(program: string, before = '') {
  const main = `${before}; const { createPeer } = require('lockmesh');
    (async () => { ${program}; process.exit(); })()`;
  const options = { cwd: projectRoot(), encoding: 'utf8', timeout: 20_000 } as const;
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', main], options);
  return {
    stdout,
    lines: stderr
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line)),
  };
}

const warning = { level: 40, name: 'lockmesh', peer: 'a', msg: expect.stringContaining('two') };

const hasPino = `
  await (await createPeer()).acquire('x');
  console.log(require.resolve('pino') in require.cache)
`;

test('a peer without a warning does not load pino', () => {
  expect(run(hasPino).stdout).toBe('false\n');
});

test('under Jest, which forbids imports after the last test, pino is loaded eagerly', () => {
  expect(run(hasPino, 'globalThis.jest = {}').stdout).toBe('true\n');
});

test('a warning right before an exit is written by pino', () => {
  expect(run(warn).lines).toMatchObject([{ ...warning, hostname: expect.any(String) }]);
});

test('a warning is written although pino cannot be loaded', () => {
  const { lines } = run(`
    require.extensions['.js'] = () => { throw new Error('EMFILE: too many open files'); };
    ${warn}`);
  expect(lines).toMatchObject([{ ...warning, time: expect.any(Number) }]);
  expect(lines[0]).not.toHaveProperty('hostname');
});

test('a warning reaches a host that collects process.stderr, as PM2 does', () => {
  const { lines, stdout } = run(`process.stderr.write = (line) => console.log(line); ${warn}`);
  expect(JSON.parse(stdout)).toMatchObject(warning);
  expect(lines).toEqual([]);
});

test('warnings to a closed stderr do not crash the process', async () => {
  const program = `const { createPeer } = require('lockmesh');
    process.stdin.once('data', async () => {
      for (let turn = 0; turn < 3; turn++) { ${warn}; await new Promise(setImmediate); }
      process.exit(42 + process.stderr.listenerCount('error'));
    });`;
  const child = spawn(process.execPath, ['-e', program], { cwd: projectRoot() });
  await once(child.stderr.destroy(), 'close');
  child.stdin.write('go');
  expect(await once(child, 'exit')).toEqual([42, null]);
});
