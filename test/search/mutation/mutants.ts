/**
 * Reads the planted bugs from `planted/*.txt`. Each paragraph there is one bug:
 *
 *     name-of-the-bug: check leases, rules 6.4 6.5
 *     One sentence that says what the mistake is.
 *     @ src/protocol/coordinator/vote-leases.ts
 *     - the code to find, which may be a part of a line
 *     + the code to put in its place, if any
 *
 * Each further `@` line begins another edit.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import type { Edit } from './edit.ts';

export interface Mutant {
  readonly name: string;
  /** What finds the bug: a check of the campaign, `traces`, `model-checker`, or an unproven end. */
  readonly check: string;
  /** The rules or sections of protocol.md that the bug breaks. */
  readonly rules: readonly string[];
  readonly description: string;
  readonly edits: readonly Edit[];
}

/** Begins a check that is a case of test/system/windows. */
export const onWindows = 'on Windows, ';

const directory = join(projectRoot(), 'test/search/mutation/mutants');

export const mutants: readonly Mutant[] = readdirSync(directory)
  .flatMap((file) => readFileSync(join(directory, file), 'utf8').trim().split(/\n\n+/))
  .map(parseMutant);

export function mutantNamed(name: string): Mutant {
  const mutant = mutants.find((each) => each.name === name);
  if (mutant === undefined) throw new Error(`No planted bug is named ${name}`);
  return mutant;
}

export function parseMutant(text: string): Mutant {
  const shape = /^([a-z-]+): check (.+), rules (.+)\n(.+)((?:\n@ .+(?:\n- .+)+(?:\n\+ .+)*)+)$/;
  const [, name, check, rules, description, edits] = shape.exec(text) ?? [];
  if (!name || !check || !rules || !description || !edits) {
    throw new Error(
      `Cannot read this bug. See test/search/mutation/mutants.ts for the format.\n${text}`,
    );
  }
  const [, ...parts] = edits.split('\n@ ');
  return { name, check, rules: rules.split(' '), description, edits: parts.map(parseEdit) };
}

function parseEdit(text: string): Edit {
  const [file = '', ...lines] = text.split('\n');
  const marked = (sign: string): string =>
    lines.flatMap((line) => (line.startsWith(sign) ? [line.slice(2)] : [])).join('\n');
  return { file, find: marked('-'), replace: marked('+') };
}
