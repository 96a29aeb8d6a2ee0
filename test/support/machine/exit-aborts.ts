/**
 * Cases in which an exiting process must run a lock's abort listener, because such a listener stops
 * a child process (rule 5.5). Each case name is also the check name of a mutant.
 */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Holder, Machine } from './machine.ts';

/** Each case makes a process hold the lock `x`. */
export const exitAborts: Readonly<Record<string, (holder: Holder) => Promise<unknown>>> = {
  'an exit of a holder': (holder) => holder.ask('hold', 'x'),
  'an exit of a leader': (holder) => holder.ask('lead', 'x'),
  'an exit with an abort listener that exits': async (holder) => {
    await holder.ask('hold', 'x');
    await holder.ask('onAbort', 'x', 'exit');
  },
  'an exit with an abort listener that kills its process': async (holder) => {
    await holder.ask('hold', 'x');
    await holder.ask('onAbort', 'x', 'kill');
  },
};

export async function runsListener(name: string, build?: string): Promise<boolean> {
  await using machine = new Machine(build);
  const holder = await machine.start();
  await (exitAborts[name] ?? assert.fail(`No case is named ${name}`))(holder);
  await holder.ask('onAbort', 'x', 'mark');
  await holder.end('exit');
  return existsSync(join(machine.folder, 'aborted'));
}
