/** `lockmesh run` finds the processes of a command in /proc, or with `ps`. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasEnded, killAll } from '../../../../src/tools/cli/run/processes.ts';
import { eventually } from '../../../support/eventually.ts';

test.each(['linux', 'darwin'] as const)(
  'as on %s, a child is found after its parent has exited',
  async (platform) => {
    const leader = spawn('sh', ['-c', 'sleep 60 &'], { detached: true, stdio: 'ignore' });
    await once(leader, 'exit');
    const session = leader.pid ?? Number.NaN;
    vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
    onTestFinished(() => void vi.restoreAllMocks());
    expect(hasEnded(session)).toBe(false);
    expect(killAll([session])).toBe(true);
    await eventually(() => expect(hasEnded(session)).toBe(true));
    expect(killAll([session])).toBe(false);
  },
);
