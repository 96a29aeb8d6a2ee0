/** Checks the systemd recipe: its units in examples/deploy, and its settings in docs/dns.md. */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { projectRoot } from '../../support/project-root.ts';
import { first } from '../processes/discovery/fleet.ts';
import { Logbook, seconds } from '../processes/discovery/logbook.ts';
import { domain, NameServer } from '../processes/discovery/name-server.ts';
import { Site } from '../processes/discovery/site.ts';
import { now } from '../processes/messages.ts';
import { type Environment, Recipes, terminate } from './recipes.ts';

export function underSystemd(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    // With this flag, a warning about the unit is a failure, and other units do not count.
    const verify = (file: string) =>
      recipes.run('systemd-analyze', 'verify', '--recursive-errors=no', file);
    for (const unit of ['./billing.service', './billing-voters.service']) {
      assert.equal((await verify(unit)).stderr, '');
    }
    recipes.write('wrong.service', recipes.read('billing.service').replace('Restart=', 'Retry='));
    await assert.rejects(verify('./wrong.service'), /Retry/);
  });
}

/** Runs the example server on three hosts, whose records exist before they start. */
export function withStaticRecords(): Promise<void> {
  return Recipes.use([], (recipes) => Site.use({ search: domain }, (site) => play(recipes, site)));
}

async function play(recipes: Recipes, site: Site): Promise<void> {
  const dns = await NameServer.start(site, 'billing', 3_600);
  const logbook = new Logbook(site.folder, 60_000);
  recipes.write('probed.mjs', recipes.read('server.mjs') + logbook.snippet());
  const hosts = await Promise.all([site.addHost(), site.addHost(), site.addHost()]);
  dns.list(...hosts.map(({ address }) => address));
  const env = { PATH: process.env.PATH, LOCKMESH_SECRET: randomUUID(), ...settingsInManual() };
  const startedAt = now();
  const children = hosts.map((host) => {
    return site.start(host, [process.execPath, join(recipes.folder, 'probed.mjs')], {
      env: { ...env, LOCKMESH_ZONE: host.address },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
  });
  const childOf = ({ pid }: { pid: number }) => first(children.filter((it) => it.pid === pid));
  await logbook.runStep('a cold start', 'nothing', () => logbook.settled(3));
  const coldStartMs = logbook.firstGrantAt() - startedAt;
  assert(coldStartMs < 20_000, `The cold start took ${seconds(coldStartMs).trim()}`);

  await terminate(childOf(first(logbook.voters())));
  await logbook.settled(2);
  await logbook.runStep('the only voter is paused for 12 s', 'the mesh', async () => {
    const voter = first(logbook.voters());
    const foundedAt = voter.view?.foundedAt;
    childOf(voter).kill('SIGSTOP');
    await sleep(12_000);
    childOf(voter).kill('SIGCONT');
    await logbook.until('it leaves its mesh', () => voter.view?.foundedAt !== foundedAt);
    await logbook.settled(2);
  });
  assert.match(logbook.judge(), /^[1-9]\d* grants/);
}

/** The environment variables that the recipe sets, with the domain of the test's DNS. */
function settingsInManual(): Environment {
  const page = readFileSync(join(projectRoot(), 'docs/dns.md'), 'utf8');
  const [recipe = ''] = /^## systemd$.*?^## /ms.exec(page) ?? [];
  const settings = recipe.replaceAll('example.com', domain).matchAll(/`(LOCKMESH_\w+)=(.+?)`/g);
  return Object.fromEntries([...settings].map(([, name, value]) => [name, value]));
}
