/** Warns about an environment variable whose duration has no unit and probably means seconds. */

import type { Environment } from './values.ts';

/** The smallest plausible value of each variable, in milliseconds. */
const plausibleMsMin = {
  LOCKMESH_DEADLOCK_PROBE_AFTER: 100,
  LOCKMESH_DISCOVERY_DELAY: 1_000,
  LOCKMESH_LEASE: 1_000,
  LOCKMESH_LINGER: 100,
  LOCKMESH_MAX_CLOCK_AHEAD: 10_000,
  LOCKMESH_PREPARE_TIMEOUT: 100,
};

export function warnOfMissingUnits(env: Environment): void {
  for (const [variable, min] of Object.entries(plausibleMsMin)) {
    const ms = Number(env[variable]);
    if (ms > 0 && ms < min) {
      const fix = `Use ${ms}s for seconds, or ${ms}ms for milliseconds`;
      // Use a process warning, because there is no peer or logger yet.
      process.emitWarning(`Check ${variable}: ${ms} means ${ms} ms. ${fix}.`);
    }
  }
}
