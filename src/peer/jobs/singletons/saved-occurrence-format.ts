/** Formats and parses the files of saved occurrences (see docs/internals/formats.md). */

import { createHash } from 'node:crypto';
import type { JobOccurrence } from './job-call.ts';

export interface SavedOccurrence {
  /** Identifies the mesh name, the job and the occurrence. */
  readonly key: string;
  /** The origin of the mesh that was about to record the run. */
  readonly origin: number;
  /** The token of the record's lock, which tells the attempts at one occurrence apart. */
  readonly token: number;
  /** Time of the save, on the wall clock. */
  readonly savedAt: number;
  /** 0 withdraws the attempt. */
  readonly keepMs: number;
}

/** Due times that are close together share a shard, so a regular job rarely reads a file. */
const timeShards = { count: 256, spanMs: 600_000 };

const fileSpanMsMin = 65_536;

/** Returns a hash, because a string ID may be confidential. */
export function keyOf(mesh: string, { job, lockName }: JobOccurrence): string {
  const names = JSON.stringify([mesh, job.name, lockName]);
  return createHash('sha256').update(names).digest('hex').slice(0, 32);
}

/** Returns the only shard that can have the occurrence. Shards keep each read small. */
export function shardOf({ occurrence }: JobOccurrence, key: string): string {
  if (occurrence.kind !== 'time') return `i${key[0]}`;
  return `t${Math.floor(occurrence.value / timeShards.spanMs) % timeShards.count}`;
}

/**
 * Names a file by the time at which all its lines have expired, so that it never needs rewriting.
 * That time is rounded up by at most a quarter of `keepMs`, or about a minute.
 */
export function fileNameOf(shard: string, { keepMs, savedAt }: SavedOccurrence): string {
  let spanMs = fileSpanMsMin;
  while (8 * spanMs < keepMs) spanMs *= 2;
  return `${shard}-${Math.ceil((savedAt + keepMs) / spanMs) * spanMs}`;
}

export function parseFileName(name: string): { shard: string; expiresAt: number } | null {
  const [, shard, expiresAt] = /^(\w+)-(\d+)$/.exec(name) ?? [];
  return shard === undefined ? null : { shard, expiresAt: Number(expiresAt) };
}

/** The newline comes first, so that a truncated line cannot damage the next one. */
export function formatLine({ keepMs, key, origin, savedAt, token }: SavedOccurrence): string {
  return `\n${key} ${origin} ${token} ${savedAt} ${keepMs};`;
}

/**
 * Returns the key's complete lines that have not been withdrawn. Their order does not matter,
 * because a withdrawal at exit can overtake its line. Parsing all lines of a large file would block
 * the event loop, and take five times its size in memory.
 */
export function findLines(text: string, key: string): SavedOccurrence[] {
  const attempts = new Map<string, SavedOccurrence>();
  const fields = / ((\d+) (\d+) (\d+)) (\d+);/y;
  for (let at = text.indexOf(key); at >= 0; at = text.indexOf(key, at + key.length)) {
    fields.lastIndex = at + key.length;
    const [, attempt, origin, token, savedAt, keepMs] = fields.exec(text) ?? [];
    if (attempt === undefined || attempts.get(attempt)?.keepMs === 0) continue;
    attempts.set(attempt, {
      key,
      origin: Number(origin),
      token: Number(token),
      savedAt: Number(savedAt),
      keepMs: Number(keepMs),
    });
  }
  return [...attempts.values()].filter(({ keepMs }) => keepMs > 0);
}
