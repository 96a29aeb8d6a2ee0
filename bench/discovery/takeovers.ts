/**
 * The time from the SIGKILL of a holder until a waiter on the same machine has the lock.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Children } from '../children.ts';
import { leaseMs } from '../clients/lock-client.ts';
import { clockMs } from '../clock.ts';
import { startClients } from '../systems.ts';
import type { WorkerProcess } from '../worker-process.ts';
import { formMesh, startInstances } from './instances.ts';

interface Takeover {
  readonly takeoverMs: number;
}

interface Contender {
  /** Resolves to the time of the grant. */
  take(): Promise<number>;
  kill(): unknown;
}

export async function killInMesh(
  children: Children,
  role: 'voter' | 'member',
  count: number,
): Promise<Takeover> {
  const all = await startInstances(children, { count, source: 'folder', leaseMs });
  const { voters, members } = await formMesh(all);
  const order = role === 'voter' ? [...voters, ...members] : [...members, ...voters];
  return timeTakeover(order.map(contenderOf));
}

export async function killLockfile(children: Children): Promise<Takeover> {
  const setup = { type: 'lockfile', folder: children.folder } as const;
  return timeTakeover((await startClients(children, setup, [])).clients.map(contenderOf));
}

/** Once it has the lock, `flock` becomes `cat`, which returns the line that waits in its input. */
export function killFlock(children: Children): Promise<Takeover> {
  const contender = (): Contender => {
    let kill = (): boolean => false;
    const take = async (): Promise<number> => {
      const child = spawn('flock', ['--no-fork', join(children.folder, 'lock'), 'cat']);
      children.add(child);
      kill = () => child.kill('SIGKILL');
      child.stdin.write('\n');
      await once(child.stdout, 'data', { signal: AbortSignal.timeout(leaseMs) });
      return clockMs();
    };
    return { take, kill: () => kill() };
  };
  return timeTakeover([contender(), contender()]);
}

function contenderOf(worker: WorkerProcess): Contender {
  return { take: () => worker.call('take', { key: 'lock' }), kill: () => worker.kill() };
}

/** The hold has a random length, so that polling has a random phase. */
async function timeTakeover([holder, waiter]: readonly Contender[]): Promise<Takeover> {
  if (holder === undefined || waiter === undefined) throw new Error('Too few clients');
  await holder.take();
  const kill = async (): Promise<number> => {
    await sleep(500 + 1_000 * Math.random());
    const killedMs = clockMs();
    await holder.kill();
    return killedMs;
  };
  const [takenMs, killedMs] = await Promise.all([waiter.take(), kill()]);
  if (takenMs < killedMs) throw new Error('The lock was granted before its holder was killed');
  return { takeoverMs: takenMs - killedMs };
}
