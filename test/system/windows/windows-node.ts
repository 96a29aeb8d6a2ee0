/** Runs Node for Windows: directly on Windows, and under Wine elsewhere. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { isWindows } from '../../support/systems.ts';

interface RunOptions {
  readonly cwd?: string;
  readonly timeout?: number;
}

const node = resolve(process.env.NODE_EXE ?? 'node.exe');

/** Returns the output of Node, or throws it if Node fails. Call `prepareWine` first. */
export function runWindowsNode(args: readonly string[], options: RunOptions = {}): Promise<string> {
  return isWindows ? run(process.execPath, args, options) : run('wine', [node, ...args], options);
}

export async function prepareWine(): Promise<void> {
  if (isWindows) return;
  assert(existsSync(node), `${node} is missing. Install it as .ci/run does, and set NODE_EXE`);
  Object.assign(process.env, {
    LC_ALL: 'C.UTF-8',
    WINEDEBUG: '-all',
    // These would offer downloads, add menu entries, or wait after a crash.
    WINEDLLOVERRIDES: 'mscoree=;mshtml=;winemenubuilder.exe=;winedbg.exe=',
    WINEPREFIX: join(dirname(node), 'wine'),
  });
  // Node refuses Windows 7, which is the default of Wine 8.
  await run('wine', ['winecfg', '-v', 'win10']);
  hideVirtualAlloc2();
}

/**
 * Renames the function that V8 looks up, so that it reserves memory as on an older Windows. With
 * the `VirtualAlloc2` of Wine 8, it crashes at startup.
 */
function hideVirtualAlloc2(): void {
  const program = readFileSync(node);
  const offset = program.indexOf('VirtualAlloc2\0');
  if (offset === -1) return;
  program.write('VirtualAlloc_', offset);
  writeFileSync(node, program);
}

async function run(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { cwd = projectRoot(), timeout = 180_000 } = options;
  // Under Wine, Node can write to a file of Linux, but not to its pipes.
  const path = join(cwd, `dist/windows-${randomUUID()}.log`);
  const file = openSync(path, 'a');
  const child = spawn(program, args, { cwd, stdio: ['ignore', file, file], timeout });
  const [code, signal] = await once(child, 'exit').catch((error) => [error]);
  closeSync(file);
  const output = readFileSync(path, 'utf8');
  rmSync(path);
  if (code === 0) return output;
  throw new Error(`${program} ended with ${signal ?? code}\n${output}`);
}
