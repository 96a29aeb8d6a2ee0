/** Warns of a time without a unit that was probably meant as seconds, as a TTL is. */

import type { Environment } from './values.ts';

/** A smaller time is rarely meant. */
const likelyMs = {
  LOCKMESH_DEADLOCK_PROBE_AFTER: 100,
  LOCKMESH_DISCOVERY_DELAY: 1_000,
  LOCKMESH_LEASE: 1_000,
  LOCKMESH_LINGER: 100,
  LOCKMESH_MAX_CLOCK_AHEAD: 10_000,
  LOCKMESH_PREPARE_TIMEOUT: 100,
};

export function warnOfMissingUnits(env: Environment): void {
  for (const [variable, min] of Object.entries(likelyMs)) {
    const ms = Number(env[variable]);
    if (ms > 0 && ms < min) {
      const mend = `Use ${ms}s for seconds, or ${ms}ms for milliseconds`;
      // No peer exists yet, so there is no log.
      process.emitWarning(`Check ${variable}: ${ms} means ${ms} ms. ${mend}.`);
    }
  }
}
