/**
 * `npm run test:recipes`: runs the manual's recipes with the real programs and libraries.
 *
 * The cases install npm packages from the registry. They need these programs in PATH: chromium,
 * nginx, prometheus, promtool, systemd-analyze, docker-compose (2 or newer), dnsmasq, initdb,
 * pg_ctl, mariadb-install-db and mariadbd. `SCREENSHOTS=DIRECTORY` saves dashboard screenshots.
 */

import { asRoot, readFlags, runCases } from '../../support/run-cases.ts';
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
import { pageCases } from './page.ts';
import { pageEventCases } from './page-events.ts';
import { pageFindCases } from './page-find.ts';
import { pageJobsCases } from './page-jobs.ts';
import { pageBehindHttps, pageBehindNginx } from './page-proxy.ts';
import { pageReadingCases } from './page-reading.ts';
import { underPm2 } from './pm2.ts';
import { keepRunsInFolder, reloadInFolder, scaleInFolder } from './pm2-single-host.ts';
import { alertsUnderPm2, underPrometheus, withPromtool } from './prometheus.ts';
import { outliveHolder } from './running-statement.ts';
import { withS3 } from './s3.ts';
import { withSchedulers } from './schedulers.ts';
import { simulateNest, simulateServers } from './simulated.ts';
import { underSystemd, withStaticRecords } from './systemd.ts';

const cases = {
  'a proxy that cuts idle connections never cuts a link': behindNginx,
  'PM2 reloads its recipe in single-host mode': reloadInFolder,
  'PM2 forgets no run in a reload of one instance, or of slow ones': keepRunsInFolder,
  'PM2 scales that recipe, and restarts killed instances': scaleInFolder,
  'PM2 reloads a cluster, runs the voters of its recipe, and gives them a new secret': underPm2,
  'the manifests fit the schema of Kubernetes, and their pods start and update':
    asRoot(onKubernetes),
  'the fixed voters of Compose survive a new secret and a lost disk': withCompose,
  'the recipe for Fastify takes locks, and finishes its requests on shutdown': inFastify,
  'the recipe for Express does the same': inExpress,
  'the recipe for NestJS does the same, runs a job once, and finishes its test': () =>
    inNest('module'),
  'NestJS as CommonJS does the same': () => inNest('commonjs'),
  'the store for @nestjs/locks has one holder through a pause, a kill and a deploy': withNestLocks,
  'the simulator runs the example server, Express and Fastify': simulateServers,
  'the simulator runs NestJS': simulateNest,
  'a job of several steps completes through reloads, a kill, a pause and full shutdowns':
    completeRuns,
  'the recipe for Next.js does the same, and keeps one peer through a reload': inNext,
  'the snippets for schedulers run each occurrence once, through an update and a crash':
    withSchedulers,
  'the recipes for umzug, tokens, tus, verrou and a move from Redis work': withLibraries,
  'the SQL for PostgreSQL rejects a stale holder, and outlasts an unresponsive one':
    fenceInPostgres,
  'a statement that outlives its holder in PostgreSQL loses no update': outliveHolder,
  'the SQL for MySQL does the same on MariaDB': fenceInMariaDb,
  'knex migrates after a crash only if its own lock is freed': knexAfterCrash,
  'the recipe for S3 rejects a stale holder, and repeats a write after a conflict': withS3,
  'promtool accepts the alert rules, and each rule passes its test': withPromtool,
  'Prometheus scrapes three peers, and alerts while they have no quorum': underPrometheus,
  'Prometheus alerts on a failing worker and a removed job under PM2': alertsUnderPm2,
  ...pageCases,
  ...pageJobsCases,
  ...pageEventCases,
  ...pageFindCases,
  ...pageReadingCases,
  'the dashboard asks for its password behind a proxy on loopback': pageBehindNginx,
  'a browser signs in to the dashboard behind an HTTPS proxy': pageBehindHttps,
  'systemd accepts its units': underSystemd,
  'static DNS records allow a short discoveryDelay, at the cost of shorter pauses':
    asRoot(withStaticRecords),
  'unresolvable names delay no DNS lookup, and a slow address is reached': () =>
    withNameServer('look-ups'),
  'doctor finds a name that does not resolve': () => withNameServer('dead-name'),
} as const;

await runCases(cases, readFlags());
