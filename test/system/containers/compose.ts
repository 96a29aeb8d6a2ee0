/** Runs the shipped Compose file with the commands from the manual. */

import assert from 'node:assert/strict';
import { appendFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { snippet } from '../recipes/libraries/service.ts';
import { Service } from './service.ts';
import { sh } from './shell.ts';

const up = 'docker compose up --build --wait';
const cleanUp = 'docker compose down --volumes --timeout 0';
const cli = 'docker compose exec -T billing npx lockmesh';

const migration = `import { createPeer } from "lockmesh";
import { optionsFromEnv } from "lockmesh/env";
const peer = await createPeer(optionsFromEnv({ mesh: "billing" }));
await peer.withLock("migrations", async () => {
  const leader = await peer.tryAcquire("leader");
  console.log(leader);
  await leader?.release();
});
await peer.close();`;

export async function untouchedCompose(): Promise<void> {
  try {
    await sh(up);
    const address = await sh('docker compose port billing 3000');
    const response = await fetch(`http://${address}/pay`, { method: 'POST' });
    assert.match(await response.text(), /^paid with token/);
    assert.match(await sh(`${cli} doctor`), /3 of 3 peers/);
    assert.doesNotMatch(await sh('docker compose logs'), /"isolated"/);
  } finally {
    await sh(cleanUp);
  }
}

export async function withoutVolume(): Promise<void> {
  await sh('docker build --tag alone .');
  const run = 'docker run --rm --hostname web-1 -e LOCKMESH_DISCOVER';
  await assert.rejects(
    sh(`${run}=/var/lib/billing alone`),
    /private to this container.*ERR_CONFIG/s,
  );
  await sh(`${run}=/var/lib/billing/web-1 alone node --input-type=module -e '${migration}'`);
}

/** Shows that the logbook can fail. */
export function inDevelopment(): Promise<void> {
  return Service.use(async ({ logbook, mount }) => {
    await sh('docker build --tag alone .');
    const env = '-e LOCKMESH_DISCOVER=/var/lib/billing -e NODE_ENV=development -e K_SERVICE=web';
    const run = `docker run -d -v ${mount}:/probe ${env} alone`;
    const containers = [await sh(run), await sh(run)];
    try {
      await logbook.until('both containers take locks', () => {
        return logbook.running().filter(({ grants }) => grants.length > 20).length === 2;
      });
      for (const id of containers) assert.match(await sh(`docker logs ${id} 2>&1`), /"isolated"/);
      assert.throws(() => logbook.judge(), /leader|home of/);
    } finally {
      await sh(`docker rm --force ${containers.join(' ')}`);
    }
  });
}

export function composeEvents(): Promise<void> {
  return Service.use(async (service) => {
    const override = { services: { billing: { volumes: [`${service.mount}:/probe`] } } };
    writeFileSync('compose.override.yaml', JSON.stringify(override));
    try {
      await deploy(service);
      await injectFaults(service);
      console.log(service.logbook.judge());
    } finally {
      await sh(cleanUp);
      rmSync('compose.override.yaml');
    }
  });
}

async function deploy(service: Service): Promise<void> {
  const calm = { cost: 'some locks', count: 3, gap: 5 } as const;
  const cold = { cost: 'a founding', count: 3, gap: 10 } as const;
  const replaceAll = async (command: string): Promise<void> => {
    const old = service.logbook.running();
    appendFileSync('server.mjs', '// A new release\n');
    await sh(command);
    assert(
      !service.logbook.running().some((it) => old.includes(it)),
      'An old container is still running',
    );
  };
  const lastRun = async (): Promise<unknown> =>
    JSON.parse(await sh(`${cli} jobs once --json`)).jobs;

  await sh('docker compose create --build');
  await service.step('a cold start', cold, () => sh('docker compose up --wait'));
  await service.step('scaling to five and back', calm, async () => {
    await sh(`${up} --scale billing=5`);
    await service.logbook.settled(5);
    await sh(up);
  });
  await service.step('one voter stops', calm, () => sh(`docker restart -t 60 ${service.voter()}`));
  await service.step('a migration with compose run', calm, async () => {
    const run = `docker compose run --rm -T billing node --input-type=module -e '${migration}'`;
    assert.equal(await sh(`${run} < /dev/null`), 'null', 'The migration has its own locks');
  });
  await service.step('a new image, in a rolling update', calm, () => {
    return replaceAll(snippet('single-host.md', '### Updates with Compose'));
  });
  await service.step('a new image, with compose up', cold, () => replaceAll(up));
  const before = await lastRun();
  assert.match(JSON.stringify(before), /"outcome":"succeeded"/);
  await service.step('compose down and up', cold, () => sh(`docker compose down && ${up}`));
  assert.deepEqual(await lastRun(), before);
}

async function injectFaults(service: Service): Promise<void> {
  const { logbook } = service;
  const ofThree = { cost: 'some locks', count: 3, gap: 5 } as const;
  const ofTwo = { ...ofThree, count: 2 };
  await service.step('a holder is killed', ofThree, () => service.crashLeader({ min: 8, max: 15 }));
  await service.step('two of three crash', { ...ofThree, cost: 'a founding' }, () => {
    return service.crash(logbook.voters().slice(0, 2));
  });
  await service.step('scaling to two', ofTwo, () => sh(`${up} --scale billing=2`));
  await service.step('the voter of two crashes', { ...ofTwo, cost: 'a founding' }, () => {
    return service.crash(logbook.voters());
  });
  await service.step('the voter of two is disconnected', ofTwo, async () => {
    const voter = service.voter();
    await sh(`docker network disconnect project_default ${voter}`);
    // With DNS, the other container would have its own mesh within three leases.
    await sleep(30_000);
    await sh(`docker network connect project_default ${voter}`);
  });
}
