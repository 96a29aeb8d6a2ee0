/** Shell jobs under `lockmesh run`, and their processes. Needs Linux. */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, onTestFinished } from 'vitest';
import { type Running, start, type Variables } from '../../../support/command.ts';
import { eventually } from '../../../support/eventually.ts';

/** A job whose three processes ignore SIGTERM. `timeout` creates its own process group. */
export const stubborn = `trap 'echo term' TERM
  timeout 60 sh -c 'trap "" TERM; echo "pids $0 $PPID $$."; exec sleep 60' $$ &
  while :; do wait; done`;

export function startJob(line: string, env: Variables, flags: readonly string[] = []): Running {
  const job = start(['run', 'job', ...flags, '--', 'sh', '-c', line], env);
  onTestFinished(() => void job.child.kill('SIGKILL'));
  return job;
}

/** Waits until the job has printed `pids 1 2 3.` */
export async function pidsOf(job: Running): Promise<readonly number[]> {
  await job.until(/pids [\d ]+\./);
  return (/pids ([\d ]+)\./.exec(job.stdout)?.[1] ?? '').split(' ').map(Number);
}

/** The only child of `lockmesh run`. */
export function guardOf({ child }: Running): number {
  const isChild = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/status`, 'utf8').includes(`\nPPid:\t${child.pid}\n`);
    } catch {
      return false;
    }
  };
  return Number(readdirSync('/proc').find(isChild));
}

/** A process with a pending SIGKILL counts as stopped, because it runs no more code. */
export function isRunning(pid: number): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    const pending = BigInt(`0x${/^ShdPnd:\s+(\w+)/m.exec(status)?.[1]}`);
    return !/^State:\s+[ZX]/m.test(status) && (pending & 0x100n) === 0n;
  } catch {
    return false;
  }
}

export function untilEnded(pids: readonly number[]): Promise<void> {
  return eventually(() => expect(pids.filter(isRunning)).toEqual([]));
}
