/** A running peer survives a deploy that removes or replaces the package's files. */

import { execFile } from 'node:child_process';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { root } from '../support/sources.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** Runs `code` beside a peer from a copy of the package. `probe` tries the CLI and dashboard. */
async function withCopy(code) {
  const cwd = temporaryFolder();
  cpSync(join(root, 'dist/package'), join(cwd, 'app'), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(cwd, 'app/node_modules'));
  const program = `(async () => {
    const peer = await require('./app/index.cjs').createPeer({ discover: '${cwd}/locks' });
    const server = http.createServer(peer.page({ trustLoopback: true })).listen(0, '127.0.0.1');
    const args = ['${root}/dist/package/cli.cjs', 'status', '--discover', '${cwd}/locks'];
    const probe = async () => {
      await peer.ready();
      const cli = util.promisify(child_process.execFile)(process.execPath, args);
      const page = fetch('http://127.0.0.1:' + server.address().port);
      console.log(...(await Promise.allSettled([cli, page])).map(({ status }) => status));
    };
    const lateCount = () => Object.keys(require.cache).filter((path) => {
      return /lazy.(service|peer-page)|croner.cjs|pino.js/.test(path);
    }).length;
    ${code}
    process.exit();
  })()`;
  return promisify(execFile)(process.execPath, ['-e', program], { cwd, timeout: 50_000 });
}

test('a peer starts without its optional code, and soon needs no files', async () => {
  const { stdout } = await withCopy(`
    console.log(lateCount());
    while (lateCount() < 4) await timers.promises.setTimeout(50);
    fs.renameSync('app', 'away');
    peer.schedule('nightly', '0 3 * * *', () => {});
    await probe();`);
  expect(stdout).toBe('0\nfulfilled fulfilled\n');
});

test('a failed load is repeated once the files are back', async () => {
  const { stdout } = await withCopy(`
    fs.renameSync('app', 'away');
    await probe();
    fs.renameSync('away', 'app');
    await probe();`);
  expect(stdout).toBe('rejected rejected\nfulfilled fulfilled\n');
});

test('the files of a different version are not used', async () => {
  const { stderr, stdout } = await withCopy(`
    for (const name of ['service', 'peer-page'])
      fs.appendFileSync('app/lazy/' + name + '.cjs', 'exports.buildId = "other";');
    await probe();`);
  expect(stdout).toBe('rejected rejected\n');
  expect(stderr).toContain('replaced by a different version. Restart this process');
});
