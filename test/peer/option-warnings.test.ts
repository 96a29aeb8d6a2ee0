/** Options that are valid, but unsafe in most deployments, give a warning at the start. */

import { once } from 'node:events';
import { expect, test } from 'vitest';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import { createPeer } from '../../src/peer/create-peer.ts';
import { optionWarnings } from '../../src/peer/events/option-warnings.ts';
import { resolveOptions } from '../../src/peer/options/resolve-options.ts';
import { optionsFromEnv } from '../../src/tools/env/index.ts';

const secret = '5be1f0c2a7d94e38b6015c9f7a2d8e43';
const discover = 'billing:7400';
const pem = '-----BEGIN ';

test.each<[PeerOptions, string[]]>([
  [{}, []],
  [{ discover: undefined }, ['no-voters']],
  [{ discover: undefined, secret, listen: { port: 7400 } }, ['no-voters']],
  [{ secret }, ['no-voters']],
  [{ secret, listen: { port: 7400 } }, []],
  [{ discover: undefined, secret, id: 'local', voters: { local: '' } }, []],
  [optionsFromEnv({ secret }, { LOCKMESH_VOTERS: 'alone' }), []],
  [{ discover, secret }, []],
  [{ discover, secret: 'sunshine' }, ['weak-secret']],
  [{ discover, secret: 'P4ssw0rd!' }, ['weak-secret']],
  [{ discover, secret: [secret, 'billing-production-secret'] }, ['weak-secret']],
  [{ discover, secret: 'sunshine', tls: { cert: pem, key: pem } }, ['weak-secret']],
  [{ discover, secret: 'sunshine', tls: { ca: pem, cert: pem, key: pem } }, []],
  [{ secret: 'sunshine', listen: { host: '127.0.0.1', port: 7400 } }, []],
  [{ secret: 'sunshine', discover: '/run/locks' }, []],
])('%o warns of %j', (options, types) => {
  expect(optionWarnings(options, resolveOptions(options)).map(({ type }) => type)).toEqual(types);
});

test('the program can listen for such a warning', async () => {
  await using peer = await createPeer({ discover: undefined, secret, logger: false });
  const message = expect.stringContaining('discover is undefined');
  expect(await once(peer, 'warning')).toEqual([{ type: 'no-voters', message }]);
});
