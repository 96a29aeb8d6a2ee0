/**
 * `npm run test:model:mutation` runs each bootstrap mutant against the scope that kills it. Given
 * mutant names, it tries those mutants in all scopes. It exits with 1 if a mutant survives.
 */

import { parseArgs } from 'node:util';
import { printAndExit, select, selectionFlags } from '../../../support/run-cases.ts';
import { mutantNamed } from '../../mutation/mutants.ts';
import { mutate } from '../../mutation/mutate.ts';
import { loadDiscovery } from './discoveries.ts';
import { type BootstrapMutant, bootstrapMutants } from './mutants.ts';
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
const named = positionals.map((name) => ({ name, mutant: mutantNamed(name), scopes }));
for (const each of select<BootstrapMutant>(named.length > 0 ? named : bootstrapMutants, values)) {
  console.log(`${each.name.padEnd(32)} ${await verdictOf(each)}`);
}

async function verdictOf({ mutant, scopes }: BootstrapMutant): Promise<string> {
  const code = await loadDiscovery(mutant && mutate(mutant));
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
