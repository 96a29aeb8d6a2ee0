/** The command-line flags and main loop for a test program with named cases. */

import { type ParseArgsConfig, parseArgs } from 'node:util';
import { cacheChildProcesses } from './compile-cache.ts';

interface Case {
  (): Promise<void> | void;
  readonly needsRoot?: true;
}

export type Cases = Record<string, Case>;

export interface Selection {
  readonly list?: boolean | undefined;
  readonly only?: readonly string[] | undefined;
}

/** For `parseArgs`. Each program with cases has these flags. */
export const selectionFlags = {
  help: { type: 'boolean' },
  list: { type: 'boolean' },
  only: { type: 'string', multiple: true },
} as const;

interface Flags extends Selection {
  readonly [flag: string]: unknown;
}

/** @param usage the program's own flags */
export function readFlags(usage = '', own: ParseArgsConfig['options'] = {}): Flags {
  const help = `Flags: [--list] [--only TEXT]… ${usage}`.trim();
  try {
    const { values } = parseArgs({ options: { ...own, ...selectionFlags } });
    if (values.help) printAndExit([help]);
    return values;
  } catch (error) {
    return refuse(`${(error as Error).message}\n${help}`);
  }
}

/**
 * Applies `--only`, which may be given several times. With `--list`, it prints the selected names,
 * and ends the process.
 *
 * @param hint says where the program has more names
 */
export function select<Item extends { readonly name: string }>(
  items: readonly Item[],
  { list, only = [''] }: Selection,
  hint = '',
): Item[] {
  const unknown = only.find((text) => !items.some(({ name }) => name.includes(text)));
  if (unknown !== undefined) {
    refuse(`--only "${unknown}" matches no name. Copy a part of one from --list. ${hint}`.trim());
  }
  const selected = items.filter(({ name }) => only.some((text) => name.includes(text)));
  return list ? printAndExit(selected.map(({ name }) => name)) : selected;
}

/** Marks a case that makes network namespaces. A plain user's run skips it, and says so. */
export function asRoot(run: Case): Case {
  return Object.assign(() => run(), { needsRoot: true as const });
}

/** A case throws this if the machine cannot provide what it needs. The run reports a skip. */
export class Unavailable extends Error {}

/** Runs the selected cases, and ends the process. */
export async function runCases(cases: Cases, selection: Selection): Promise<never> {
  cacheChildProcesses();
  const all = Object.entries(cases).map(([name, run]) => {
    return { name: run.needsRoot ? `${name} (needs root)` : name, run };
  });
  const selected = select(all, selection);
  const skipped = selected.filter(({ run }) => run.needsRoot && process.getuid?.() !== 0);
  let unavailable = 0;
  for (const { name, run } of selected.filter((each) => !skipped.includes(each))) {
    const startedAt = performance.now();
    try {
      await run();
      console.log(`ok    ${name} (${Math.round((performance.now() - startedAt) / 1_000)} s)`);
    } catch (error) {
      if (error instanceof Unavailable) {
        console.log(`skip  ${name}: ${error.message}`);
        unavailable += 1;
      } else {
        console.log(`FAIL  ${name}:`, error);
        process.exitCode = 1;
      }
    }
  }
  for (const { name } of skipped) console.log(`skip  ${name}`);
  if (skipped.length === selected.length) refuse('No case ran. Run these as root on Linux');
  if (skipped.length + unavailable === selected.length) refuse('No case ran');
  process.exit(); // a failed case leaves timers
}

export function printAndExit(lines: readonly string[]): never {
  console.log(lines.join('\n'));
  process.exit(0);
}

export function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
