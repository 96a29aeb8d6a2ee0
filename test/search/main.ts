/** `npm run search -- NAME [FLAG…]`: starts one of the searches, which reads the other flags. */

import { printAndExit, refuse } from '../support/run-cases.ts';

const programs = new Map([
  ['campaign', './campaign/main.ts'],
  ['model', './model-checker/main.ts'],
  ['sweep', './sweep/main.ts'],
  ['deploys', './deploys/main.ts'],
  ['mutants', './mutation/main.ts'],
]);

const usage = `Usage: npm run search -- NAME [FLAG…]
NAME is one of: ${[...programs.keys()].join(', ')}. Add --help after it to list its flags.`;

const [name = ''] = process.argv.splice(2, 1);
if (name === '--help') printAndExit([usage]);
await import(programs.get(name) ?? refuse(usage));
