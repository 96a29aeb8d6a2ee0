/** Applies a mutant's edits in memory. Nothing is written to disk. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { applyEdit } from './edit.ts';
import type { Mutant } from './mutants.ts';

/** The source of each changed file, keyed by its path relative to the project root. */
export type Changes = ReadonlyMap<string, string>;

/** @throws unless each edit has exactly one match */
export function mutate({ edits }: Mutant): Changes {
  const sources = new Map<string, string>();
  for (const edit of edits) {
    const source = sources.get(edit.file) ?? readFileSync(join(projectRoot(), edit.file), 'utf8');
    sources.set(edit.file, applyEdit(source, edit));
  }
  return sources;
}
