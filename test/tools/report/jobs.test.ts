/** How the CLI and the dashboard describe jobs and their locks. */

import { expect, test, vi } from 'vitest';
import { recordName } from '../../../src/peer/jobs/records/record-names.ts';
import { listJobs, showJob } from '../../../src/tools/cli/jobs.ts';
import type { CommandResult } from '../../../src/tools/cli/output.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { JobsFeed } from '../../../src/tools/page/jobs-feed.ts';
import { describeJobs } from '../../../src/tools/report/job-rows.ts';
import { purposeOf } from '../../../src/tools/report/own-locks.ts';
import { formatMoment } from '../../../src/tools/report/text.ts';
import { onePeer } from '../../support/world.ts';

/** Two jobs have run twice, an hour apart, and then stopped. */
async function stoppedJobs() {
  const { world, peer } = await onePeer();
  const fire = (name: string) => peer.singleton(name, () => {}, { per: 3_600_000 })();
  await world.run(Promise.all(['mail', 'report'].map(fire)), 3_599_990);
  await world.run(Promise.all(['mail', 'report'].map(fire)), 2 * 3_600_000);
  return { world, peer, view: observePeer(peer) };
}

function textOf({ lines }: CommandResult): string {
  return lines.map((line) => (typeof line === 'string' ? line : line.text)).join('\n');
}

test('the CLI labels an overdue job, and exits with 1 for that job', async () => {
  const { world, view } = await stoppedJobs();
  const list = textOf(await world.run(listJobs(view, {})));
  expect(list).toMatch(/^2 jobs: 2 overdue\./);
  expect(list).toMatch(
    /^mail +[\w ]*\d\d:\d\d:00 +2 h 0 min ago +local +0 ms +succeeded +overdue$/m,
  );
  const one = await world.run(showJob(view, 'mail'));
  expect(textOf(one)).toContain('at most 1 h 0 min apart.\nThe job is overdue. Check that');
  expect(one.exitCode).toBe(1);
  const cut = await world.run(view.jobs({ limit: 1 }));
  expect(describeJobs(cut)).toBe('2 jobs: at least 1 overdue.');
});

test('the jobs card marks overdue jobs, and keeps its rows if a query fails', async () => {
  const { world, view } = await stoppedJobs();
  const feed = new JobsFeed(view);
  await world.run(feed.refresh());
  const card = { alarm: '2 jobs are overdue.', rows: [{ name: 'report', isOverdue: true }] };
  expect(await feed.card('PORT')).toMatchObject({ ...card, note: '' });
  vi.spyOn(view, 'jobs').mockRejectedValue(new Error('Cannot ask'));
  const now = vi.spyOn(performance, 'now').mockReturnValue(Infinity);
  await feed.refresh().finally(() => now.mockRestore());
  const note = 'This list is out of date. Cannot ask';
  expect(await feed.card('PORT')).toMatchObject({ ...card, note });
});

test('only the internal locks of lockmesh have a described purpose', () => {
  for (const kind of ['job', 'fire', 'run', 'running', 'once'] as const) {
    expect(purposeOf(recordName(kind, 'x'))?.sentence).toContain('holds this lock');
  }
  for (const name of ['job:x', 'lockmesh:jobs', 'lockmesh:constructor:x']) {
    expect(purposeOf(name)).toBeUndefined();
  }
});

test.each([
  ['2026-03-04T03:00', '03:00:00'],
  ['2026-03-03T23:59', 'Mar 03 23:59:00'],
  ['2031-03-04T03:00', 'Mar 04 2031 03:00:00'],
])('the time %s is formatted as %s', (at, text) => {
  expect(formatMoment(Date.parse(at), Date.parse('2026-03-04T08:00'))).toBe(text);
});

test('one long name is printed in full, and does not widen the other rows', async () => {
  const { world, view, peer } = await stoppedJobs();
  const name = 'x'.repeat(200);
  await world.run(peer.singleton(name, () => {}, { per: 3_600_000 })());
  const list = textOf(await world.run(listJobs(view, {})));
  expect(list).toMatch(/^report {2}\S/m);
  expect(list).toMatch(/^x{200} {2}\S/m);
});
