/** Runs the containers of a `discover` recipe as processes, in an isolated network. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Logbook } from '../processes/discovery/logbook.ts';
import { domain, NameServer } from '../processes/discovery/name-server.ts';
import { Site } from '../processes/discovery/site.ts';
import { type Environment, type Recipes, terminate } from './recipes.ts';

export interface Replicas {
  /** The name under which the platform lists them. */
  readonly name: string;
  readonly count: number;
  readonly env: Environment;
}

/** They must form one mesh, and each must end on SIGTERM. */
export function runReplicas(recipes: Recipes, { name, count, env }: Replicas): Promise<void> {
  return Site.use({ search: domain }, async (site) => {
    const dns = await NameServer.start(site, name, 0);
    const logbook = new Logbook(site.folder, 30_000);
    recipes.write('probed.mjs', recipes.read('server.mjs') + logbook.snippet());
    const hosts = await Promise.all(Array.from({ length: count }, () => site.addHost()));
    dns.list(...hosts.map(({ address }) => address));
    const quick = { LOCKMESH_DISCOVERY_DELAY: '0' };
    const children = hosts.map((host) => {
      return site.start(host, [process.execPath, join(recipes.folder, 'probed.mjs')], {
        env: { PATH: process.env.PATH, ...quick, ...env },
        stdio: ['ignore', 'ignore', 'inherit'],
      });
    });
    await logbook.settled(count);
    await Promise.all(children.map(terminate));
    assert.match(logbook.judge(), /^[1-9]\d* grants/);
  });
}
