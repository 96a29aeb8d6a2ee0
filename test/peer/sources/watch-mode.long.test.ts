/** Runs Node's watch mode, which marks its child with an undocumented environment variable. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const entry = new URL('../../../src/peer/create-peer.ts', import.meta.url);

/** Returns the first line that `program` prints under `node --watch`. */
async function watch(program: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const script = join(temporaryFolder(), 'app.mjs');
  writeFileSync(script, `import { createPeer } from '${entry}'; ${program}`);
  const watcher = spawn(process.execPath, ['--watch-preserve-output', '--watch', script], { env });
  const closed = once(watcher, 'close');
  onTestFinished(async () => {
    watcher.kill();
    await closed;
  });
  const [line] = await once(createInterface(watcher.stdout), 'line');
  return line;
}

test('a peer under node --watch lists no locks, so a save causes no wait', async () => {
  const discover = temporaryFolder();
  const program = `
    const peer = await createPeer({ discover: ${JSON.stringify(discover)}, logger: false });
    console.log(await peer.withLock('x', () => 'held').finally(() => peer.close()));`;
  expect(await watch(program)).toBe('held');
  expect(existsSync(join(discover, 'in-use'))).toBe(false);
});

test.each([
  ['a standalone peer with a secret', '', 'the "secret" option is set'],
  [
    'a short secret',
    "id: 'a', voters: { a: 'ws://127.0.0.1:1' }, listen: { server: createServer() }",
    'fewer than 16 characters',
  ],
])('%s is rejected under node --watch too', async (_, options, fault) => {
  const program = `
    import { createServer } from 'node:http';
    const starting = createPeer({ logger: false, secret: 'nine long', ${options} });
    console.log(await starting.then((peer) => peer.close(), (error) => error.message));`;
  expect(await watch(program)).toContain(fault);
});
