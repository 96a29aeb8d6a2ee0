/** Runs Node for Windows: directly on Windows, and under Wine elsewhere. */

import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';

interface RunOptions {
  readonly cwd?: string;
  readonly timeout?: number;
}

/** The function returns the output of Node, or throws it if Node fails. */
export function openWindowsNode(options: RunOptions = {}): (...args: string[]) => string {
  if (process.platform === 'win32') return (...args) => run(process.execPath, args, options);
  const node = resolve(process.env.NODE_EXE ?? 'node.exe');
  if (!existsSync(node)) {
    console.error(`${node} is missing. Install Wine and Node as .ci/run does, and set NODE_EXE.`);
    process.exit(2);
  }
  Object.assign(process.env, {
    LC_ALL: 'C.UTF-8',
    WINEDEBUG: '-all',
    // These would offer downloads, add menu entries, or wait after a crash.
    WINEDLLOVERRIDES: 'mscoree=;mshtml=;winemenubuilder.exe=;winedbg.exe=',
    WINEPREFIX: join(dirname(node), 'wine'),
  });
  // Node refuses Windows 7, which is the default of Wine 8.
  run('wine', ['winecfg', '-v', 'win10']);
  hideVirtualAlloc2(node);
  return (...args) => run('wine', [node, ...args], options);
}

/**
 * Renames the function that V8 looks up, so that it reserves memory as on an older Windows. With
 * the `VirtualAlloc2` of Wine 8, it crashes at startup.
 */
function hideVirtualAlloc2(node: string): void {
  const program = readFileSync(node);
  const offset = program.indexOf('VirtualAlloc2\0');
  if (offset === -1) return;
  program.write('VirtualAlloc_', offset);
  writeFileSync(node, program);
}

function run(program: string, args: readonly string[], options: RunOptions = {}): string {
  const { cwd = projectRoot(), timeout = 180_000 } = options;
  // Under Wine, Node can write to a file of Linux, but not to its pipes.
  const path = join(cwd, `dist/windows-${process.pid}.log`);
  const file = openSync(path, 'a');
  const { error, status } = spawnSync(program, args, {
    cwd,
    stdio: ['ignore', file, file],
    timeout,
  });
  closeSync(file);
  const output = readFileSync(path, 'utf8');
  rmSync(path);
  if (status === 0) return output;
  throw new Error(`${program} ended with ${error ?? status}\n${output}`);
}
