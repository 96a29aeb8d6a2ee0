/**
 * Cases in which scripts take a lock one after another, and the clock is corrected after the first
 * (rule 13.24). Each case name is also the check name of a mutant.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { projectRoot } from '../project-root.ts';

const hourMs = 3_600_000;

/** In this case, the later scripts crash before any background save. */
const crashLoop = 'a clock correction before a crash loop';

/**
 * The body of the first script. `lock()` prints a token, `pass(ms)` moves the clock forward, and
 * `stall()` makes all further background writes wait forever.
 */
export const clockCorrections: Readonly<Record<string, string>> = {
  'a clock correction after close()': 'await lock(); await peer.close()',
  'a clock correction after a crash': 'await lock(); await untilSaved(); crash()',
  'a clock correction after a long life and a crash':
    'await lock(); await untilSaved(); pass(600_000); await lock(); await untilSaved(); crash()',
  'a clock correction after an exit with an unsaved token': 'stall(); await lock(); process.exit()',
  'a clock correction after close() with an unsaved token':
    'stall(); await lock(); await peer.close(); crash()',
  'a clock correction after a power failure':
    'await lock(); await untilSaved(); stall(); pass(30_000); await lock(); crash()',
  [crashLoop]: 'await lock(); await peer.close()',
};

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

/** Returns whether each token is greater than the one before it. */
export async function tokensRise(
  name: string,
  build: string = join(projectRoot(), 'dist/package'),
): Promise<boolean> {
  const first = clockCorrections[name] ?? assert.fail(`No case is named ${name}`);
  const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
  const run = async (body: string, aheadMs: number): Promise<number[]> => {
    const program = `(async () => { ${preamble}\n${body} })()`;
    const args = ['-e', program, join(build, 'index.cjs'), discover, `${aheadMs}`];
    const { stdout } = await promisify(execFile)(process.execPath, args).catch((error) =>
      error.signal === 'SIGKILL' ? error : Promise.reject(error),
    );
    return stdout.trim().split('\n').map(Number);
  };
  try {
    const later =
      name === crashLoop ? 'stall(); await lock(); crash()' : 'await lock(); await peer.close()';
    const tokens = [await run(first, 2 * hourMs), await run(later, 0), await run(later, 0)].flat();
    return tokens.every((token, at) => token > (tokens[at - 1] ?? 0));
  } finally {
    rmSync(discover, { recursive: true });
  }
}
