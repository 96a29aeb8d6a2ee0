/** Runs programs inside the sandbox. */

import { exec, spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

export const sandbox: string = process.env.SANDBOX ?? '';

/** sandbox.sh assigns it. */
export const hostAddress = '10.77.0.1';

const timeoutMs = 240_000;

/** Runs in the project's directory. @returns stdout. @throws unless the exit code is 0 */
export async function sh(command: string, timeout: number = timeoutMs): Promise<string> {
  const { stdout } = await promisify(exec)(command, { timeout });
  return stdout.trim();
}

/** Repeats a command until it succeeds, or shows why the daemon has not started. */
export async function waitFor(daemon: string, command: string): Promise<void> {
  for (const limit = AbortSignal.timeout(timeoutMs / 2); ; await sleep(1_000)) {
    try {
      return void (await sh(command));
    } catch (cause) {
      if (limit.aborted) throw new Error(await sh(`tail ../logs/${daemon}`), { cause });
    }
  }
}

/** The daemon runs until the sandbox exits. */
export function startDaemon(program: string, flags: Record<string, unknown>, cwd?: string): void {
  const log = openSync(`${sandbox}/logs/${program}`, 'a');
  const args = Object.entries(flags).map(([flag, value]) => {
    return value === true ? `--${flag}` : `--${flag}=${value}`;
  });
  spawn(program, args, { cwd, stdio: ['ignore', log, log] });
}
