/**
 * `npm run test:model:mutation` runs each bootstrap mutant against the scope that kills it. Given
 * mutant names, it tries those mutants in all scopes. It exits with 1 if a mutant survives.
 */

import { parseArgs } from 'node:util';
import { printAndExit, select, selectionFlags } from '../../../support/run-cases.ts';
import { bugNamed } from '../../mutation/mutants.ts';
import { plant } from '../../mutation/mutate.ts';
import { loadDiscovery } from './discoveries.ts';
import { type Mutant, mutants } from './mutants.ts';
import { bootstrapScopes } from './scopes.ts';
import { searchBootstrap } from './search.ts';

const statesMax = 2_000_000;

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    ...selectionFlags,
    path: { type: 'boolean' },
    scope: { type: 'string', multiple: true },
  },
});
if (values.help) printAndExit(['Flags: [--list] [--only TEXT]… [--path] [BUG… [--scope TEXT]…]']);

const scopes = select(bootstrapScopes, { only: values.scope ?? [''] });
const named = positionals.map((name) => ({ name, bug: bugNamed(name), scopes }));
for (const mutant of select<Mutant>(named.length > 0 ? named : mutants, values)) {
  console.log(`${mutant.name.padEnd(32)} ${await verdictOf(mutant)}`);
}

async function verdictOf({ bug, scopes }: Mutant): Promise<string> {
  const code = await loadDiscovery(bug && plant(bug));
  const lines = ['SURVIVED'];
  for (const scope of scopes) {
    try {
      const { failure, path, states } = searchBootstrap(scope, code, statesMax);
      // Only a violation has a path. A missed goal or an incomplete search kills no mutant.
      if (path.length > 0) {
        const summary = `killed by ${scope.name}, ${states} states: ${failure}`;
        return [summary, ...(values.path ? path : [])].join('\n  ');
      }
      if (failure !== null) lines.push(`${scope.name}: ${failure}`);
    } catch (error) {
      // A mutant can make a prelude impossible.
      if (!(error instanceof RangeError)) throw error;
      lines.push(`${scope.name}: ${error.message}`);
    }
  }
  process.exitCode = 1;
  return lines.join('\n  ');
}
