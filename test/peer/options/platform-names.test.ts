/** A DNS name is rejected if its platform stops listing instances during a network partition. */

import dns from 'node:dns';
import { expect, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { checkName } from '../../../src/peer/sources/dns-name.ts';
import { answerLookUps } from '../sources/real-sources.ts';

const secret = '5be1f0c2a7d94e38b6015c9f7a2d8e43';
const docker = '127.0.0.11';
const other = '127.0.0.53';

function useResolver(address: string): void {
  vi.spyOn(dns, 'getServers').mockReturnValue([address]);
  answerLookUps(() => 'ENOTFOUND');
}

test.each([
  ['tasks.billing', docker, 'Docker Swarm'],
  ['tasks.billing.', docker, 'Docker Swarm'],
  ['Tasks.shop_billing.backend', docker, 'Docker Swarm'],
  ['tasks.billing.shop_default', docker, 'Docker Swarm'],
  ['billing.service.consul', other, 'Consul'],
  ['v2.billing.service.eu-1.consul.', other, 'Consul'],
  ['billing.query.consul', docker, 'Consul'],
])('%s at %s is rejected as a %s name, with the fix', async (name, resolver, platform) => {
  useResolver(resolver);
  const message = expect.stringMatching(
    `${name.toLowerCase()}:7400.* ${platform} name.* same lock.* named volume.* Stop all instances`,
  );
  const listen = { host: '127.0.0.1', port: 7400 };
  const creating = createPeer({ discover: `${name}:7400`, listen, logger: false, secret });
  await expect(creating).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'discover', message });
});

test.each([
  ['tasks', docker],
  ['tasks.example.com', docker],
  ['tasks.shop.svc.cluster.local', docker],
  ['tasks.default', other],
  ['billing.service.consul.example.com', other],
  ['billing.consul', other],
])('%s at %s is accepted', async (name, resolver) => {
  useResolver(resolver);
  await expect(checkName({ name, port: 7400 })).resolves.toBeUndefined();
});
