/** Runs `npm test` in Node for Windows, as the hosted workflow does. */

import { execSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { runWindowsNode } from './windows-node.ts';

export async function runQuickTests(): Promise<void> {
  // A copy, because vitest needs the Windows builds of its native dependencies.
  const cwd = mkdtempSync(join(tmpdir(), 'lockmesh-windows-'));
  try {
    const filter = (path: string): boolean => !['.git', 'node_modules'].includes(basename(path));
    cpSync(projectRoot(), cwd, { filter, recursive: true });
    execSync('npm ci --os=win32 --cpu=x64 --ignore-scripts', { cwd });
    if (process.platform !== 'win32') addRandomLibrary(cwd);
    const vitest = 'node_modules/vitest/vitest.mjs';
    const projects = ['--project=quick*', '--project=long*', '--project=slow*'];
    const args = [vitest, 'run', ...projects, '--reporter=dot'];
    console.log(await runWindowsNode(args, { cwd, timeout: 1_200_000 }));
  } finally {
    rmSync(cwd, { recursive: true, maxRetries: 5 });
  }
}

/** Add-ons written in Rust need this library. Wine 8 has only the function's predecessor. */
function addRandomLibrary(cwd: string): void {
  writeFileSync(join(cwd, 'random.def'), 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n');
  execSync('x86_64-w64-mingw32-ld --shared -e 0 -o bcryptprimitives.dll random.def', { cwd });
}
