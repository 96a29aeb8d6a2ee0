/**
 * Feeds a parser mutated copies of real samples. `FUZZ_TIMES=100` makes the search 100 times as
 * long, and `FUZZ_SEED=2` selects different mutations.
 */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { Stream } from '../../../src/sim/world/random.ts';
import { type Mutation, mutate } from './mutate.ts';

export interface Target {
  readonly samples: readonly Uint8Array[];
  readonly mutation: Mutation;
  readonly runs: number;
  /** Returns whether the parser accepted the input. Throws if the parser broke its promise. */
  accepts(input: Uint8Array, sampleIndex: number): boolean | Promise<boolean>;
}

const times = countOf('FUZZ_TIMES');
const seed = countOf('FUZZ_SEED');

export const fuzzTimeoutMs: number = 60_000 * times;

export async function fuzz({ samples, mutation, runs, accepts }: Target): Promise<void> {
  for (const [index, sample] of samples.entries()) expect(await accepts(sample, index)).toBe(true);
  const chance = Stream.of(seed, 'fuzz');
  const results = new Set<boolean>();
  for (let run = 0; run < runs * times; run++) {
    const [index, sample] = chance.pick([...samples.entries()]);
    const input = mutate(sample, chance, mutation);
    if (Buffer.compare(input, sample) === 0) continue;
    try {
      results.add(await accepts(input, index));
    } catch (cause) {
      const path = join(mkdtempSync(join(tmpdir(), 'lockmesh-fuzz-')), 'input');
      writeFileSync(path, input);
      throw new Error(`Run ${run} of seed ${seed} failed. Its input is in ${path}`, { cause });
    }
  }
  expect(results, 'The search must meet both valid and invalid input').toEqual(
    new Set([true, false]),
  );
}

/** The result of `read`, or `undefined` if it throws the one error that it may throw. */
export async function unlessRefused<Result>(
  refusal: abstract new (...args: never[]) => Error,
  read: () => Result,
): Promise<Awaited<Result> | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof refusal) return undefined;
    throw error;
  }
}

function countOf(variable: string): number {
  const text = process.env[variable] ?? '1';
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`${variable} is "${text}", but must be a positive integer`);
}
