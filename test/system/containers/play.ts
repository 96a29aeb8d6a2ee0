/** Inside the sandbox: starts a Docker engine with a local base image, and runs the cases. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { readFlags, select } from '../../support/run-cases.ts';
import { cases } from './cases.ts';
import { hostAddress, sandbox, sh, startDaemon, waitFor } from './shell.ts';

assert(sandbox !== '' && hostname() === 'sandbox', 'Run main.ts instead');
assert.equal(await sh('ip route show default'), '', 'The sandbox has a route out');

// A resolver that knows no name, so that lookups fail at once.
startDaemon('dnsmasq', {
  'conf-file': '/dev/null',
  'no-resolv': true,
  address: '/#/',
  'listen-address': hostAddress,
  'bind-interfaces': true,
});
startDaemon('dockerd', {
  host: process.env.DOCKER_HOST,
  'data-root': `${sandbox}/docker`,
  'oom-score-adjust': 0,
  group: 'root',
});
await waitFor('dockerd', 'docker info');

const [, baseImage] = /^FROM (\S+)/.exec(readFileSync('Dockerfile', 'utf8')) ?? [];
const npm = 'npm_config_offline=true npm_config_audit=false npm_config_update_notifier=false';
const env = `ENV PATH=/usr/local/bin:/usr/bin:/bin ${npm}`;
await sh(`tar -C ../image -c . | docker import --change '${env}' - ${baseImage}`);

const all = Object.entries(cases).map(([name, run]) => ({ name, run }));
for (const { name, run } of select(all, readFlags())) {
  const startedAt = performance.now();
  try {
    await run();
    console.log(`ok    ${name} (${Math.round((performance.now() - startedAt) / 1_000)} s)`);
  } catch (error) {
    console.log(`FAIL  ${name}:`, error);
    process.exitCode = 1;
  }
}
process.exit(); // the daemons keep running
