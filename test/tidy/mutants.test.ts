/**
 * Every mutant applies to the sources, and the mutation runner counts only real kills.
 */

import { describe, expect, onTestFinished, test } from 'vitest';
import { bootstrapMutants } from '../search/model-checker/bootstrap/mutants.ts';
import { mutants as coreMutants } from '../search/model-checker/mutants.ts';
import { applyEdit } from '../search/mutation/edit.ts';
import { type Mutant, mutants, parseMutant } from '../search/mutation/mutants.ts';
import { mutate } from '../search/mutation/mutate.ts';
import { type Run, search } from '../search/mutation/search.ts';
import { Thread } from '../search/mutation/thread.ts';
import { filesIn, textOf } from '../support/sources.ts';
import { inSections, namedInTraces, rulesOf, specification } from './rules.ts';

describe('the mutants', () => {
  test('have unique names', () => {
    expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
  });

  test('each have a recorded run, or a scope of the model checker', () => {
    const seeds = JSON.parse(textOf('test/search/mutation/seeds.json'));
    const scoped = [...coreMutants, ...bootstrapMutants].map(({ name }) => name);
    const hasKiller = ({ check, name }: Mutant): boolean =>
      check === 'model-checker' ? scoped.includes(name) : name in seeds;
    expect(mutants.filter((mutant) => !hasKiller(mutant))).toEqual([]);
    expect(mutants.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(seeds)));
  });

  const rules = rulesOf(specification);
  const cited = mutants.flatMap((mutant) => mutant.rules);

  test('cite rules that exist', () => {
    const known = [...rules, ...(specification.match(/(?<=^# )\d+/gm) ?? [])];
    expect(cited.filter((rule) => !known.includes(rule))).toEqual([]);
  });

  test('cite every row of section 11 that no trace names', () => {
    const traces = filesIn('test/protocol/traces', '.txt');
    const traced = namedInTraces(traces.map((path) => ({ path, text: textOf(path) })));
    const untraced = inSections(rules, 11).filter((row) => !traced.has(row));
    expect(untraced.filter((row) => !cited.includes(row))).toEqual([]);
  });

  test.each(mutants)('$name applies to the sources', (mutant) => {
    for (const [file, text] of mutate(mutant)) expect(text).not.toBe(textOf(file));
  });
});

describe('an edit', () => {
  const edit = { file: 'a.ts', find: 'add(sum, true);', replace: 'add(-sum, true);' };

  test.each([
    ['formatting and comments', 'add(\n  sum, // why\n  true,\n);', 'add(-sum, true);'],
    ['a rename', 'add(total, true);', 'add(-total, true);'],
    ['a similar line', 'add(a, true); add(sum, true);', 'add(a, true); add(-sum, true);'],
  ])('survives %s', (_, source, expected) => {
    expect(applyEdit(source, edit)).toBe(expected);
  });

  test.each([
    ['add(sum, true); add(sum, true);', '2 places in a.ts match exactly'],
    ['add(a, true); add(b, true);', '2 places in a.ts match with a rename'],
    ['put(total, true);', '0 places'],
    ['add(sum, false);', '0 places'],
    ['// add(sum, true);', '0 places'],
  ])('rejects %s', (source, message) => {
    expect(() => applyEdit(source, edit)).toThrow(message);
  });
});

describe('applying a mutant', () => {
  const file = 'src/protocol/model/assert.ts';
  const mutantWith = (code: string): Mutant =>
    parseMutant(`sample: check crash, rules 1\nA mutant.\n@ ${file}\n- if (!condition)\n+ ${code}`);

  test('changes only the thread that has the mutant', async () => {
    const [mutated, unmutated] = [
      new Thread(file, mutate(mutantWith('if (condition)'))),
      new Thread(file),
    ];
    onTestFinished(() => unmutated.close());
    await expect(mutated.call('assert', [true, 'it'])).rejects.toThrow('Broken invariant');
    await expect(unmutated.call('assert', [true, 'it'])).resolves.toBeUndefined();
  });

  test('times out a run that never returns', async () => {
    const thread = new Thread(file, mutate(mutantWith('while (condition);')), 500);
    await expect(thread.call('assert', [true, 'it'])).rejects.toThrow('timed out');
  });
});

describe('the search for a killing seed', () => {
  const passes: Run = async () => null;
  function fails(check: string, message = ''): Run {
    return async () => ({ check, message });
  }

  test('continues until the declared check fails', async () => {
    const withMutant: Run = (seed) => fails(seed === 'a/1' ? 'tokens' : 'crash')(seed);
    const result = await search('crash', ['a/1', 'a/2', 'a/3'], {
      withMutant,
      withoutMutant: passes,
    });
    expect(result).toMatchObject({ seed: 'a/2', others: [{ seed: 'a/1', check: 'tokens' }] });
  });

  test.each<[string, string, Run, Run]>([
    ['leases', 'tokens', fails('tokens'), passes],
    ['leases', 'crash', fails('crash'), passes],
    ['leases', 'rest without the mutant', fails('leases'), fails('rest')],
    ['crash', 'stale code', fails('crash', 'TypeError: x'), passes],
    ['crash', 'stale code', fails('crash', 'Closed this peer: x is not defined'), passes],
    ['crash', 'no verdict', () => Promise.reject(new Error('timed out')), passes],
  ])('for %s gives up after 20 failures of %s', async (check, other, withMutant, withoutMutant) => {
    const { seed, others } = await search(check, Array(30).fill('a/1'), {
      withMutant,
      withoutMutant,
    });
    expect(seed).toBeNull();
    expect(others.map((failure) => failure.check)).toEqual(Array(20).fill(other));
  });
});
