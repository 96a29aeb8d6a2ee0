/**
 * What thousands of jobs that are due together cost each of three instances.
 */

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
