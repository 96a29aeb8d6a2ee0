/** Fleets that use examples/deploy/postgres-discovery.mjs, with PostgreSQL on its own host. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createCluster, nobody } from '../../../support/postgres.ts';
import { projectRoot } from '../../../support/project-root.ts';
import { removeAtExit } from '../../../support/remove-at-exit.ts';
import { Fleet, first, type Plan } from './fleet.ts';
import { type Page, seconds } from './logbook.ts';
import type { Host } from './site.ts';

interface Database {
  readonly host: Host;
  query(sql: string): Promise<string>;
  /** @returns a function that starts the server again */
  stop(): Promise<() => Promise<void>>;
}

type Play = (fleet: Fleet, database: Database) => Promise<void>;

export function registryCases(plan: Plan): Record<string, () => Promise<unknown>> {
  const times = { ...plan.times, discoveryDelay: 2_000 };
  const run = (play: Play, ttl?: number) => {
    return Fleet.run({ ...plan, times }, (fleet) => withDatabase(fleet, play, ttl));
  };
  return {
    'PostgreSQL registry, isolated hosts': () => run(isolatedHosts, 30_000),
    'PostgreSQL registry, database outage': () => run(outage),
  };
}

async function isolatedHosts(fleet: Fleet, database: Database): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(3);
  await logbook.runStep('one of three registered voters is isolated', 'some locks', async () => {
    const voter = first(logbook.voters());
    await isolateUntilExit(fleet, database, voter);
    await logbook.settled(2);
    return { losers: [voter] };
  });
  // This voter keeps its quorum, so only its exit prevents a second holder.
  await logbook.runStep('the only registered voter is isolated', 'the mesh', async () => {
    await isolateUntilExit(fleet, database, first(logbook.voters()));
    await fleet.grow(2);
  });
}

async function isolateUntilExit(fleet: Fleet, database: Database, voter: Page): Promise<void> {
  const instance = fleet.instance(voter);
  const { child, host } = instance;
  instance.mayEnd = true;
  const exitedAt = once(child, 'close').then(() => Date.now());
  await fleet.cutOff([voter], 'drop');
  await fleet.site.partition([host], [database.host], 'drop');
  await fleet.logbook.until('the isolated instance exits', () => child.exitCode !== null);
  const expiresAt = await database.query(
    `SELECT extract(epoch FROM expires) * 1000 FROM lockmesh_peers
     WHERE address = '${host.address}:7400'`,
  );
  const marginMs = Number(expiresAt) - (await exitedAt);
  console.log(`${seconds(marginMs)} between an isolated instance's exit and its row's expiry`);
  assert(marginMs > 0, 'The instance outlived its row');
  assert.equal(child.exitCode, 1);
  assert.match(instance.errors, /will exit in [12]\d s.*\n.*is exiting/);
}

async function outage(fleet: Fleet, database: Database): Promise<void> {
  const { logbook, site } = fleet;
  await fleet.coldStart(3);
  const instances = logbook.running().map((page) => fleet.instance(page));
  const hosts = instances.map(({ host }) => host);
  const step = async () => {
    const heal = await site.partition(hosts, [database.host], 'drop');
    await sleep(30_000);
    const restart = await database.stop();
    await heal();
    await sleep(30_000);
    await restart();
    await logbook.until('each instance logs the failure and the recovery', () => {
      return instances.every(({ errors }) => /will exit in 1\d\d s.*\n.* again/.test(errors));
    });
    await logbook.settled(3);
    return { warnings: ['no-list'] };
  };
  await logbook.runStep('PostgreSQL hangs for 30 s, then is down for 30 s', 'nothing', step, 5_000);
  await logbook.runStep('an update of 3 registered instances', 'nothing', () => fleet.roll());
  assert.equal(await database.query('SELECT count(*) FROM lockmesh_peers WHERE NOT has_left'), '3');
}

async function withDatabase(fleet: Fleet, play: Play, ttl: number | undefined): Promise<void> {
  const { logbook, site } = fleet;
  const { schema } = await import(join(projectRoot(), 'examples/deploy/postgres-discovery.mjs'));
  const host = await site.addHost();
  const url = `postgres://test:test@${host.address}:5432/postgres`;
  const { programs, cwd } = createCluster();
  removeAtExit(cwd);
  const data = join(cwd, 'data');
  appendFileSync(join(data, 'pg_hba.conf'), 'host all all samenet scram-sha-256\n');
  // Changing the user would otherwise clear the signal that kills the server with this process.
  const user = [`--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups', '--pdeathsig=keep'];
  const flags = ['-D', data, '-F', '-h', host.address, '-p', '5432', '-k', cwd];
  const command = ['setpriv', ...user, join(programs, 'postgres'), ...flags];
  let server = site.start(host, command, { stdio: 'ignore' });

  async function query(sql: string): Promise<string> {
    return (await site.run(host, [join(programs, 'psql'), '-XAtc', sql, url])).trim();
  }
  function ready(): Promise<void> {
    return logbook.until('PostgreSQL answers', () => query('SELECT 1').catch(() => false));
  }
  async function stop(): Promise<() => Promise<void>> {
    if (server.kill('SIGQUIT')) await once(server, 'exit');
    return () => {
      server = site.start(host, command, { stdio: 'ignore' });
      return ready();
    };
  }

  try {
    await ready();
    await query(schema);
    fleet.registry = { url, ttl };
    fleet.options = { ...fleet.options, listen: { port: 7400 } };
    await play(fleet, { host, query, stop });
  } finally {
    await stop(); // SIGKILL would leak the server's shared memory
  }
}
