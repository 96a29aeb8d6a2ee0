/** Runs the cases in Node for Windows. On Linux, it needs Wine, and node.exe's path in NODE_EXE. */

import { beforeAll, test, vi } from 'vitest';
import { cases } from './cases.ts';
import { runQuickTests } from './quick-tests.ts';
import { prepareWine, runWindowsNode } from './windows-node.ts';

// Each case has its own processes and directory, and many wait for a lease.
vi.setConfig({ maxConcurrency: 2 });

beforeAll(prepareWine);

for (const name of Object.keys(cases)) {
  test.concurrent(name, async () => {
    const output = await runWindowsNode(['test/system/windows/play.ts', name]);
    if (output !== '') console.log(output);
  });
}

test('the quick tests pass', runQuickTests);
