/** Helpers for tests that cannot run on every operating system. */

import type { TestContext } from 'vitest';

export const isWindows: boolean = process.platform === 'win32';

/** Only root can create network namespaces. */
export const isRoot: boolean = process.getuid?.() === 0;

/** Ends the running test on Windows. The report shows it as skipped, with the reason. */
export function skipOnWindows(context: TestContext, reason: string): void {
  context.skip(isWindows, reason);
}
