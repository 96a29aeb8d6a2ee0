/** The job whose runs the releases have saved. Do not change it: the stored files depend on it. */

import type { Job } from '../../support/machine/job-program.ts';

const hourMs = 3_600_000;

export const storedJob: Job = {
  when: '0 3 * * *',
  options: { catchUp: 12 * hourMs, retries: 2, retryDelay: hourMs, timezone: 'UTC' },
};

export const storedDue: number = Date.parse('2026-01-01T03:00:00Z');
