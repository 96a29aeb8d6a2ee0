/** What becomes of a run that is due around a restart (rules 15.29 to 15.32). */

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { RecordAccess } from '../../../src/peer/jobs/records/record-access.ts';
import { withChecksum } from '../../../src/peer/jobs/schedules/shutdown-note-format.ts';
import { type DailyService, due, type Setting, withService } from './daily-service.ts';

type Story = (service: DailyService) => Promise<void>;

const three: Setting = { nodes: 3 };
const pods: Setting = { nodes: 3, source: 'kubernetes' };
const newPods: Setting = { ...pods, losesFiles: true };
const fixed: Setting = { nodes: 3, source: 'fixed voters' };
const first: Setting = { isNew: true };
const retrying: Setting = { options: { retries: 2 } };

const saves = /append (?!notes)/;
const allWrites = /./;

/** Returns a function that plays a story, and checks the outcome 40 s later. */
function expecting(...outcome: string[]): (story: Story, setting?: Setting) => Promise<void> {
  return (story, setting = {}) =>
    withService(setting, async (service) => {
      await story(service);
      await service.until(service.now + 40);
      expect(service.outcome).toEqual(outcome);
    });
}

const starts = expecting('started');
const isReported = expecting('reported');
const mayBeMissed = expecting('may be missed');
const isQuiet = expecting();
/** The run has started, but the next mesh cannot tell. */
const isNotRepeated = expecting('started', 'reported');

function downtime(how: 'crash' | 'stop', from = -5, to = 5): Story {
  return (service) => service[how](from).then(() => service.start(to));
}

const restart = downtime('stop');
const crash = downtime('crash');

function inOrder(...stories: Story[]): Story {
  return async (service) => {
    for (const story of stories) await story(service);
  };
}

/** Keeps the run waiting for its lock until the last old instance has stopped. */
async function rollingUpdate(service: DailyService): Promise<void> {
  await service.until(-5);
  await service.sim.node('c').peer.acquire('invoices');
  await service.start(5, 'a');
  await service.start(25, 'b');
  await service.start(45, 'c');
}

/**
 * Only `a` has the job, and has reloaded it before. The run waits for its lock until the job has
 * been stopped after 1 s, and scheduled again at each of `times`.
 */
function reloadWhileWaiting(...times: number[]): Story {
  return async (service) => {
    await service.reload(-30, -25);
    const lock = await service.sim.node('a').peer.acquire('invoices');
    for (const time of times) await service.reload(1, time);
    await lock.release();
  };
}

/** Lets the run start while disk calls fail, and restarts with a working disk. */
function unsavedRun(how: 'crash' | 'stop', failing: RegExp): Story {
  return async (service) => {
    await downtime('stop', -30, -25)(service);
    await service.until(-5);
    service.failing = failing;
    await service[how](10);
    service.failing = null;
    await service.start(20);
  };
}

function editedNote(edit: (text: string) => string): Story {
  return async (service) => {
    await service.stop(-5);
    expect(service.notes.size).toBe(1);
    for (const [name, text] of service.notes) service.notes.set(name, edit(text));
    await service.start(5);
  };
}

/** Replaces the note's line with one undamaged line for each set of changed fields. */
function rewrittenNote(...changes: object[]): Story {
  return editedNote((text) => {
    const line = JSON.parse(text.slice(0, text.indexOf('\t')));
    return changes.map((it) => `${withChecksum(JSON.stringify({ ...line, ...it }))}\n`).join('');
  });
}

/** Starts and stops a mesh that schedules nothing, as a migration script does. */
function meshInBetween(how: 'crash' | 'stop'): Story {
  return async (service) => {
    await service.stop(-5);
    service.withoutJobs = service.nodes();
    await service.start(5);
    await service[how](20);
    service.withoutJobs = [];
    await service.start(25);
  };
}

