/**
 * Runs the manual's recipes with the real programs and libraries.
 *
 * The tests install npm packages from the registry. They need these programs in PATH: nginx,
 * prometheus, promtool, systemd-analyze, docker-compose (2 or newer), dnsmasq, initdb, pg_ctl,
 * mariadb-install-db and mariadbd.
 */

import { describe, test } from 'vitest';
import { isRoot } from '../../support/systems.ts';
import { withCompose } from './compose.ts';
import { fenceInMariaDb, fenceInPostgres, knexAfterCrash } from './fencing.ts';
import { inExpress, inFastify } from './frameworks.ts';
import { onKubernetes } from './kubernetes.ts';
import { withLibraries } from './libraries/libraries.ts';
import { withNameServer } from './name-server.ts';
import { inNest } from './nest.ts';
import { completeRuns } from './nest-job.ts';
import { withNestLocks } from './nest-locks.ts';
import { inNext } from './next.ts';
import { behindNginx } from './nginx.ts';
import { underPm2 } from './pm2.ts';
import { keepRunsInFolder, reloadInFolder, scaleInFolder } from './pm2-single-host.ts';
import { alertsUnderPm2, underPrometheus, withPromtool } from './prometheus.ts';
import { outliveHolder } from './running-statement.ts';
import { withS3 } from './s3.ts';
import { withSchedulers } from './schedulers.ts';
import { simulateNest, simulateServers } from './simulated.ts';
import { underSystemd, withStaticRecords } from './systemd.ts';

// These fail on a warning, a short gap or a short lease, so they run alone.
test('PM2 reloads its recipe in single-host mode', { tags: 'smoke' }, reloadInFolder);
test('PM2 scales that recipe, and restarts killed instances', scaleInFolder);
test('the recipes for umzug, tokens, tus, verrou and a move from Redis work', withLibraries);
// Their connections time out if a different test blocks this process for 5 s.
test('PostgreSQL rejects a stale holder, and outlasts a paused one', fenceInPostgres);
test('the SQL for MySQL does the same on MariaDB', fenceInMariaDb);

// These have tight limits too, but they need little CPU time.
describe.concurrent('on a quiet machine,', () => {
  test('PM2 forgets no run in a reload of one instance, or of slow ones', keepRunsInFolder);
  test('PM2 reloads a cluster, runs the voters of its recipe, and changes their secret', underPm2);
  test('a statement that outlives its holder in PostgreSQL loses no update', outliveHolder);
});

// It runs alone, which also keeps the suite above from overlapping with those below.
test('a proxy that cuts idle connections never cuts a link', behindNginx);

// The next three suites run side by side, each with one test at a time. Only the first keeps a core
// busy. The others mostly wait.
const inTurn = { concurrent: false };

describe.concurrent('frameworks:', () => {
  test('Fastify takes locks, and finishes its requests on shutdown', inTurn, inFastify);
  test('Express does the same', inTurn, inExpress);
  test('NestJS does the same, runs a job once, and finishes its test', inTurn, async () => {
    await inNest('module');
  });
  test('NestJS as CommonJS does the same', inTurn, () => inNest('commonjs'));
  test('Next.js does the same, and keeps one peer through a reload', inTurn, inNext);
  test('the simulator runs the example server, Express and Fastify', inTurn, simulateServers);
  test('the simulator runs NestJS', inTurn, simulateNest);
  test('the S3 recipe rejects a stale holder, and retries after a conflict', inTurn, withS3);
  // The schema check blocks this process, in which the tests above run peers.
  test.runIf(isRoot)(
    'the Kubernetes manifests are valid, and their pods run',
    inTurn,
    onKubernetes,
  );
});

describe.concurrent('jobs:', () => {
  test('a job of several steps completes through reloads and faults', inTurn, completeRuns);
  test(
    'schedulers run each occurrence once, through an upgrade and a crash',
    inTurn,
    withSchedulers,
  );
  test('@nestjs/locks has one holder through a pause, a kill and a deploy', inTurn, withNestLocks);
});

describe.concurrent('services:', () => {
  test('the fixed voters of Compose survive a new secret and a lost disk', inTurn, withCompose);
  test('knex migrates after a crash only if its own lock is freed', inTurn, knexAfterCrash);
  test('promtool accepts the alert rules, and each rule passes its test', inTurn, withPromtool);
  test('Prometheus alerts while three peers have no quorum', inTurn, underPrometheus);
  test('Prometheus alerts on a failing worker and a removed job under PM2', inTurn, alertsUnderPm2);
  test('systemd accepts its units', inTurn, underSystemd);
  test.runIf(isRoot)('static DNS records allow a short discoveryDelay', inTurn, withStaticRecords);
  test(
    'unresolvable names delay no DNS lookup, and a slow address is reached',
    inTurn,
    async () => {
      await withNameServer('look-ups');
    },
  );
  test('doctor finds a name that does not resolve', inTurn, () => withNameServer('dead-name'));
});
