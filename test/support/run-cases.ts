/** The main loop of a program whose arguments select its checks. */

export type Checks = Record<string, () => Promise<void>>;

/** Runs the checks whose name contains one of the words, or all. Then it ends the process. */
export async function runChecks(checks: Checks, words: readonly string[]): Promise<never> {
  const names = Object.keys(checks);
  const unknown = words.find((word) => !names.some((name) => name.includes(word)));
  if (unknown !== undefined) {
    console.error(`No check has "${unknown}" in its name. Give a part of:\n${names.join('\n')}`);
    process.exit(2);
  }
  for (const [name, check] of Object.entries(checks)) {
    if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
    const startedAt = performance.now();
    try {
      await check();
      console.log(`ok    ${name} (${Math.round((performance.now() - startedAt) / 1_000)} s)`);
    } catch (error) {
      console.log(`FAIL  ${name}:`, error);
      process.exitCode = 1;
    }
  }
  process.exit(); // a failed check leaves timers
}