/** The mesh forms before the due time, and the application schedules its job after it. */
async function slowStartup(service: DailyService): Promise<void> {
  service.withoutJobs = service.nodes();
  await downtime('crash', -35, -34)(service);
  await service.until(0);
  expect(service.sim.node('a').peer.health().ready, 'The mesh has not formed').toBe(true);
  service.withoutJobs = [];
  await service.scheduleAt(30);
}

/** `a` stops its waiting job before or after it loses its quorum, and the other voters restart. */
function reloadAfterForgetting(stop: 'before' | 'after') {
  return withService({ ...fixed, takes: { invoices: 5 } }, async (service) => {
    const { sim } = service;
    service.withoutJobs = service.nodes('bc');
    await service.reload(-30, -25);
    const lock = await sim.node('a').peer.acquire('invoices');
    await service.until(-10);
    service.withoutJobs = service.nodes('c');
    await sim.node('b').run((process) => service.schedule(process));
    await service.until(1);
    if (stop === 'before') await service.stopJobs('a');
    // Only b and c store the run.
    const partition = sim.partition([['a']]);
    await service.until(30);
    await service.stopJobs('a');
    await lock.release();
    service.withoutJobs = service.nodes('bc');
    await service.stop(31, 'bc');
    await service.start(32, 'bc');
    partition.heal();
    await service.scheduleAt(60);
    await service.until(100);
    expect(service.attempts.length).toBe(1);
  });
}

describe('late runs', () => {
  test('a run starts after a graceful restart', () => starts(restart));

  test('a first run starts after a graceful restart', () => starts(restart, first));

  test('a run starts after a rolling update', () => starts(rollingUpdate, pods));

  test('a first run starts after a rolling update', () =>
    starts(rollingUpdate, { ...pods, ...first }));

  test("a first run is expected even if only the job's lock can write its record", async () => {
    const write = vi.spyOn(RecordAccess.prototype, 'writeAdvisory');
    onTestFinished(() => write.mockRestore());
    write.mockResolvedValue({ outcome: 'stale' });
    await starts(rollingUpdate, { ...pods, ...first });
    expect(write).toHaveBeenCalled();
  });

  test('a run with retries starts after fixed voters restart in turn', () =>
    starts(rollingUpdate, {
      ...fixed,
      ...retrying,
    }));

  test('a run starts almost ten minutes late', () => starts(downtime('stop', -5, 595)));

  test('a run starts after a long run has overlapped earlier ones', () =>
    expecting('job-skipped')(async (service) => {
      await service.stop(-39);
      service.withoutJobs = service.nodes();
      await service.start(-38);
      const dues: number[] = [];
      service.sim.deployment.run(({ peer, sleep }) => {
        peer.schedule('long', '1,2,14 3 * * *', (run) =>
          sleep(dues.push(+run.due) > 1 ? 0 : 750_000),
        );
      });
      await service.until(800);
      await service.sim.node('a').stop({ drain: 20_000 });
      await service.start(845);
      await service.until(850);
      expect(dues).toEqual([due + 60_000, due + 840_000]);
    }));

  test('a run starts after a short-lived instance has changed its cron expression', () =>
    starts(
      async (service) => {
        service.when = '0 3 * * *';
        await downtime('stop', -30, -25)(service);
        await downtime('stop', -20, 5)(service);
      },
      { when: '0 4 * * *' },
    ));

  test('a late run starts only once', () => starts(inOrder(restart, downtime('stop', 30, 35))));

  test('a run with retries starts after a crash', () => starts(crash, retrying));

  test('a run with retries starts after job.stop()', () =>
    starts((it) => it.reload(-5, 5), retrying));

  test('a waiting run starts after a reload with fixed voters', () =>
    starts(reloadWhileWaiting(2), fixed));

  test('a waiting run starts after a reload despite catchUp: 0', () =>
    starts(reloadWhileWaiting(2), {
      options: { catchUp: 0 },
    }));

  test('a reload does not repeat a run that the voters forgot', () =>
    reloadAfterForgetting('before'));

  test('a reload does not repeat it after a stop without a quorum', () =>
    reloadAfterForgetting('after'));

  test('a waiting run starts after several reloads', () => starts(reloadWhileWaiting(2, 3, 4)));

  test('a run that was missed in a restart starts after a reload', () =>
    starts(async (service) => {
      await restart(service);
      await service.reload(0, 0);
    }));

  test('catchUp starts a first run after a crash', () =>
    starts(downtime('crash', -5, 900), {
      ...first,
      options: { catchUp: 3_600_000 },
    }));

  test('a new job does not start for an earlier due time', () =>
    isQuiet(
      async (service) => {
        await service.until(605);
        const { peer } = service.sim.node('a');
        peer.schedule('new', '10 3 * * *', () => Promise.reject(new Error('The job has started')));
      },
      { jobs: [] },
    ));
});

