/**
 * The `schedule-saved` check. In single-host mode, the job's file must contain the latest started
 * attempt, and its outcome once the voters have it. A full shutdown at any moment therefore loses
 * neither.
 */

import type { Attempt } from '../../../src/peer/jobs/schedules/next-step.ts';
import type { Sim } from '../../../src/sim/index.ts';
import { runStateOfSim } from '../../../src/sim/scenario/sim.ts';
import type { RunFiles } from '../../../src/sim/world/run-files.ts';
import { reach } from './job-terms.ts';
import type { JudgedRun } from './judged-run.ts';

export interface SavedAttempt {
  readonly sequence: number;
  readonly token: number;
  readonly savedAt: number;
  readonly run: Attempt | null;
}

/** `undefined` unless the simulation is in single-host mode. */
export function runFilesOf(sim: Sim): RunFiles | undefined {
  const state = runStateOfSim.get(sim);
  return state?.options.discovery?.source === 'folder' ? state.discovery?.runFiles : undefined;
}

export class SavedRunCheck {
  readonly #run: JudgedRun;
  readonly #name: string;
  #files: ReadonlyMap<string, string> | undefined;
  readonly #parsed = new Map<string, SavedAttempt[]>();
  /** The file must have this run, or a later one. */
  #required: Attempt | null = null;

  constructor(run: JudgedRun, name: string) {
    this.#run = run;
    this.#name = name;
  }

  /** The complete line with the highest sequence, then token, in any file. */
  latest(): SavedAttempt | null {
    this.#files ??= [...(runFilesOf(this.#run.sim)?.contents.values() ?? [])].find((files) => {
      return [...files.values()].some((text) => text.includes(`"lock":"${this.#name}"`));
    });
    const lines = [...(this.#files?.values() ?? [])].flatMap((text) => {
      const parsed =
        this.#parsed.get(text) ??
        text
          .split('\n')
          .slice(0, -1)
          .map((it) => JSON.parse(it));
      this.#parsed.set(text, parsed);
      return parsed;
    });
    lines.sort((one, other) => one.sequence - other.sequence || one.token - other.token);
    return lines.at(-1) ?? null;
  }

  /** Whether the file has a later attempt than the voters' record. */
  isAheadOf(voted: Attempt | null): boolean {
    const run = this.latest()?.run;
    if (!run) return false;
    return voted === null || (run.fire - voted.fire || run.attempt - voted.attempt) > 0;
  }

  /** What an instance must use when the voters have no current record. */
  restore(): Attempt | null {
    const run = this.latest()?.run;
    if (!run) return null;
    const isTorn = [...(this.#files?.values() ?? [])].some((text) => !text.endsWith('\n'));
    reach(this.#run.sim, 'a run was restored beside a truncated file', isTorn);
    return { ...run, isRestored: true };
  }

  require(run: Attempt | null): void {
    if (runFilesOf(this.#run.sim) === undefined) return;
    this.#required = run;
    this.look();
  }

  look(): void {
    const required = this.#required;
    if (required === null) return;
    const saved = this.latest()?.run;
    if (saved && compare(saved, required) >= 0) return;
    const what = `has ${JSON.stringify(saved)} instead of ${JSON.stringify(required)}`;
    this.#run.check('schedule-saved', false, `The file of job ${this.#name} ${what}`);
  }
}

function compare(one: Attempt, other: Attempt): number {
  const byEnd = Number(one.end !== null) - Number(other.end !== null);
  return one.fire - other.fire || one.attempt - other.attempt || byEnd;
}
