/** The default logger of the built package, in a process of its own. */

import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { projectRoot } from '../project-root.ts';

/** A mesh of two voters warns at its start. This peer dials only a port of its own. */
const warn = `
  const server = require('node:net').createServer();
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const voters = { a: 'ws://127.0.0.1:1', b: 'ws://127.0.0.1:' + server.address().port };
  await createPeer({ id: 'a', voters, listen: { host: '127.0.0.1', port: 0 } });
`;

function run(program: string) {
  const main = `const { createPeer } = require('lockmesh');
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

test('a peer without a warning does not load pino', () => {
  const { stdout } = run(`
    await (await createPeer()).acquire('x');
    console.log(require.resolve('pino') in require.cache)`);
  expect(stdout).toBe('false\n');
});

test('a warning right before an exit is written by pino', () => {
  expect(run(warn).lines).toMatchObject([{ ...warning, pid: expect.any(Number) }]);
});

test('a warning is written although pino cannot be loaded', () => {
  const { lines } = run(`
    require.extensions['.js'] = () => { throw new Error('EMFILE: too many open files'); };
    ${warn}`);
  expect(lines).toMatchObject([warning]);
  expect(lines[0]).not.toHaveProperty('pid');
});