describe('reports of missed runs', () => {
  test('a run is reported after fixed voters restart in turn', () =>
    isReported(rollingUpdate, fixed));

  test('a run is reported after a crash', () => isReported(crash));

  test('a run is reported after more than ten minutes', () =>
    isReported(downtime('stop', -5, 605)));

  test('a first run is reported after more than ten minutes', () =>
    isReported(downtime('stop', -5, 605), first));

  test('a run is reported if an earlier one has been missed for ten minutes', () =>
    isReported(downtime('stop', -25, 586), { when: '0,45 0,59 2,3 * * *' }));

  test('a run is reported with catchUp: 0', () => isReported(restart, { options: { catchUp: 0 } }));

  test('a run is reported after job.stop()', () => isReported((it) => it.reload(-5, 5)));

  test('a waiting run is reported if its job stays stopped for ten minutes', () =>
    isReported(reloadWhileWaiting(610)));

  test('a second reload does not start a skipped run', () =>
    isReported(
      inOrder(
        (it) => it.reload(-5, 5),
        (it) => it.reload(6, 7),
      ),
    ));

  test('a report waits ten seconds for an older instance', () =>
    isReported(async (service) => {
      await service.reload(-5, 5);
      await service.until(14);
      expect(service.outcome).toEqual([]);
      await service.until(16);
      expect(service.outcome).toEqual(['reported']);
    }));

  test('three instances report a run once across restarts', () =>
    isReported(inOrder(crash, downtime('crash', 45, 50), downtime('stop', 90, 95)), three));

  test('three instances report a first run once across restarts', () =>
    isReported(inOrder(restart, downtime('stop', 45, 50)), {
      ...three,
      ...first,
      options: { catchUp: 0 },
    }));

  test('only the latest overdue run starts', () =>
    expecting('started', 'job-skipped')(downtime('stop', -25, 5), { when: '0,45 0,59 2,3 * * *' }));

  test('a skipped run is reported even if the next attempt crashes', () =>
    expecting('job-skipped')(
      async (service) => {
        await service.until(-20);
        await service.stopJobs('bc');
        const pause = await service.sim.node('b').peer.acquire('invoices');
        await service.until(5);
        // The voters get the attempt's record, and its work waits for the disk.
        service.stalling = saves;
        await pause.release();
        await service.crash(5.5, 'a');
      },
      { ...three, when: '0,45 0,59 2,3 * * *' },
    ));

  test('a crashed run is logged once after the restart', () =>
    expecting('started', 'job-failed')(
      inOrder(downtime('crash', 1, 5), downtime('crash', 45, 50)),
      three,
    ));

  test('a first run may be missed after a crash', () =>
    mayBeMissed(crash, { ...first, ...retrying }));

  test('a run is reported after all pods restart', () => isReported(restart, pods));

  test('a run may be missed after all pods are replaced', () => mayBeMissed(restart, newPods));

  test('a run may be missed after all fixed voters restart', () => mayBeMissed(restart, fixed));

  test('a run may be missed during the startup of all pods', () =>
    mayBeMissed(slowStartup, newPods));

  test('a run may be missed during the startup of all fixed voters', () =>
    mayBeMissed(slowStartup, fixed));

  test('a first run may be missed during the startup after a crash', () =>
    mayBeMissed(slowStartup, first));

  test('three pods list twelve jobs in one warning', () =>
    mayBeMissed(restart, {
      ...newPods,
      jobs: [...'abcdefghijkl'],
    }));

  test('a cold start does not list a frequent job', () =>
    isQuiet(restart, {
      ...newPods,
      when: '*/10 * * * *',
    }));

  test('a cold start does not list an old run', () => isQuiet(downtime('stop', -5, 605), newPods));
});

