/** What a real process does with its locks while it exits (rule 5.5). */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Machine } from '../../support/machine/machine.ts';
import { until } from '../../support/until.ts';

describe.runIf(process.platform === 'linux')('in single-host mode', () => {
  // An abort listener may have to stop a child process.
  test.each([
    ['a holder', 'hold', null],
    ['a leader', 'lead', null],
    ['a holder whose first listener exits', 'hold', 'exit'],
    ['a holder whose first listener kills its process', 'hold', 'kill'],
  ])('the exit of %s runs its abort listener', async (_, call, firstListener) => {
    await using machine = new Machine();
    const holder = await machine.start();
    await holder.ask(call, 'x');
    if (firstListener !== null) await holder.ask('onAbort', 'x', firstListener);
    await holder.ask('onAbort', 'x', 'mark');
    await holder.end('exit');
    expect(existsSync(join(machine.folder, 'aborted'))).toBe(true);
  });

  // No work runs under these locks.
  test.each([
    ['a cached lock', ['cache']],
    ['a waiting call', ['waitBehindOwnLock']],
    ['a lock that its caller has not received', ['cache', 'acquireAtExit']],
  ])('an uncaught exception withdraws %s', async (_, calls) => {
    await using machine = new Machine();
    const voter = await machine.start();
    // The delay prevents a takeover, which would also free the lock.
    const member = await machine.start({ discoveryDelay: 60_000 });
    for (const call of calls) await member.ask(call, 'x');
    await member.end('crash');
    await until('the link has closed', async () => (await voter.ask('state')).members === 0);
    expect(await voter.ask('isFree', 'x')).toBe(true);
  });
});
