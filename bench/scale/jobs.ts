/**
 * What thousands of jobs that are due together cost each of three instances.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Running } from '../running.ts';
import { cpuMsOf } from './many.ts';
import { withMeshes } from './meshes.ts';
import type { Raw } from './raw.ts';

/** The first fire of new processes also pays for the compiler, so it has its own figure. */
export function measureJobs(rounds: number): Promise<readonly Raw[]> {
  return withMeshes([{ voters: 3 }], async ([mesh]) => {
    if (mesh === undefined) return [];
    let minute = 0;
    const next = (count: number): Promise<number> =>
      cpuMsOfFire(mesh, count, Date.UTC(2026, 0, 1, 0, minute++));
    const firstJobs2000CpuMs = await next(2_000);
    await next(5_000);
    const found: Raw[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      const [jobs2000CpuMs, jobs5000CpuMs] = [await next(2_000), await next(5_000)];
      found.push({ firstJobs2000CpuMs, jobs2000CpuMs, jobs5000CpuMs });
    }
    return found;
  });
}

async function cpuMsOfFire(mesh: Running, count: number, due: number): Promise<number> {
  const before = await cpuMsOf(mesh);
  const each = await Promise.all(mesh.clients.map((it) => it.call('fire', { count, due })));
  const runs = each.reduce((sum, ran) => sum + ran, 0);
  if (runs !== count) throw new Error(`${count} jobs have run ${runs} times`);
  return ((await cpuMsOf(mesh)) - before) / mesh.clients.length;
}

const periodMs = 20_000;
const scheduled = { count: 2_000, when: '*/20 * * * * *' };

/**
 * One mesh has schedules, and another has singletons, which fire half a period later. A round is
 * a whole period, so the sleep of a schedule counts too. The first two periods are the warm-up.
 */
export function measureSchedules(rounds: number): Promise<readonly Raw[]> {
  return withMeshes([{ voters: 3 }, { voters: 3 }], async ([schedules, singletons]) => {
    if (schedules === undefined || singletons === undefined) return [];
    const { count } = scheduled;
    const idleRssMb = (await meanOf(schedules, 'rss')) / 1e6;
    await untilPhase(periodMs - 3_000);
    await Promise.all(schedules.clients.map((it) => it.call('schedule', scheduled)));
    const found: Raw[] = [];
    for (let period = 1; period <= rounds + 2; period += 1) {
      const schedulesBefore = await meanOf(schedules, 'cpu');
      const singletonsBefore = await meanOf(singletons, 'cpu');
      await untilPhase(periodMs / 2);
      await cpuMsOfFire(singletons, count, Date.UTC(2026, 0, 1, 0, period));
      await untilPhase(periodMs - 1_000);
      const runs = Math.round(3 * (await meanOf(schedules, 'scheduledRuns')));
      if (runs !== period * count) throw new Error(`${period * count} runs were due, ${runs} ran`);
      found.push({
        schedulesCpuMs: 1_000 * ((await meanOf(schedules, 'cpu')) - schedulesBefore),
        singletonsCpuMs: 1_000 * ((await meanOf(singletons, 'cpu')) - singletonsBefore),
        schedulesRssMb: (await meanOf(schedules, 'rss')) / 1e6,
        singletonsRssMb: (await meanOf(singletons, 'rss')) / 1e6,
      });
    }
    const schedulesHeapMb = (await meanOf(schedules, 'heap')) / 1e6;
    return found.slice(2).map((round) => ({ ...round, idleRssMb, schedulesHeapMb }));
  });
}

function untilPhase(ms: number): Promise<void> {
  return sleep(periodMs - ((Date.now() - ms) % periodMs));
}

async function meanOf(
  mesh: Running,
  name: 'cpu' | 'heap' | 'rss' | 'scheduledRuns',
): Promise<number> {
  const each = await Promise.all(mesh.clients.map((it) => it.call(name, null)));
  return each.reduce((sum, one) => sum + one, 0) / each.length;
}