/** Only `a` and `b` record the run. `c` has no jobs, and keeps the record of the previous run. */
async function outdatedVoter(service: DailyService): Promise<void> {
  service.withoutJobs = service.nodes('c');
  await service.start(-35, 'c');
  await service.until(-15);
  service.sim.partition([['a', 'b'], ['c']], { for: 22_000 });
  await service.crash(5, 'ab');
}

describe('lost records', () => {
  test('a run is not repeated if all voters crash after a rolling update', () =>
    starts(
      async (service) => {
        await service.until(20);
        await service.sim.deployment.roll({ drain: 5_000 });
        await service.until(service.now + 30);
        const { voters } = service.sim.deployment;
        for (const voter of voters) voter.crash();
        await service.until(service.now + 5);
        for (const voter of voters) await voter.restart();
      },
      { ...pods, nodes: 5, options: { catchUp: 3_600_000 } },
    ));

  test('a run is not repeated if one of its two fixed voters returns', () =>
    isNotRepeated(
      inOrder(outdatedVoter, (it) => it.start(10, 'a')),
      fixed,
    ));

  test('a run is not repeated if both of its fixed voters return', () =>
    isNotRepeated(
      inOrder(outdatedVoter, (it) => it.start(10, 'ab')),
      fixed,
    ));

  test('a run is not repeated by a peer that starts after records were lost', () =>
    isNotRepeated(async (service) => {
      await outdatedVoter(service);
      service.withoutJobs = service.nodes('a');
      await service.start(10, 'a');
      await service.start(40, 'b');
    }, fixed));
});

const pod: Setting = { ...first, source: 'kubernetes' };
const interrupted = downtime('crash', 1, 5);

describe('local files (rule 15.40)', () => {
  test('the only pod retries a run after a crash', () =>
    expecting('started', 'started', 'job-failed')(interrupted, { ...pod, ...retrying }));

  test('the only pod reports a default run after a crash', () =>
    expecting('started', 'job-failed')(downtime('crash', 1, 900), pod));

  test('a job that always crashes the only pod stops at its limit', () => othersFinish(3, 2, pod));

  test('a closing pod promises no retry', () =>
    withService({ ...pod, ...retrying }, async (service) => {
      await service.stop(1);
      expect(service.warnings[0]?.message ?? '').toMatch(/its retries may be lost/);
    }));
});

