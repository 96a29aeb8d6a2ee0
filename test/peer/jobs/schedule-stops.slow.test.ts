/** Stops a schedule after each possible number of steps, on the manual clock. */

import { expect, test } from 'vitest';
import { gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { meshOf, meshOfThree, onePeer } from '../../support/world.ts';
import { hour, scheduleOn, type Work } from './schedule-on.ts';

test.each(['stop', 'close', 'drain'])(
  '%s at any step of a schedule uses up no attempt',
  async (how) => {
    const runners = new Set<string>();
    for (let steps = 0, isMore = true; isMore; steps++) {
      const mesh = await meshOf(['a', 'b', 'c'], { lease: 600_000 }); // few heartbeats
      const work: Work = (_, peer) => runners.add(peer.closing.aborted ? 'closing' : peer.id);
      const { jobs, starts, warnings } = scheduleOn({ ...mesh, peers: [mesh.a, mesh.b] }, hour, {
        catchUp: hour,
        retries: 1,
        work,
      });
      for (let left = steps; left > 0; left--)
        isMore = (await mesh.world.step()) || starts.length === 0;
      const drain = how === 'drain' ? 500 : 0;
      await mesh.world.run(how === 'stop' ? jobs[0]?.stop() : mesh.a.close({ drain }), 2_000);
      const others = warnings().filter(({ message }) => !message.includes('has no history'));
      expect([starts, others], `${steps} steps`).toEqual([['0#1 at 1'], []]);
    }
    expect([...runners]).toEqual(['b', 'a']);
  },
);

test.each([
  ['returns', untilAborted, []],
  ['continues', () => new Promise(() => {}), ['ignored-signal']],
])(
  'if the voters cannot record a run whose work %s, close() blames only running work',
  async (_, wait, types) => {
    const { world, a } = await meshOfThree();
    const warnings = warningsOf(a);
    a.schedule('job', 60_000, ({ signal }) => wait(signal));
    await world.advance(61_000);
    world.network.silence('a', 'b', 'c');
    await world.run(a.close({ drain: 0 }), 3_000);
    expect(warnings.map(({ type }) => type).filter((type) => type !== 'job-failed')).toEqual(types);
  },
);

test.each([1, 3])(
  'a reload at any step around a due time starts the run once on %i',
  async (size) => {
    for (let steps = 0, hasStarted = false; !hasStarted; steps++) {
      const mesh = size === 1 ? await onePeer() : await meshOfThree();
      const { world } = mesh;
      const peer = mesh.peer ?? mesh.a;
      const starts = [];
      const schedule = () => peer.schedule('job', 10_000, ({ due }) => void starts.push(+due));
      let job = schedule();
      for (let period = 1; period <= 2; period++) {
        await world.advance(10_000 * period - world.now - 1);
        world.stall(2);
        for (const timer of [...world.timers].filter(({ at }) => at <= world.now)) {
          if (world.timers.delete(timer)) timer.callback();
        }
        for (let step = 0; step < steps; step++) await world.step();
        hasStarted = starts.length === period;
        await world.run(job.stop(), 100);
        job = schedule();
        await world.advance(1_000);
        expect(starts, `after ${steps} steps`).toHaveLength(period);
      }
    }
  },
);

test('a run that is due behind a long attempt starts after a reload', async () => {
  const mesh = await onePeer({ lease: 600_000 });
  const { open, opened } = gate();
  const old = scheduleOn(mesh, hour, { work: () => opened, catchUp: 0 });
  await mesh.world.advance(2 * hour + 60_000);
  const stopping = old.stop();
  await mesh.world.advance(hour / 2);
  open();
  await mesh.world.run(stopping);
  const next = scheduleOn(mesh, hour, { catchUp: 0 });
  await mesh.world.advance(1_000);
  expect(next.starts).toEqual([expect.stringContaining('7200#1 at')]);
});
