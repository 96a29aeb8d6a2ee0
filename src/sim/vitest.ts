/**
 * Runs simulations as vitest tests.
 *
 * @module lockmesh/sim/vitest
 */

import { env } from 'node:process';
import { expect, type TestContext, test } from 'vitest';
import { resolveSim } from './options/resolve-sim.ts';
import type { SimOptions } from './options/sim-options.ts';
import type { Scenario } from './run/run-seed.ts';
import { runSeeds } from './run/run-sim.ts';
import { type SimMatchers, simMatchers } from './run/sim-matchers.ts';
import { parseToken } from './run/sim-token.ts';

export type { Scenario, SimMatchers, SimOptions };

// The type parameters differ between vitest versions. They all have defaults, so a declaration
// without type parameters fits every version. Before 3.2, vitest has only `Assertion`.
declare module 'vitest' {
  interface Assertion extends SimMatchers {}
  interface Matchers extends SimMatchers {}
}

expect.extend(simMatchers);

/** The environment variable that selects the run to replay. */
const replayVariable = 'LOCKMESH_SIM_REPLAY';

/** Default real-time limit for a test. It can be generous, as runs have a virtual time limit. */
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

/**
 * A `test()` signature that every vitest version accepts. It omits the options object, because the
 * position of that argument differs between versions.
 */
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
      const describeRepeat = (token: string): string => replayCommandFor(token, context);
      await runSeeds({ ...options, replay }, scenario, describeRepeat);
    };
    declare(name, body, wallTimeout);
  };
}

/** Returns the shell command that replays one run of one test. */
function replayCommandFor(token: string, { task }: TestContext): string {
  const file = task.file.name;
  if (process.platform === 'win32') {
    // Replace spaces, and anything that cmd or PowerShell might interpret, with a regex dot.
    const run = (path: string) => `npx vitest run ${path} -t "${task.name.replace(/\W/g, '.')}"`;
    // PowerShell would expand a path such as `routes/$id` inside double quotes.
    const literal = `'${file.replaceAll("'", "''")}'`;
    // Clear the environment variable afterward. Both shells would keep it, and later runs would
    // then skip all other seeds.
    const set = (value: string) => `set "${replayVariable}=${value}"`;
    const inCmd = `${set(token)} & ${run(`"${file}"`)} & ${set('')}`;
    const variable = `$env:${replayVariable}`;
    const inPowerShell = `${variable}='${token}'; ${run(literal)}; ${variable}=$null`;
    return `\n  cmd: ${inCmd}\n  PowerShell: ${inPowerShell}`;
  }
  const pattern = task.name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const path = /^[\w./-]+$/.test(file) ? file : quote(file);
  return `${replayVariable}=${token} npx vitest run ${path} -t ${quote(pattern)}`;
}

function quote(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
