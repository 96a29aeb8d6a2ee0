/**
 * Scheduled jobs run through a rolling upgrade, and no occurrence runs twice or is missed. The
 * member is upgraded last, so an old member also runs alongside three new voters.
 */

import assert from 'node:assert/strict';
import { namedJobs, requireSingleFires } from '../processes/fires.ts';
import { Mesh } from '../processes/mesh.ts';

/** A restart takes a lease, and so outlasts the lock of a fire. */
const lease = 4_000;

/** The new a first calls after old winners. Then the new b wins before the old c and member. */
const clockOffsetsMs: Readonly<Record<string, number>> = { a: -800, b: 400, c: 0, member: -400 };

/** Both arguments are the URL of a module that exports `createPeer`. @returns a summary */
export async function requireJobs(release: string, today: string): Promise<string> {
  const start = (name: string) => ({ lockmesh: release, clockOffsetMs: clockOffsetsMs[name] ?? 0 });
  const plan = { members: ['member'], options: { lease }, isDirect: true, start };
  let summary = '';
  await Mesh.run(plan, async (mesh) => {
    await mesh.dispatchAll('cron');
    const first = await nextFire(mesh, ['timed']);
    for (const name of mesh.names) {
      await mesh.close(name, lease);
      await mesh.start(name, { lockmesh: today });
      await mesh.converge();
      await mesh.dispatch(name, 'cron');
      await nextFire(mesh, ['timed']);
    }
    const last = await nextFire(mesh, [...namedJobs, 'frequent']);
    // A quick upgrade may span only one of this job's runs, which are 6 s apart.
    await mesh.until('the rare job has run again', () => secondsOf(mesh, 'rare').length >= 2);
    await Promise.all(mesh.names.map((name) => mesh.close(name, lease)));
    requireSingleFires(mesh);
    const seconds = Array.from({ length: last - first + 1 }, (_, at) => first + at);
    for (const job of namedJobs) {
      const lost = seconds.filter((second) => !secondsOf(mesh, job).includes(second));
      assert.deepEqual(lost, [], `The job "${job}" missed scheduled runs`);
    }
    const runs = secondsOf(mesh, 'frequent').filter((second) => seconds.includes(second)).length;
    assert(runs <= seconds.length, `A job without a due time ran ${runs} times`);
    summary = `no duplicates in ${seconds.length} s. The job without a due time ran ${runs} times`;
  });
  return summary;
}

/** Waits until each job has run a new fire. @returns the second of the first one */
async function nextFire(mesh: Mesh, jobs: readonly string[]): Promise<number> {
  const second = Math.ceil((Date.now() + 500) / 1_000);
  const hasRun = (job: string): boolean => secondsOf(mesh, job).some((at) => at >= second);
  await mesh.until(`${jobs.join(', ')} have run`, () => jobs.every(hasRun));
  return second;
}

function secondsOf(mesh: Mesh, job: string): number[] {
  const fires = mesh.record.fires.map((key) => key.split(' '));
  return fires.flatMap(([name, second]) => (name === job ? Number(second) : []));
}
