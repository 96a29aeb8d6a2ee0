/** Compose parses the file for fixed voters, which then run and are updated as local processes. */

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { containersOf } from './containers.ts';
import { answers, type Environment, pay, Recipes, secret } from './recipes.ts';

interface Service {
  readonly environment: Environment;
  readonly volumes: readonly { readonly target: string }[];
}

export function withCompose(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    const parse = (file: string) =>
      recipes.run('docker-compose', '-f', file, 'config', '--format=json');
    recipes.write(
      'wrong.yaml',
      recipes.read('compose-voters.yaml').replace('restart:', 'restarts:'),
    );
    await assert.rejects(parse('wrong.yaml'), /restarts/);

    const { services } = JSON.parse((await parse('compose-voters.yaml')).stdout);
    const declared = Object.entries<Service>(services).map(([host, { environment, volumes }]) => {
      return { host, env: environment, mounts: volumes.map(({ target }) => target) };
    });
    const voters = await containersOf(recipes, declared);
    assert.equal(voters.length, 3);
    for (const voter of voters) voter.start();
    for (const voter of voters) await answers(`${voter.origin}/readyz`);

    for (const LOCKMESH_SECRET of [`${secret},the second secret`, 'the second secret']) {
      for (const voter of voters) {
        // When the first request is answered, the others still wait for the lock or hold it.
        const payments = [1, 2, 3].map(() => pay(voter.origin));
        await Promise.race(payments);
        const [tokens] = await Promise.all([Promise.all(payments), voter.stop()]);
        if (voter === voters[0]) rmSync(voter.disk, { recursive: true });
        voter.start({ LOCKMESH_SECRET });
        await answers(`${voter.origin}/readyz`);
        assert.ok((await pay(voter.origin)) > Math.max(...tokens));
      }
    }
    await Promise.all(voters.map((voter) => voter.stop()));
  });
}