describe('shutdown notes', () => {
  test('three voters that stop together leave a note', () => starts(restart, three));

  test('the last and the first peer need no jobs', () =>
    starts(async (service) => {
      service.withoutJobs = service.nodes('c');
      await service.start(-35, 'c');
      await service.stop(-15, 'a');
      await service.stop(-10, 'b');
      await service.stop(-5, 'c');
      await service.start(5, 'c');
      await service.start(20, 'ab');
    }, three));

  test('a mesh in between passes the note on', () => starts(meshInBetween('stop'), first));

  test('a mesh in between that crashes leaves no note', () => isReported(meshInBetween('crash')));

  test('a note lists an unsaved run', () => isNotRepeated(unsavedRun('stop', saves), three));

  test('a note lists an unsaved run of an earlier mesh', () =>
    isNotRepeated(async (service) => {
      service.failing = saves;
      await service.stop(5);
      service.failing = null;
      await meshInBetween('stop')(service);
    }));

  test('an unsaved run is not repeated after a crash', () =>
    isNotRepeated(unsavedRun('crash', saves)));

  test('an unsaved run is not repeated without a note', () =>
    isNotRepeated(unsavedRun('stop', /append/)));

  test('a note does not cover the time before a crash', () =>
    isNotRepeated(inOrder(unsavedRun('crash', saves), downtime('stop', 28, 30))));

  test('a mesh that cannot claim the note invalidates it', () =>
    isNotRepeated(async (service) => {
      await service.stop(-30);
      service.failing = allWrites;
      await service.start(-25);
      await service.stop(10);
      service.failing = null;
      await service.start(20);
    }));

  test('a note is not used before its claim is flushed', () =>
    isReported(async (service) => {
      service.stalling = /flush notes/;
      await restart(service);
    }));

  test('a note from less than a quorum is ignored', () => isReported(rewrittenNote({ quorum: 2 })));

  test('a voter counts once toward the quorum', () =>
    isReported(rewrittenNote({ quorum: 2 }, { quorum: 2 })));

  test('voters from different epochs are no quorum', () =>
    isReported(
      rewrittenNote({ voter: 'x', epoch: 1, quorum: 2 }, { voter: 'y', epoch: 2, quorum: 2 }),
    ));

  test('a member does not write a note', () =>
    isReported(
      async (service) => {
        const [voter] = service.sim.deployment.voters;
        const member = service.nodes().find((node) => node !== voter);
        await service.stop(-10, member?.id);
        service.failing = /append notes.*closed/;
        await restart(service);
      },
      { nodes: 2 },
    ));

  test('a note with an unknown field is used', () => starts(rewrittenNote({ unknown: true })));

  test('a note with a changed digit is ignored', () =>
    isReported(editedNote((text) => text.replace('"since":17', '"since":16'))));

  test('an empty note is ignored', () => isReported(editedNote(() => '')));

  test('a note with a truncated line is ignored', () =>
    isReported(editedNote((text) => `${text}{"ver`)));

  test('a note with a damaged line is ignored', () =>
    isReported(editedNote((text) => `\0\n${text}`)));

  test('a note from a later version is ignored', () => isReported(rewrittenNote({ version: 2 })));

  test('a note with a different mesh name is ignored', () =>
    isReported(rewrittenNote({ mesh: 'other' })));

  // A power failure has undone the renames of the first claim, but not its flushed mark.
  test('a note that is claimed twice is ignored', () =>
    isReported(editedNote((text) => `${text}1-1`)));

  test('close() waits a second to write the note', () => isReported(stalledClose(/notes/)));

  test('close() waits a second to seal the note', () => isReported(stalledClose(/rename notes/)));
});

function stalledClose(stalling: RegExp): Story {
  return async (service) => {
    service.stalling = stalling;
    await service.stop(-5);
    expect(Math.round(service.now)).toBe(-4);
    service.stalling = null;
    await service.start(5);
  };
}

/** Checks that the job `bad` gets all its attempts, and that the other jobs finish. */
function othersFinish(retries: number, seconds: number, where = first): Promise<void> {
  const takes = { x: seconds, bad: 1, y: seconds, z: seconds };
  const setting = { ...where, jobs: Object.keys(takes), takes, crashing: 'bad' };
  return withService({ ...setting, options: { retries } }, async (service) => {
    while (service.now < 100 + 4 * seconds) {
      await service.until(service.now + 5);
      if (!service.sim.node('a').isUp) await service.start(service.now);
    }
    const finished = service.attempts.filter(({ hasFinished }) => hasFinished);
    expect(finished.map(({ job }) => job).sort()).toEqual(['x', 'y', 'z']);
    expect(service.attempts.filter(({ job }) => job === 'bad').length).toBe(retries + 1);
  });
}

