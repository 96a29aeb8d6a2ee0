/** Makes the test's process look like an instance in PM2's fork mode. */

import { onTestFinished, vi } from 'vitest';

const wrapper = '/opt/pm2/lib/ProcessContainerFork.js';

/** @param main the main module of this process. A child process inherits only the environment */
export function runUnderPm2(instances: number, main: string = wrapper): void {
  const { argv } = process;
  process.argv = [process.execPath, main];
  vi.stubEnv('instances', String(instances));
  onTestFinished(() => {
    process.argv = argv;
    vi.unstubAllEnvs();
  });
}
