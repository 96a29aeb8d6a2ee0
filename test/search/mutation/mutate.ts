/** Applies the edits of a bug. Nothing is written to disk. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { applyEdit } from './edit.ts';
import type { Mutant } from './mutants.ts';

/** The TypeScript of each changed file, by its path from the root of the project. */
export type Changes = ReadonlyMap<string, string>;

/** @throws if an edit does not fit */
export function mutate({ edits }: Mutant): Changes {
  const sources = new Map<string, string>();
  for (const edit of edits) {
    const source = sources.get(edit.file) ?? readFileSync(join(projectRoot(), edit.file), 'utf8');
    sources.set(edit.file, applyEdit(source, edit));
  }
  return sources;
}
