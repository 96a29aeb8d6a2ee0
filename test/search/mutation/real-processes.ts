/** Runs the case for a mutant that only real processes can kill. */

import { mkdtempSync, rmSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { build } from 'rolldown';
import { clockCorrections, tokensRise } from '../../support/machine/clock-corrections.ts';
import { crashWithdrawals, freesLock } from '../../support/machine/crash-withdrawals.ts';
import { exitAborts, runsListener } from '../../support/machine/exit-aborts.ts';
import { keepsLock } from '../../support/machine/unproven-ends.ts';
import { projectRoot } from '../../support/project-root.ts';
import type { Changes } from './mutate.ts';
import type { Failure } from './search.ts';

export async function playCase(check: string, build?: string): Promise<Failure | null> {
  if (check in clockCorrections) {
    return (await tokensRise(check, build)) ? null : { check, message: 'A token fell' };
  }
  if (check in crashWithdrawals) {
    return (await freesLock(check, build)) ? null : { check, message: 'The lock stayed blocked' };
  }
  if (check in exitAborts) {
    return (await runsListener(check, build)) ? null : { check, message: 'No listener ran' };
  }
  return (await keepsLock(check, build)) ? null : { check, message: 'The lock was granted again' };
}

/** @param use receives a directory that contains the mutated library and CLI */
export async function withBuild<Result>(
  changes: Changes,
  use: (build: string) => Promise<Result>,
): Promise<Result> {
  const cwd = projectRoot();
  // Build inside the project, so that Node can resolve the dependencies.
  const dir = mkdtempSync(join(cwd, 'dist/mutant-'));
  try {
    const guard = await build({
      cwd,
      input: './src/tools/cli/run/guard.ts',
      platform: 'node',
      write: false,
      output: { format: 'cjs' },
    });
    await build({
      cwd,
      input: { index: './src/peer/index.ts', cli: './src/tools/cli/main.ts' },
      platform: 'node',
      external: ['commander', 'pino', 'ws'],
      plugins: [
        { name: 'mutate', load: (id) => changes.get(relative(cwd, id).replaceAll(sep, '/')) },
      ],
      logLevel: 'silent',
      transform: {
        target: 'node26',
        define: { GUARD_SCRIPT: JSON.stringify(guard.output[0].code) },
      },
      output: { dir, format: 'cjs', entryFileNames: '[name].cjs', chunkFileNames: '[name].cjs' },
    });
    return await use(dir);
  } finally {
    rmSync(dir, { recursive: true });
  }
}