/** Checks the time between the retries of two jobs after one crash, to within 10 s. */
function retriesApart(seconds: number, setting: Setting): Promise<void> {
  return withService({ ...first, jobs: ['x', 'y'], ...setting }, async (service) => {
    await downtime('crash', 1, 5)(service);
    await service.until(seconds + 40);
    const [one, other] = service.attempts.filter(({ attempt }) => attempt === 2);
    expect(other, 'A job was not retried').toBeDefined();
    expect(Math.abs(other.at - one.at - seconds)).toBeLessThan(10);
  });
}

const slow: Setting = { takes: { x: 60, y: 60 }, options: { retries: 1 } };
const hung: Setting = { ...slow, takes: { x: 3_000, y: 3_000 } };

describe('retries after a crash', () => {
  test('a crashing job does not use up the retries of short jobs', () => othersFinish(3, 2));

  test('a crashing job does not use up the retries of long jobs', () => othersFinish(3, 400));

  test('a crashing job does not use up the only retry of other jobs', () => othersFinish(1, 2));

  test('first retries run together', () => retriesApart(0, { ...slow, ...retrying }));

  test('last retries take turns', () => retriesApart(60, slow));

  test('last retries with maxHold take turns', () =>
    retriesApart(60, {
      ...slow,
      options: { retries: 1, maxHold: 100_000 },
    }));

  test('a retry waits five minutes for a hung one', () => retriesApart(300, hung));

  test('a retry waits half the time until the next run', () =>
    retriesApart(115, {
      ...hung,
      when: '0,4 3 * * *',
    }));
});

/** Checks that no schedule requests the job's lock until `time`, so that any try would get it. */
async function requireFreeLock(service: DailyService, time: number): Promise<void> {
  await service.sim.node('a').run(async ({ peer, sleep }) => {
    await peer.ready();
    const lock = await peer.tryAcquire('invoices');
    expect(lock, "A schedule holds the job's lock").not.toBeNull();
    const { contended } = lock;
    await sleep(1_000 * (time - service.now));
    expect(contended.aborted, "A schedule has requested the job's lock").toBe(false);
    await lock.release();
  });
}

/** Restarts each instance while no run is due. */
async function idleRestarts(service: DailyService): Promise<void> {
  await service.start(-39, 'a');
  const others = service.start(-38, 'b').then(() => service.start(-24, 'c'));
  await Promise.all([requireFreeLock(service, -10), others]);
}

describe('startup code', () => {
  test('startup code gets the lock of a job on one host', () => starts(idleRestarts, three));

  test('startup code gets the lock of a job across hosts', () => starts(idleRestarts, pods));

  test('startup code gets the lock of a job in new pods', () => starts(idleRestarts, newPods));

  test('startup code gets the lock of a new job', () =>
    starts(idleRestarts, { ...three, ...first }));

  test('startup code gets the lock of a job with retries', () =>
    starts(idleRestarts, {
      ...three,
      ...first,
      ...retrying,
    }));

  test('startup code gets the lock before a missed run is reported', () =>
    isReported(inOrder(crash, (it) => requireFreeLock(it, 14))));

  test('startup code gets the lock before a crashed run is logged', () =>
    expecting(
      'started',
      'job-failed',
    )(inOrder(downtime('crash', 1, 12), (it) => requireFreeLock(it, 21))));

  test('a new instance does not report a first run that waits for a pause', () =>
    starts(
      async (service) => {
        const pause = await service.sim.node('a').peer.acquire('invoices');
        await service.start(605, 'b');
        await service.until(640);
        await pause.release();
      },
      { ...three, ...first },
    ));
});

test('jobs that wait for a permit cause no warning', () =>
  expecting(
    'started',
    'started',
    'started',
  )((service) => service.until(0), { ...three, ...first, jobs: ['x', 'y', 'z'], permits: 2 }));
