/** Options that are valid, but unsafe in most deployments, give a warning at the start. */

import { EventEmitter, once } from 'node:events';
import { expect, test } from 'vitest';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import { createPeer } from '../../src/peer/create-peer.ts';
import { warnOfOptions } from '../../src/peer/events/option-warnings.ts';
import { resolveOptions } from '../../src/peer/options/resolve-options.ts';
import { optionsFromEnv } from '../../src/tools/env/index.ts';

const secret = '5be1f0c2a7d94e38b6015c9f7a2d8e43';
const discover = 'billing:7400';
const pem = '-----BEGIN ';

/** The list grows with later warnings. */
function typesFor(options: object): string[] {
  const types: string[] = [];
  warnOfOptions(options, resolveOptions(options), ({ type }) => types.push(type));
  return types;
}

test.each<[PeerOptions, string[]]>([
  [{}, []],
  [{ discover: undefined }, ['no-voters']],
  [{ discover: undefined, secret, listen: { port: 7400 } }, ['no-voters']],
  [{ secret }, ['no-voters']],
  [{ secret, listen: { port: 7400 } }, []],
  [{ discover: undefined, secret, id: 'local', voters: { local: '' } }, []],
  [optionsFromEnv({ secret }, { LOCKMESH_VOTERS: 'alone' }), []],
  [{ id: 'c', members: true, voters: { local: 'ws://a', b: 'ws://b' } }, ['mesh-options']],
  [{ discover, secret }, []],
  [{ discover, secret: 'sunshine' }, ['weak-secret']],
  [{ discover, secret: 'P4ssw0rd!' }, ['weak-secret']],
  [{ discover, secret: [secret, 'billing-production-secret'] }, ['weak-secret']],
  [{ discover, secret: 'sunshine', tls: { cert: pem, key: pem } }, ['weak-secret']],
  [{ discover, secret: 'sunshine', tls: { ca: pem, cert: pem, key: pem } }, []],
  [{ secret: 'sunshine', listen: { host: '127.0.0.1', port: 7400 } }, []],
  [{ secret: 'sunshine', discover: '/run/locks' }, []],
])('%o warns of %j', (options, types) => {
  expect(typesFor(options)).toEqual(types);
});

test.each([
  ['::', ['weak-secret']],
  ['127.0.0.1', []],
])('a word as the secret of a server that later listens on %s warns of %j', (address, expected) => {
  const server = Object.assign(new EventEmitter(), { address: (): object | null => null });
  const types = typesFor({ listen: { server }, secret: 'sunshine' });
  server.address = () => ({ address });
  server.emit('listening');
  expect(types).toEqual(expected);
});

test('the program can listen for such a warning', async () => {
  await using peer = await createPeer({ discover: undefined, secret, logger: false });
  const message = expect.stringContaining('discover is undefined');
  expect(await once(peer, 'warning')).toEqual([{ type: 'no-voters', message }]);
});
