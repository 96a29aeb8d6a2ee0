/**
 * Schedules that are far from their due time, and so rely on the shared timer (rule 15.18). The
 * cases do not use Vitest, so that the mutation runner can run them too.
 */

import { deepStrictEqual, ok } from 'node:assert';
import { failureIn } from '../../search/mutation/search.ts';
import { onePeer } from '../../support/world.ts';
import { hour, scheduleOn } from './schedule-on.ts';

export const sleepingCases: Readonly<Record<string, () => Promise<void>>> = {
  async 'sleeping schedules share one timer, which ends with the last of them'() {
    const { world, peer } = await onePeer();
    await world.advance(60_000);
    const before = world.timers.size;
    const jobs = Array.from({ length: 100 }, (_, at) => peer.schedule(`job:${at}`, hour, () => {}));
    await world.advance(120_000);
    deepStrictEqual(world.timers.size, before + 1);
    await Promise.all(jobs.map((job) => job.stop()));
    deepStrictEqual(world.timers.size, before);
  },

  async 'a schedule is on time, although the shared timer is out of step with it'() {
    const mesh = await onePeer();
    mesh.peer.schedule('other', hour, () => {});
    await mesh.world.advance(3_333);
    const { starts } = scheduleOn(mesh, 47_000);
    await mesh.world.advance(120_000);
    const dueTimes = starts.map((start) => start.split('#')[0]);
    ok(dueTimes.length > 1);
    const onTime = dueTimes.map((due) => `${due}#1 at ${due}`);
    deepStrictEqual(starts, onTime);
  },

  async 'a run that is due during a suspension starts within 10 s of its end'() {
    const mesh = await onePeer();
    const { starts } = scheduleOn(mesh, hour);
    await mesh.world.advance(60_000);
    mesh.world.wallAtZero += hour;
    await mesh.world.advance(10_100);
    deepStrictEqual(starts.length, 1);
  },

  async 'a sleeping schedule follows a clock that is set back'() {
    const mesh = await onePeer();
    mesh.world.wallAtZero += 24 * hour;
    const { starts } = scheduleOn(mesh, 300_000);
    await mesh.world.advance(60_000);
    mesh.world.wallAtZero -= 24 * hour;
    await mesh.world.advance(300_000);
    deepStrictEqual(starts.length, 1);
  },
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(sleepingCases);
