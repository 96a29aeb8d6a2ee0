/**
 * Stories of a few hundred runs that are due together, while writes are slow and an instance may
 * crash. start-window-check.ts checks the bound throughout. At the end, no run may have started
 * twice, and a crash may have cost at most one window of runs.
 */

import type { Schedule } from '../../../src/peer/api/schedule.ts';
import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { type DeployedRun, type DeployedStory, isReady } from './deployed-run.ts';
import { dailySoon, isAlive } from './job-terms.ts';
import { unstartedMax } from './start-window-check.ts';

/** Each name stands for one run. */
interface Batch {
  readonly names: readonly string[];
  onStart(name: string): void;
  /** Injects the faults. Call it when the runs are due. */
  disturb(): Promise<void>;
}

const dayMs = 86_400_000;

export const storiesOfStartWindows: Readonly<Record<string, DeployedStory>> = {
  'schedule-batch-under-faults': story(async (run, { disturb, names, onStart }) => {
    const { deployment, sim } = run;
    const { due, when } = dailySoon(sim);
    const schedules = new Map<Schedule, SimProcess>();
    const serve = (process: SimProcess): void => {
      for (const name of names) {
        const work = (): void => onStart(name);
        schedules.set(process.peer.schedule(name, when, work), process);
      }
    };
    for (const node of callersOf(run)) void node.run(serve);
    await sim.sleep(due - sim.node(0).clock.wall);
    await disturb();
    await run.until(() => deployment.instances.every(isReady), 120);
    await run.pass(30);
    const running = [...schedules].filter(([, process]) => isAlive(sim, process));
    await Promise.all(running.map(([job, { sleep }]) => sleep(0).then(job.stop)));
  }),
  'jobs-batch-under-faults': story(async (run, { disturb, names, onStart }) => {
    const callAll = async ({ peer }: SimProcess): Promise<void> => {
      const call = (name: string): Promise<unknown> => {
        return peer.singleton('mail', () => onStart(name), { per: 'id', remember: dayMs })(name);
      };
      await Promise.allSettled(names.map(call));
    };
    for (const node of callersOf(run)) void node.run(callAll);
    await disturb();
    await run.until(() => run.deployment.instances.every(isReady), 120);
    await run.pass(15);
    // As a message queue would, deliver each ID again.
    await run.pick('voter').run(callAll);
  }),
};

function story(play: (run: DeployedRun, batch: Batch) => Promise<void>): DeployedStory {
  return {
    goals: [
      ['a start window was full', 'voter crashes'],
      ['a start window was full', 'slow voter writes a record'],
      ['a start window was full', 'voter resumes'],
    ],
    holdsNothing: true,
    isBrief: true,
    network: 'region',
    warm: 3,
    async play(run) {
      const { deployment, sim } = run;
      await run.until(() => deployment.voters.length === 3, 60);
      // A crash must not find the new voters still copying their records.
      await run.pass(5);
      const names = Array.from({ length: sim.random.between(200, 400) }, (_, at) => `run-${at}`);
      const started = new Set<string>();
      let hasCrashed = false;
      const onStart = (name: string): void => {
        run.check('jobs', !started.has(name), `${name} starts twice`);
        started.add(name);
      };
      const hasStarted = (share: number): Promise<void> => {
        const count = sim.random.between(1, Math.floor(share * names.length));
        return run.at(() => started.size >= count, 60);
      };
      const disturb = async (): Promise<void> => {
        await hasStarted(0.3);
        sim.random.pick([slowLinks, pauseVoters])(run);
        await hasStarted(0.9);
        hasCrashed = sim.random.chance(0.6);
        if (hasCrashed) run.crash(run.pick('voter'));
        await run.pass(3);
        sim.heal();
      };
      await play(run, { disturb, names, onStart });
      const lost = names.length - started.size;
      const what = `${lost} of ${names.length} runs have not started`;
      run.check('start-window', lost <= (hasCrashed ? unstartedMax : 0), what);
    },
  };
}

/** All instances, or only one, which then has the whole batch in its window. */
function callersOf({
  deployment: { instances },
  sim: { random },
}: DeployedRun): readonly SimNode[] {
  return random.chance(0.3) ? instances : [random.pick(instances)];
}

function slowLinks({ deployment: { instances }, sim }: DeployedRun): void {
  const factor = sim.random.pick([10, 25, 50]);
  for (const from of instances) {
    for (const to of instances) if (to !== from) sim.link(from.id, to.id).slow(factor);
  }
}

/** Two paused voters stop all writes. The pause is too short to cost a lock. */
function pauseVoters(run: DeployedRun): void {
  const { deployment, sim } = run;
  const paused = sim.random.shuffled(deployment.voters).slice(0, sim.random.pick([1, 2, 2]));
  for (const node of paused) node.pause(run.ms(0.2, 2));
}
