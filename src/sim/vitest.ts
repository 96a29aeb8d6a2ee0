/**
 * Runs simulations as vitest tests.
 *
 * @module lockmesh/sim/vitest
 */

import { env } from 'node:process';
import { expect, type TestContext, test } from 'vitest';
import { resolveSim } from './run/resolve-sim.ts';
import type { Scenario } from './run/run-once.ts';
import { runSeeds } from './run/run-sim.ts';
import type { SimOptions } from './run/sim-options.ts';
import { parseToken } from './run/sim-token.ts';
import { type SimMatchers, simMatchers } from './scenario/sim-matchers.ts';

export type { Scenario, SimMatchers, SimOptions };

// The type parameters differ between versions of vitest. All have defaults, so a declaration
// without any fits each version. Before 3.2, vitest has only Assertion.
declare module 'vitest' {
  interface Assertion extends SimMatchers {}
  interface Matchers extends SimMatchers {}
}

expect.extend(simMatchers);

/** The environment variable that names the run to repeat. */
const replayVariable = 'LOCKMESH_SIM_REPLAY';

/** How long a test may take in real time, unless it says so: it ends in virtual time by itself. */
const wallMsMax = 600_000;

/** The options of a simulation, plus a real-time limit. */
export interface SimTestOptions extends SimOptions {
  /**
   * Maximum real time for all seeds combined, in milliseconds. This is the vitest test timeout.
   *
   * @default 600_000
   */
  readonly wallTimeout?: number | undefined;
}

/** Declares a test that runs a scenario with each seed; see {@link simTest}. */
export type DeclareSimTest = (name: string, options: SimTestOptions, scenario: Scenario) => void;

/** The type of {@link simTest}, with `only` and `skip`. */
export interface SimTest extends DeclareSimTest {
  /** Declares the test with vitest's `test.only`. */
  readonly only: DeclareSimTest;
  /** Declares the test but skips it. */
  readonly skip: DeclareSimTest;
}

/** How every version of vitest declares a test. The place of an object with options has changed. */
type Declare = (
  name: string,
  body: (context: TestContext) => Promise<void>,
  timeout: number,
) => void;

/**
 * Declares a vitest test that runs a scenario once for each seed. See `runSim` in `lockmesh/sim`.
 *
 * If a run fails, the report includes a command that repeats only that run. The command sets the
 * `LOCKMESH_SIM_REPLAY` environment variable. While that variable is set, a simulation test is
 * skipped if its options do not match the failed run.
 *
 * @example
 * ```ts
 * import { simTest } from 'lockmesh/sim/vitest';
 * import { expect } from 'vitest';
 *
 * simTest('a lock outlives the crash of a voter', { nodes: 3, seeds: 5 }, async (sim) => {
 *   const lock = await sim.node('a').peer.acquire('import');
 *   sim.node('b').crash();
 *   await sim.sleep(30_000);
 *   expect(lock.held).toBe(true);
 * });
 * ```
 */
export const simTest: SimTest = Object.freeze(
  Object.assign(declaring(test), { only: declaring(test.only), skip: declaring(test.skip) }),
);

function declaring(declare: Declare): DeclareSimTest {
  return (name, { wallTimeout = wallMsMax, ...options }, scenario) => {
    const body = async (context: TestContext): Promise<void> => {
      const replay = options.replay || env[replayVariable];
      const isOther = replay && parseToken(replay).fingerprint !== resolveSim(options).fingerprint;
      if (isOther && !options.replay)
        context.skip(`${replayVariable} is set to replay a run with different options`);
      const describeRepeat = (token: string): string => lineFor(token, context);
      await runSeeds({ ...options, replay }, scenario, describeRepeat);
    };
    declare(name, body, wallTimeout);
  };
}

/** The command that repeats one run of one test. */
function lineFor(token: string, { task }: TestContext): string {
  if (process.platform === 'win32') {
    // A dot matches each character that cmd or PowerShell would read, also the space.
    const run = `npx vitest run "${task.file.name}" -t "${task.name.replace(/\W/g, '.')}"`;
    // Both shells keep a variable, so later runs would skip all other seeds.
    const inCmd = `set "${replayVariable}=${token}" & ${run} & set "${replayVariable}="`;
    const inPowerShell = `$env:${replayVariable}='${token}'; ${run}; $env:${replayVariable}=$null`;
    return `\n  cmd: ${inCmd}\n  PowerShell: ${inPowerShell}`;
  }
  const pattern = task.name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll("'", "'\\''");
  return `${replayVariable}=${token} npx vitest run ${task.file.name} -t '${pattern}'`;
}
