/**
 * `npm run bench`: what a lock costs with lockmesh, with what people would use instead, and with
 * bare WebSockets, side by side in one run. bench.md describes the suites.
 *
 * With `--json`, the last line of output is a JSON object. `NaN`, infinite values and the ratios
 * for a skipped system are `null`. A figure's name ends with its unit, as in
 * `busy.redis.pairP99Ms`. A failed measurement prints the reason, produces no figures, and sets the
 * exit code to 1. The keys depend on the suite:
 *
 * - `service`, `batches`, `single-host` and `long-holds`: `medians` and `figures`. Each figure is a
 *   number, or `null` if a measurement is missing.
 * - `growth`: `medians`, by row and figure, as in `acquire.largeOverRelease`.
 * - `speed`: `systems` (medians by system, measurement and figure), `life`, `ratios` and
 *   `service`, which is `null` with `--systems` or `--measures`.
 */

import { cpus, release } from 'node:os';
import { runBatches } from './batches/suite.ts';
import { Children } from './children.ts';
import { type Flags, parseFlags, usage } from './flags.ts';
import { runGrowth } from './growth/suite.ts';
import { runLongHolds } from './long-holds/suite.ts';
import { runService } from './service/suite.ts';
import { runSingleHost } from './single-host/suite.ts';
import { runSpeed } from './speed.ts';
import type { Stage } from './stage.ts';

const placement = 'separate processes on loopback, placed by the scheduler';

const flags = readFlags();
const children = new Children();
const signals = { SIGINT: 2, SIGTERM: 15 } as const;
for (const [signal, number] of Object.entries(signals)) {
  process.once(signal, () => {
    void children.end().finally(() => process.exit(128 + number));
  });
}
try {
  say(`Node ${process.version}, Linux ${release()}, ${cpus().length} cores: ${placement}`);
  const summary = await runSuite({ children, say });
  if (flags.json) {
    const { rounds } = flags;
    const head = { node: process.version, cores: cpus().length, placement, rounds };
    say(JSON.stringify({ ...head, ...summary }));
  }
} finally {
  await children.end();
}

function runSuite(stage: Stage): Promise<object> {
  switch (flags.suite) {
    case 'speed':
      return runSpeed(flags, stage);
    case 'service':
      return runService(flags, stage);
    case 'growth':
      return runGrowth(flags, stage);
    case 'batches':
      return runBatches(flags, stage);
    case 'single-host':
      return runSingleHost(flags, stage);
    case 'long-holds':
      return runLongHolds(flags, stage);
  }
}

function readFlags(): Flags {
  try {
    return parseFlags(process.argv.slice(2));
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    process.exit(2);
  }
}

function say(line: string): void {
  console.log(line);
}
