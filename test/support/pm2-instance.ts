/** Makes the test's process look like an instance in PM2's fork mode. */

import { onTestFinished, vi } from 'vitest';

const script = '/srv/billing/server.js';

/** @param main the main module of this process. A child process inherits only the environment */
export function runUnderPm2(instances: number, main: string = script): void {
  const { argv } = process;
  process.argv = [process.execPath, main];
  vi.stubEnv('exec_mode', 'fork_mode');
  vi.stubEnv('instances', String(instances));
  vi.stubEnv('pm_exec_path', script);
  onTestFinished(() => {
    process.argv = argv;
    vi.unstubAllEnvs();
  });
}
