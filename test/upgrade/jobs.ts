/**
 * Scheduled jobs run through a rolling upgrade, and no fire runs twice (rule 15.8). The member is
 * upgraded last, so an old member also runs beside three new voters.
 */

import assert from 'node:assert/strict';
import { Mesh } from '../faults/mesh.ts';
import { cronJobs, requireSingleFires } from '../faults/scenarios.ts';

/** The releases remember a fire for one lease, so it exceeds the difference of the clocks. */
const lease = 3_000;

/** The new a first calls after old winners. Then the new b wins before the old c and member. */
const clockOffsetsMs: Readonly<Record<string, number>> = { a: -800, b: 400, c: 0, member: -400 };

/** Both arguments are the URL of a module that exports `createPeer`. @returns a summary */
export async function requireJobs(release: string, today: string): Promise<string> {
  const start = (name: string) => ({ lockmesh: release, clockOffsetMs: clockOffsetsMs[name] ?? 0 });
  const plan = { members: ['member'], options: { lease }, isDirect: true, start };
  let summary = '';
  await Mesh.run(plan, async (mesh) => {
    await mesh.tellAll('cron');
    const first = await nextFire(mesh, ['timed']);
    for (const name of mesh.names) {
      await mesh.close(name, lease);
      await mesh.start(name, { lockmesh: today });
      await mesh.converge();
      await mesh.tell(name, 'cron');
      await nextFire(mesh, ['timed']);
    }
    // One lease after the last old peer, the records alone decide.
    const last = await nextFire(mesh, cronJobs, lease);
    await Promise.all(mesh.names.map((name) => mesh.close(name, lease)));
    const { fires } = mesh.record;
    requireSingleFires(mesh);
    const seconds = Array.from({ length: last - first + 1 }, (_, at) => first + at);
    const lostOf = (job: string) => seconds.filter((at) => !fires.includes(`${job} ${at}`));
    // An old peer that has closed blocks all fires without a time for a lease.
    for (const job of ['coordinated', 'timed', 'text']) {
      assert.deepEqual(lostOf(job), [], `The job "${job}" has lost fires`);
    }
    summary =
      `no fire of ${cronJobs.length} jobs ran twice in ${seconds.length} s of an upgrade, and ` +
      `the job without a time lost ${lostOf('untimed').length}`;
  });
  return summary;
}

/** Waits until each job has run a fire after `afterMs`. @returns the second of the first one */
async function nextFire(mesh: Mesh, jobs: readonly string[], afterMs = 0): Promise<number> {
  const second = Math.ceil((Date.now() + afterMs + 500) / 1_000);
  const hasRun = (job: string): boolean => {
    const fires = mesh.record.fires.map((key) => key.split(' '));
    return fires.some(([name, at]) => name === job && Number(at) >= second);
  };
  await mesh.until(`${jobs.join(', ')} have run`, () => jobs.every(hasRun));
  return second;
}
