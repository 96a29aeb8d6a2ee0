/**
 * Runs one application, with the tarball of the last build, in each host. Needs root, the npm
 * registry and `deno`.
 */

import { beforeAll, test, vi } from 'vitest';
import { isRoot } from '../../support/systems.ts';
import { createPlace, shareRegistry } from '../install/place.ts';
import { hosts } from './hosts.ts';
import { checkInstances } from './instances.ts';

// Each host has its own network, and mostly waits for the lock of a killed instance.
vi.setConfig({ maxConcurrency: 4 });

beforeAll(createPlace);
beforeAll(shareRegistry);

for (const [name, host] of Object.entries(hosts)) {
  test.concurrent(`two instances share locks with ${name}`, { skip: !isRoot }, async () => {
    await checkInstances(host);
  });
}
