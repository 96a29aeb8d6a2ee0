/** Job stories with `discover`. Each instance runs schedulers.ts in addition to its service. */

import { drainOf } from './chaos.ts';
import { type DeployedRun, isReady, type Plot } from './deployed-run.ts';
import { reach, type Terms } from './job-terms.ts';
import { named, Schedulers, unnamed } from './schedulers.ts';

export const jobsInDeploys: Plot = {
  holdsNothing: true,
  severity: 'orderly',
  async play(run) {
    const { deployment, sim } = run;
    await run.warm(sim.random.pick([1, 2, 3, 4]));
    const jobs = schedulers(run, 'steady').add(named).add(unnamed).add(['text']).addWork();
    // Until it is listed, a new instance has no quorum.
    deployment.run((process) => process.peer.ready().then(() => jobs.serve(process)));
    await run.pass(15, 25);
    await deployment.roll(drainOf(run));
    for (const count of [sim.random.pick([3, 5]), sim.random.pick([1, 2])]) {
      await deployment.scale(count, drainOf(run));
      await run.until(() => deployment.instances.every(isReady), 60);
      await run.pass(0, 20);
    }
    await jobs.stop();
    const isKnown = await jobs.repeat(run.pick('voter'));
    reach(sim, 'a fire was known after all its callers had ended', isKnown);
    jobs.judge();
  },
};

/** The voter dies after a fire for which the other instance has not called yet. */
export const jobsWithoutVoter: Plot = refounding(async (run, jobs) => {
  const voter = run.pick('voter');
  await jobs.fire(voter, 1);
  await run.pass(0.5);
  run.crash(voter, run.ms(1, 10), run.sim.random.pick([undefined, 'silent']));
  await run.pass(15);
});

/** The pause is so long that the voter resigns (rule 13.9). Either instance may found the mesh. */
export const jobsAfterPause: Plot = refounding(async (run, jobs) => {
  const voter = run.pick('voter');
  await jobs.fire(voter, 1);
  if (run.sim.random.chance(0.5)) run.crash(run.pick('member'), run.ms(1, 50));
  voter.pause(run.ms(35, 45));
  await run.pass(46);
});

function schedulers(run: DeployedRun, faultLevel: Terms['faultLevel']): Schedulers {
  return new Schedulers({ sim: run.sim, periodMs: 10_000, faultLevel, check: run.check.bind(run) });
}

/** Two instances lose their mesh. One of them survives, so no fire may run twice. */
function refounding(action: (run: DeployedRun, jobs: Schedulers) => Promise<void>): Plot {
  const play = async (run: DeployedRun): Promise<void> => {
    const { deployment, sim } = run;
    const foundedAt = (): unknown => run.pick('voter').peer.status().discovery?.foundedAt;
    const jobs = schedulers(run, 'rough').add(named).addWork();
    deployment.run(jobs.serve);
    await run.pass(15, 25);
    await jobs.fire(run.pick('member'), 0);
    const before = foundedAt();
    await action(run, jobs);
    await run.until(() => deployment.instances.every(isReady), 90);
    const isKnown = await jobs.repeat(run.pick('voter'));
    reach(sim, 'a fire was known in another mesh', isKnown && foundedAt() !== before);
    await jobs.stop();
    jobs.judge();
  };
  return { holdsNothing: true, play, warm: 2 };
}
