/** Which remembered addresses a peer with `tls` dials (rule 16.13). */

import { expect, test } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { CurrentMesh } from '../../../src/peer/options/current-mesh.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';

const pem = '-----BEGIN unused';
const tls = { cert: pem, key: pem };
const mtls = { ...tls, ca: pem };
const secret = 'only-for-a-test';

/** The member's own list has a and b. The mesh has other addresses for them, and is adding c. */
function dials(credentials: PeerOptions, ...expected: string[]): void {
  const voters = { a: 'wss://a', b: 'wss://b' };
  const options = resolveOptions({ id: 'm', members: true, voters, ...credentials });
  const mesh = new CurrentMesh(options, true);
  const configuration = { ...mesh.state.configuration, addresses: ['ws://a', 'wss://old-b'] };
  const target = {
    ...configuration,
    voters: [...configuration.voters, peerId('c')],
    addresses: [...configuration.addresses, 'ws://c'],
  };
  mesh.adopt({ ...mesh.state, configuration, target });
  const urls = [...mesh.addresses.values(), ...mesh.fallbacks.values()];
  expect(urls.sort()).toEqual([...expected, 'wss://a', 'wss://b', 'wss://old-b']);
}

test('a peer with mTLS dials no plain address', () => dials({ tls: mtls }));

test('a peer with mTLS and a secret dials no plain address', () => dials({ tls: mtls, secret }));

test('a peer with TLS and no secret dials no plain address', () => dials({ tls }));

test('a peer with only wss URLs and no secret dials no plain address', () => dials({}));

test('a peer that only its secret authenticates dials plain addresses too', () =>
  dials({ tls, secret }, 'ws://a', 'ws://c'));
