/**
 * `npm run test:hosts`: runs one application, with the tarball of the last build, in each host.
 * Needs the npm registry and `deno`.
 */

import { asRoot, type Cases, readFlags, runCases } from '../../support/run-cases.ts';
import { hosts } from './hosts.ts';
import { checkInstances } from './instances.ts';

const cases: Cases = {};
for (const [name, host] of Object.entries(hosts)) {
  cases[name] = asRoot(() => checkInstances(host));
}
await runCases(cases, readFlags());
