/** Runs what a user would run: README's program, node:cluster, the CLI and the demo. */

import assert from 'node:assert/strict';
import { exec, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { createPeer } from '../../../src/peer/index.ts';
import { projectRoot } from '../../support/project-root.ts';
import type { MachineCases } from './ends.ts';

const cli = join(projectRoot(), 'dist/package/cli.cjs');
const readme = readFileSync(join(projectRoot(), 'README.md'), 'utf8');

/** The channel to the primary would keep a worker alive. */
const clusterProgram = `import cluster from 'node:cluster';
if (cluster.isPrimary) for (const _ of [1, 2, 3]) cluster.fork();
else await import('./lock.mjs').then(() => cluster.worker.disconnect());`;

export const programs: MachineCases = {
  "README's line runs its program three times, in cmd": () =>
    takeTurns(/^node .*lock\.mjs.*/m.exec(readme)?.[0] ?? assert.fail('README has no such line')),

  'the workers of node:cluster take turns': () => takeTurns('node cluster.mjs'),

  async 'all spellings of a directory give one mesh'({ folder }) {
    const name = `Zoë ${'long'.repeat(25)}`;
    const path = join(folder, name);
    await using holder = await createPeer({ discover: path, lease: 600_000, logger: false });
    await using _lock = await holder.acquire('x');
    for (const discover of [
      path.toUpperCase(),
      `${path.replaceAll('\\', '/')}/`,
      `${path}\\..\\${name}`,
      `\\\\?\\${path}`,
      `~/${name}`,
    ]) {
      await using peer = await createPeer({ discover, lease: 600_000, logger: false });
      await peer.ready();
      assert.equal(await peer.tryAcquire('x'), null, discover);
    }
  },

  async 'status, doctor, locks and jobs answer, and run is rejected'(machine) {
    const holder = await machine.start();
    await holder.ask('hold', 'invoice:42');
    await holder.ask('runJob', 'nightly');
    const { id, file } = await holder.ask('state');
    process.env.LOCKMESH_DISCOVER = machine.folder;
    assert.match(await cmd('npx lockmesh status'), new RegExp(id));
    assert.match(await cmd('npx lockmesh doctor'), /No problems found\./);
    assert.match(await cmd('npx lockmesh locks --discover ~/'), /invoice:42/);
    assert.match(await cmd('npx lockmesh jobs'), /nightly/);
    await assert.rejects(cmd('npx lockmesh run x -- node -v'), /On Windows, use WSL/);
    holder.post('pause');
    // The command must not wait for its dials. Only a process that has waited gets this event.
    process.env.NODE_OPTIONS =
      "--import=data:text/javascript,process.once('beforeExit',()=>process.exit(9))";
    await assert.rejects(cmd('npx lockmesh doctor'), {
      code: 3,
      stdout: new RegExp(basename(file)),
    });
  },

  async 'the demo is safe, and exits by itself'() {
    const output = await cmd('npx lockmesh demo --once');
    assert.match(output, /Safe\. Finished in/);
    console.log(`      kill, then pause: ${output.match(/took over after .*/g)?.join(', ')}`);
  },

  async 'the command that the demo prints works in cmd'() {
    const demo = spawn(process.execPath, [cli, 'demo'], { stdio: ['ignore', 'pipe', 'inherit'] });
    try {
      let setting = '';
      for await (const line of createInterface(demo.stdout)) {
        setting = /set ".*/.exec(line)?.[0] ?? setting;
        const [command] = /npx .*/.exec(line) ?? [];
        if (command) return assert.match(await cmd(`${setting}&& ${command}`), /import:catalog/);
      }
      assert.fail('The demo has printed no command');
    } finally {
      demo.kill();
    }
  },
};

/** Runs a line in cmd, with this Node and the last build. Rejects unless its exit code is 0. */
async function cmd(line: string, cwd?: string): Promise<string> {
  const env = { ...process.env, PATH: dirname(process.execPath) };
  const command = line.replace('npx lockmesh', `node "${cli}"`);
  return (await promisify(exec)(command, { cwd, env })).stdout;
}

async function takeTurns(line: string): Promise<void> {
  // Within the project, the name lockmesh means the last build.
  const project = mkdtempSync(join(projectRoot(), 'dist/first-lock-'));
  writeFileSync(join(project, 'lock.mjs'), /```js(.*?)```/s.exec(readme)?.[1] ?? '');
  writeFileSync(join(project, 'cluster.mjs'), clusterProgram);
  const output = await cmd(line, project);
  rmSync(project, { recursive: true, maxRetries: 5 });
  const grants = [...output.matchAll(/(\S+) process \d+ has token (\d+)/g)];
  assert.equal(grants.length, 3, output);
  let last = { at: 0, token: 0 };
  for (const [, time = '', token] of grants) {
    const grant = { at: Date.parse(time), token: Number(token) };
    // Each holder works for a second. A slow machine only widens the gap.
    assert(grant.token > last.token && grant.at > last.at + 900, output);
    last = grant;
  }
}
