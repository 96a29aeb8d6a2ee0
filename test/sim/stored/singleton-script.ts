/**
 * The script whose token floor and saved occurrences the releases have stored. Do not change its
 * calls: the stored files depend on them.
 */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { storedDue } from './stored-job.ts';

export interface ScriptResult {
  /** The token of a lock that the script acquired last. */
  readonly token: number;
  /** The occurrences that ran. */
  readonly runs: readonly string[];
}

// lockmesh captures `Date.now` when it loads.
const script = `
  const [library, discover, startsAt, per] = process.argv.slice(1);
  const { now } = Date;
  const offsetMs = Number(startsAt) - now();
  Date.now = () => now() + offsetMs;
  const { createPeer } = (await import('node:module')).createRequire(library)(library);
  const peer = await createPeer({ discover, logger: false });
  const runs = [];
  const create = (per) => peer.singleton('invoices', () => true, { per, remember: 3_600_000 });
  let job;
  try {
    job = create(JSON.parse(per));
  } catch {
    // 0.9.0 and older releases know only 'fire', which later ones reject.
    job = create('fire');
  }
  if (await job(new Date(${storedDue}))) runs.push('time');
  if (await job('message-17')) runs.push('id');
  const token = await peer.withLock('x', (lock) => lock.token);
  await peer.close();
  console.log(JSON.stringify({ token, runs }));`;

/**
 * Calls a singleton with a due time and with an ID, and then acquires a lock.
 *
 * @param library the path of a package's entry point
 * @param startsAt what the script's clock shows when it starts
 * @param per the singleton's option, in the releases after 0.9.0
 */
export async function runSingletonScript(
  library: string,
  discover: string,
  startsAt: number,
  per: number | string = 'id',
): Promise<ScriptResult> {
  const inputs = [library, discover, `${startsAt}`, JSON.stringify(per)];
  const args = ['--input-type=module', '-e', script, ...inputs];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return JSON.parse(stdout);
}
