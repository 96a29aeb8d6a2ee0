/**
 * Cases in which no work runs under a lock, so an uncaught exception must free it. Each case name
 * is also the check name of a mutant.
 */

import assert from 'node:assert/strict';
import { until } from '../until.ts';
import { type Holder, Machine } from './machine.ts';

/** Each case makes a member block the lock `x` without using it. */
export const crashWithdrawals: Readonly<Record<string, (member: Holder) => Promise<void>>> = {
  'an exception with a cached lock': (member) => member.ask('cache', 'x'),
  'an exception with a waiting call': (member) => member.ask('waitBehindOwnLock', 'x'),
  'an exception with a lock that its caller has not received': async (member) => {
    await member.ask('cache', 'x');
    await member.ask('acquireAtExit', 'x');
  },
};

export async function freesLock(name: string, build?: string): Promise<boolean> {
  await using machine = new Machine(build);
  const voter = await machine.start();
  // The delay prevents a takeover, which would also free the lock.
  const member = await machine.start({ discoveryDelay: 60_000 });
  await (crashWithdrawals[name] ?? assert.fail(`No case is named ${name}`))(member);
  await member.end('crash');
  await until('the link has closed', async () => (await voter.ask('state')).members === 0);
  return await voter.ask('isFree', 'x');
}
