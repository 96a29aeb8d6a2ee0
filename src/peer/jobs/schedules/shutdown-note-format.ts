/** Builds and parses the lines of a shutdown note (see docs/internals/formats.md). */

import { createHash } from 'node:crypto';
import type { RecordSlot } from '../../../protocol/model/record.ts';
import { isCount, isText, isTime, listOf, objectOf, oneOf, orAbsent } from '../../codec/shapes.ts';
import type { LastRun } from '../records/last-run.ts';
import { prefixOf } from '../records/record-names.ts';
import { dueOf, graceMs } from './next-step.ts';
import { removedAfterMs } from './saved-runs.ts';

/** The due time that a job waits for, and the latest one that was reported as missed. */
export type Expectation = Pick<LastRun, 'missed' | 'next'>;

/** A job that has run recently, or has never run. */
export interface NotedJob extends Expectation {
  /** The name of the job's records, without the prefix. */
  readonly name: string;
  /** The latest due time that has started. */
  readonly started?: number | undefined;
}

export interface NoteContent {
  /** `jobs` accounts for every started run that was due after this time. */
  readonly since: number;
  readonly jobs: ReadonlyMap<string, NotedJob>;
}

/** The voter that wrote a line, and its last configuration. */
interface Author {
  readonly mesh: string;
  readonly voter: string;
  readonly epoch: number;
  readonly quorum: number;
}

interface Line extends Author {
  readonly version: 1;
  readonly since: number;
  readonly jobs: readonly NotedJob[];
}

const isNotedJob = objectOf<NotedJob>({
  name: isText,
  started: orAbsent(isTime),
  next: orAbsent(isTime),
  missed: orAbsent(isTime),
});

const isLine = objectOf<Line>({
  version: oneOf(1),
  mesh: isText,
  voter: isText,
  epoch: isCount,
  quorum: isCount,
  since: isTime,
  jobs: listOf(isNotedJob),
});

/** Adds a voter's records to what its mesh has inherited, and drops what is too old to matter. */
export function withRecords(
  inherited: NoteContent,
  slots: readonly RecordSlot[],
  now: number,
): NoteContent {
  const since = Math.max(inherited.since, Math.floor(now) - graceMs);
  const jobs = new Map(inherited.jobs);
  for (const [name, first] of valuesOf<Expectation>(slots, 'next')) add(jobs, { ...first, name });
  for (const [name, run] of valuesOf<LastRun | null>(slots, 'last')) {
    if (run === null) continue;
    // A schedule's file has the expectation from its first run on.
    if (run.next !== undefined) jobs.set(name, { name, started: jobs.get(name)?.started });
    // A run under a wrong clock may have replaced a later due time (rule 15.18).
    add(jobs, { name, started: Math.max(dueOf(run), run.priorFire ?? 0) });
  }
  for (const { name, next = 0, started = 0 } of jobs.values()) {
    if (started < since && next < now - removedAfterMs) jobs.delete(name);
  }
  return { since, jobs };
}

export function formatLine(author: Author, { jobs, since }: NoteContent): string {
  const line: Line = { version: 1, ...author, since, jobs: [...jobs.values()] };
  return `${withChecksum(JSON.stringify(line))}\n`;
}

/** Adds a checksum, because a damaged digit or name could hide a run that has started. */
export function withChecksum(json: string): string {
  return `${json}\t${createHash('sha256').update(json).digest('hex')}`;
}

/**
 * Merges the voters' lines. Returns `null` unless all are valid and a quorum wrote them, because a
 * single voter may have missed a write.
 */
export function parseLines(texts: readonly string[], mesh: string): NoteContent | null {
  const lines = texts.map(parseJson);
  if (!lines.every(isLine) || lines.some((line) => line.mesh !== mesh)) return null;
  const isFromQuorum = lines.some(({ epoch, quorum }) => {
    const voters = lines.filter((line) => line.epoch === epoch).map(({ voter }) => voter);
    return new Set(voters).size >= quorum;
  });
  if (!isFromQuorum) return null;
  const jobs = new Map<string, NotedJob>();
  for (const job of lines.flatMap((line) => line.jobs)) add(jobs, job);
  return { since: Math.max(...lines.map(({ since }) => since)), jobs };
}

export function mergeExpectations(one: Expectation = {}, other: Expectation = {}): Expectation {
  return {
    next: choose(Math.min, one.next, other.next),
    missed: choose(Math.max, one.missed, other.missed),
  };
}

function add(jobs: Map<string, NotedJob>, job: NotedJob): void {
  const known = jobs.get(job.name);
  const started = choose(Math.max, known?.started, job.started);
  jobs.set(job.name, { name: job.name, started, ...mergeExpectations(known, job) });
}

function choose(how: typeof Math.max, one?: number, other?: number): number | undefined {
  return one === undefined ? other : how(one, other ?? one);
}

function* valuesOf<T>(slots: readonly RecordSlot[], kind: 'last' | 'next'): Iterable<[string, T]> {
  const prefix = prefixOf(kind);
  for (const { name, record } of slots) {
    if (record === null || !name.startsWith(prefix)) continue;
    yield [name.slice(prefix.length), JSON.parse(record.value)];
  }
}

function parseJson(text: string): unknown {
  const [json = ''] = text.split('\t');
  try {
    return withChecksum(json) === text ? JSON.parse(json) : null;
  } catch {
    return null;
  }
}
