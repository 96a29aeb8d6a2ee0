/** Options that are valid, but unsafe in most deployments, cause a warning at startup. */

import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { warnOfOptions } from '../../../src/peer/events/option-warnings.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';

const secret = '5be1f0c2a7d94e38b6015c9f7a2d8e43';
const discover = 'billing:7400';
const pem = '-----BEGIN ';

/** Returns the warning types. Later warnings are appended to the returned array. */
function typesFor(options: object): string[] {
  const types: string[] = [];
  warnOfOptions(options, resolveOptions(options), ({ type }) => types.push(type));
  return types;
}

test.each<[PeerOptions, string[]]>([
  [{}, []],
  [{ secret, listen: { port: 7400 } }, []],
  [{ id: 'c', members: true, voters: { local: 'ws://a', b: 'ws://b' } }, ['mesh-options']],
  [{ stateFile: '~/.billing/state' }, []],
  [{ stateFile: '/var/lib/billing/state~' }, []],
  [{ discover, secret }, []],
  [{ discover, secret: `${secret},${secret}` }, ['secret-format']],
  [{ discover, secret: `${secret}\n` }, ['secret-format']],
  [{ discover, secret: `${secret}\n${secret}` }, ['secret-format']],
  [{ discover, secret: [secret, ` ${secret}`] }, ['secret-format']],
  [{ discover, secret: 'sunshine\n' }, ['secret-format', 'weak-secret']],
  [{ discover, secret: `a,${secret}` }, []],
  [{ discover, secret: 'sunshine' }, ['weak-secret']],
  [{ discover, secret: 'P4ssw0rd!' }, ['weak-secret']],
  [{ discover, secret: [secret, 'billing-production-secret'] }, ['weak-secret']],
  [{ discover, secret: 'sunshine', tls: { cert: pem, key: pem } }, ['weak-secret']],
  [{ discover, secret: 'sunshine', tls: { ca: pem, cert: pem, key: pem } }, []],
  [{ secret: 'sunshine', listen: { host: '127.0.0.1', port: 7400 } }, []],
  [{ secret: 'sunshine', discover: '~/locks' }, []],
])('%o warns of %j', (options, types) => {
  expect(typesFor(options)).toEqual(types);
});

test.each([
  ['::', ['weak-secret']],
  ['127.0.0.1', []],
])('with a weak secret, a server that later listens on %s warns of %j', (address, expected) => {
  const server = Object.assign(new EventEmitter(), { address: (): object | null => null });
  const types = typesFor({ listen: { server }, secret: 'sunshine' });
  server.address = () => ({ address });
  server.emit('listening');
  expect(types).toEqual(expected);
});

test('the program can listen for a warning about its options', async () => {
  await using peer = await createPeer({ secret: `${secret}\n`, logger: false });
  const message = expect.stringContaining('trailing whitespace');
  expect(await once(peer, 'warning')).toEqual([{ type: 'secret-format', message }]);
});

test('the error for a missing secret explains how to generate one', () => {
  expect(() => resolveOptions({ discover })).toThrow('npx lockmesh keygen');
});

const cert = readFileSync('test/support/certificates/cert.pem', 'utf8');
const key = readFileSync('test/support/certificates/key.pem', 'utf8');
const escaped = cert.replaceAll('\n', '\\n');

test.each([
  ['escaped line breaks', 1, escaped],
  ['indentation', 1, cert.replaceAll(/^/gm, '  ')],
  ['only a key', 1, key],
  ['a damaged second entry', 1, [cert, Buffer.from(escaped)]],
  ['a truncated bundle', 1, cert + cert.slice(0, 200)],
  ['no line break between two certificates', 1, cert.trim() + cert],
  ['comments, a key and CRLF', 0, `# a\n${key}${cert}# b\n${cert}`.replaceAll('\n', '\r\n')],
])('tls.ca with %s causes %d warnings, at startup and at a renewal', async (_, count, ca) => {
  const messages: string[] = [];
  const warn = (_: object, message: string) => message.includes('tls.ca') && messages.push(message);
  const tls = { ca, cert, key };
  await using peer = await createPeer({ tls, logger: { debug() {}, info() {}, warn, error() {} } });
  expect(messages).toHaveLength(count);
  peer.setSecureContext(tls);
  expect(messages).toHaveLength(2 * count);
});
