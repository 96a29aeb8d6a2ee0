/** Implements `lockmesh watch`: polls the mesh every second until the user quits. */

import { setTimeout as sleep } from 'node:timers/promises';
import { printableName } from '../../peer/api/printable.ts';
import { type MeshView, ObserverError } from '../observer/index.ts';
import { ChangeFinder } from '../report/changes.ts';
import { joinPermits, splitPermits } from '../report/permits.ts';
import { formatCount, formatTime, formatVoterState } from '../report/text.ts';
import { namesPerQuery } from './locks.ts';
import { isScreen, type OutputFlags, print, printJson } from './output.ts';
import { WatchScreen } from './watch-screen.ts';

export interface WatchFlags extends OutputFlags {
  readonly search?: string;
}

export function watch(view: MeshView, flags: WatchFlags): Promise<never> {
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit());
  if (flags.json || !isScreen() || !process.stdin.isTTY) return printChanges(view, flags);
  return new WatchScreen(view, flags.search ?? '').run();
}

async function printChanges(view: MeshView, { json, search }: WatchFlags): Promise<never> {
  const finder = new ChangeFinder();
  const note = (text: string) => print([`${formatTime(Date.now())}  ${text}`], process.stderr);
  let isAnswering = true;
  let wasTruncated = false;
  for (; ; await sleep(1_000)) {
    try {
      const [report, locks] = await Promise.all([
        view.report(),
        view.locks({ search, limit: namesPerQuery, semaphores: true }),
      ]);
      if (!isAnswering) note('The mesh is responding again.');
      if (locks.truncated && !wasTruncated) {
        note(
          `Watching only the first ${formatCount(namesPerQuery, 'lock')}. Use --search to filter.`,
        );
      }
      isAnswering = true;
      wasTruncated = locks.truncated;
      // JSON output lists each semaphore permit under its own name.
      const listed = json ? splitPermits(locks).locks : joinPermits(locks.locks);
      for (const change of finder.next(report, { ...locks, locks: listed })) {
        const name = printableName(change.name).padEnd(16);
        const text =
          change.type === 'voter' ? change.text.replace(/^\w+/, formatVoterState) : change.text;
        if (json) printJson(change);
        else print([`${formatTime(change.at)}  ${name}  ${text}`]);
      }
    } catch (error) {
      if (!(error instanceof ObserverError)) throw error;
      if (isAnswering) {
        note(`The mesh is not responding. Retrying every second. Cause: ${error.message}`);
      }
      isAnswering = false;
    }
  }
}
