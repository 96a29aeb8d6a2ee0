/** Scripts take a lock in turn, and the clock is set back after the first one (rule 13.24). */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { projectRoot } from '../../support/project-root.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const hourMs = 3_600_000;
const library = join(projectRoot(), 'dist/package/index.cjs');

/**
 * `lock()` prints a token, `pass(ms)` moves the clock forward, and `stall()` makes all further
 * background writes wait forever.
 */
const preamble = `
  const fs = require('node:fs');
  const [library, discover, ahead] = process.argv.slice(1);
  const { now } = Date;
  let aheadMs = Number(ahead);
  Date.now = () => now() + aheadMs;
  const peer = await require(library).createPeer({ discover, logger: false });
  let last = 0;
  const lock = () => peer.withLock('x', ({ token }) => fs.writeSync(1, (last = token) + '\\n'));
  const pass = (ms) => (aheadMs += ms);
  const stall = () => (fs.promises.appendFile = fs.promises.rename = () => new Promise(() => {}));
  const crash = () => process.kill(process.pid, 'SIGKILL');
  const floor = discover + '/token-floor';
  const covers = (name) => parseInt(name) > last;
  const isSaved = () => fs.existsSync(floor) && fs.readdirSync(floor).some(covers);
  async function untilSaved() {
    for (let tries = 0; tries < 200 && !isSaved(); tries++) {
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }`;

/** @returns the tokens that the script has printed */
async function run(discover: string, body: string, aheadMs = 0): Promise<number[]> {
  const program = `(async () => { ${preamble}\n${body} })()`;
  const args = ['-e', program, library, discover, `${aheadMs}`];
  const { stdout } = await promisify(execFile)(process.execPath, args).catch((error) =>
    error.signal === 'SIGKILL' ? error : Promise.reject(error),
  );
  return stdout.trim().split('\n').map(Number);
}

async function expectRisingTokens(first: string, later: string): Promise<void> {
  const discover = temporaryFolder();
  const tokens = [
    ...(await run(discover, first, 2 * hourMs)),
    ...(await run(discover, later)),
    ...(await run(discover, later)),
  ];
  for (const [at, token] of tokens.entries()) expect(token).toBeGreaterThan(tokens[at - 1] ?? 0);
}

const closes = 'await lock(); await peer.close()';

test.each([
  ['close()', closes],
  ['a crash', 'await lock(); await untilSaved(); crash()'],
  [
    'a long life and a crash',
    'await lock(); await untilSaved(); pass(600_000); await lock(); await untilSaved(); crash()',
  ],
  ['an exit with an unsaved token', 'stall(); await lock(); process.exit()'],
  ['close() with an unsaved token', 'stall(); await lock(); await peer.close(); crash()'],
  [
    'a power failure',
    'await lock(); await untilSaved(); stall(); pass(30_000); await lock(); crash()',
  ],
])('tokens rise across a clock correction after %s', (_, first) =>
  expectRisingTokens(first, closes),
);

test('tokens rise across a clock correction if later scripts crash before they can save', () =>
  expectRisingTokens(closes, 'stall(); await lock(); crash()'));
