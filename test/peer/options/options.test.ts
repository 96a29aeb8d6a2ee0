/**
 * Which options `createPeer` accepts and rejects, individually and in combination.
 */

import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ConfigError } from '../../../src/peer/api/errors.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';

const voters = { a: 'ws://10.0.0.1:7400', b: 'ws://10.0.0.2:7400', c: 'ws://10.0.0.3:7400' };
const listen = { host: '127.0.0.1', port: 7400 };
const base = { id: 'a', listen, voters };
const pem = '-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n';

function refusalOf(options: unknown): ConfigError {
  try {
    resolveOptions(options);
  } catch (error) {
    if (error instanceof ConfigError) return error;
    throw error;
  }
  throw new Error(`Accepted ${JSON.stringify(options)}`);
}

describe('defaults', () => {
  test('make a mesh of one', () => {
    expect(resolveOptions(undefined)).toMatchObject({
      id: 'local',
      addresses: new Map(),
      listen: null,
      logger: null,
      maxClockAheadMs: 3_600_000,
      deadlockProbeMs: 1_000,
      mesh: {
        allowSteal: false,
        leaseMs: 10_000,
        maxClockDrift: 0.01,
        members: false,
        name: 'lockmesh',
        quorum: 1,
        voters: ['local'],
      },
      prepareTimeoutMs: 2_000,
      secrets: [],
      stateFile: null,
      tls: null,
    });
  });

  test('for three voters are a majority quorum, and dialing only the other two', () => {
    const { mesh, addresses } = resolveOptions(base);
    expect(mesh.quorum).toBe(2);
    expect([...addresses]).toEqual([
      ['b', voters.b],
      ['c', voters.c],
    ]);
  });

  test('scale prepareTimeout down with the lease', () => {
    expect(resolveOptions({ lease: 3_000 }).prepareTimeoutMs).toBe(600);
    expect(resolveOptions({ lease: 60_000 }).prepareTimeoutMs).toBe(2_000);
  });

  test('sort the voters, so that their order does not matter', () => {
    const { mesh } = resolveOptions({ ...base, voters: { c: voters.c, a: voters.a, b: voters.b } });
    expect(mesh.voters).toEqual(['a', 'b', 'c']);
  });

  test('apply to the limits that are not given', () => {
    const { limits, linkLimits } = resolveOptions({ limits: { claimsMax: 5, strangersMax: 6 } });
    expect(limits).toMatchObject({ claimsMax: 5, waitersMax: 10_000 });
    expect(linkLimits).toMatchObject({ strangersMax: 6, handshakeTimeoutMs: 5_000 });
  });

  test('resolve a relative stateFile immediately, so that chdir() cannot move it', () => {
    expect(resolveOptions({ stateFile: 'some/state' }).stateFile).toBe(resolve('some/state'));
  });
});

test.each([
  ['WS://b:1/Locks\n', 'ws://b:1/Locks'],
  ['ws://[::1]:1', 'ws://[::1]:1'],
  ['ws://me:a;b@proxy/a;v=1?to=ws://b', 'ws://me:a;b@proxy/a;v=1?to=ws://b'],
])('the voter at %j is dialed at %s', (b, url) => {
  const { addresses } = resolveOptions({ ...base, voters: { ...voters, b } });
  expect([...addresses.values()]).toEqual([url, voters.c]);
});

describe('quorum', () => {
  test.each([
    ['majority', 2],
    ['unanimous', 3],
    [2, 2],
    [3, 3],
  ])('%s of three is %i', (quorum, count) => {
    expect(resolveOptions({ ...base, quorum }).mesh.quorum).toBe(count);
  });
});

describe('invalid options', () => {
  test.each<[string, string, unknown, RegExp]>([
    ['options that are not an object', 'options', 42, /options must be an object, received 42$/],
    [
      'an id with a space',
      'id',
      { id: 'a b' },
      /id must be 1 to 64 characters from .*, received "a b"$/,
    ],
    ['an empty id', 'id', { id: '' }, /received ""$/],
    ['voters without an id', 'id', { voters }, /id must be set when you use the "voters" option/],
    ['no voters', 'voters', { ...base, voters: {} }, /1 to 32 entries, received 0 entries$/],
    [
      'a list of voters',
      'voters',
      { ...base, voters: ['a'] },
      /an object that maps voter ids to URLs/,
    ],
    ['a malformed URL', 'voters.b', { ...base, voters: { ...voters, b: 'x' } }, /"x"$/],
    ['an http URL', 'voters.b', { ...base, voters: { ...voters, b: 'http://b' } }, /ws:/],
    ...[
      'ws://a:1\\nb=ws://b',
      'ws://a/;b=ws://b',
      'ws://a/,ws://b',
      'ws://a/;b=b:1',
      'ws://a/\nb=ws://b',
    ].map((a): [string, string, unknown, RegExp] => {
      return [`the list ${a}`, 'voters.a', { id: 'a', voters: { a } }, /a single URL/];
    }),
    ['a malformed host', 'voters.a', { id: 'a', voters: { a: 'ws://a;b' } }, /a URL such as/],
    ['a placeholder', 'secret', { secret: 'undefined' }, /received a placeholder/],
    [
      'a host with a port',
      'listen.host',
      { listen: { host: 'a:1', port: 1 } },
      /without a scheme, port/,
    ],
    [
      'a duplicate URL',
      'voters.b',
      { ...base, voters: { ...voters, b: voters.a } },
      /different from voters\.a/,
    ],
    ['a non-voter', 'id', { ...base, id: 'd' }, /\(a, b, c\), .* add it to "voters"\. .* members/],
    ['a voter that does not listen', 'listen', { id: 'a', voters }, /other peers can reach/],
    [
      'a quorum below a majority',
      'quorum',
      { ...base, quorum: 1 },
      /2 to 3 for a mesh with 3 voters, received 1$/,
    ],
    ['a quorum above the voter count', 'quorum', { ...base, quorum: 4 }, /received 4$/],
    ['a fractional quorum', 'quorum', { ...base, quorum: 2.5 }, /received 2.5$/],
    [
      'an even number of replicas',
      'replicas',
      { ...base, replicas: 2 },
      /positive odd .* no greater than the number of voters \(3\), received 2$/,
    ],
    ['more replicas than voters', 'replicas', { ...base, replicas: 5 }, /received 5$/],
    ['no replicas', 'replicas', { ...base, replicas: 0 }, /received 0$/],
    ['minus one replica', 'replicas', { ...base, replicas: -1 }, /received -1$/],
    ['replicas as a string', 'replicas', { ...base, replicas: '3' }, /received "3"$/],
    [
      'a quorum of more than the replicas',
      'quorum',
      { ...base, replicas: 1, quorum: 2 },
      /received 2$/,
    ],
    ['an unknown quorum name', 'quorum', { ...base, quorum: 'most' }, /received "most"$/],
    ['a negative lease', 'lease', { lease: -5 }, /an integer from 100 to 3,600,000, .* -5$/],
    ['a lease as a string', 'lease', { lease: '10s' }, /received "10s"$/],
    ['a lease that is NaN', 'lease', { lease: Number.NaN }, /received NaN$/],
    [
      'a lease that is too short for prepareTimeout',
      'lease',
      { lease: 4_000, prepareTimeout: 2_000 },
      /more than twice prepareTimeout \(2000\), received 4000$/,
    ],
    ['too short a prepareTimeout', 'prepareTimeout', { prepareTimeout: 0 }, /from 10 to/],
    ['a drift of 0.5', 'maxClockDrift', { maxClockDrift: 0.5 }, /from 0 to 0.2/],
    ['a maxClockAhead of 0', 'maxClockAhead', { maxClockAhead: 0 }, /from 1,000 to/],
    ['a probe delay of 0', 'deadlockProbeAfter', { deadlockProbeAfter: 0 }, /from 1 to ∞/],
    ['a string probe delay', 'deadlockProbeAfter', { deadlockProbeAfter: '1s' }, /received "1s"$/],
    ['a NaN probe delay', 'deadlockProbeAfter', { deadlockProbeAfter: Number.NaN }, /NaN$/],
    ['a non-boolean allowSteal', 'allowSteal', { allowSteal: 1 }, /true or false, received 1$/],
    ['a linger that is NaN', 'linger', { linger: Number.NaN }, /received NaN$/],
    ['linger as a string', 'linger', { linger: '5' }, /received "5"$/],
    ['a negative linger', 'linger', { linger: -1 }, /from 0 to ∞, received -1$/],
    ['a limit of 0 elections', 'limits.electionsMax', { limits: { electionsMax: 0 } }, /from 1 to/],
    ['a fractional limit', 'limits.electionsMax', { limits: { electionsMax: 1.5 } }, /an integer/],
    ['an unknown scope', 'queryScope', { queryScope: 'all' }, /'local' or 'mesh'/],
    ['non-boolean members', 'members', { members: 'yes' }, /true or false, .* "yes"$/],
    ['an empty mesh name', 'mesh', { mesh: '' }, /mesh must be/],
    ['a port too high', 'listen.port', { listen: { port: 65_536 } }, /from 0 to 65,535/],
    ['a listener without a port', 'listen.port', { listen: {} }, /received undefined$/],
    ['an empty host', 'listen.host', { listen: { host: '', port: 1 } }, /this host's/],
    ['an invalid server', 'listen.server', { listen: { server: {} } }, /an HTTP server/],
    ['a server and a port', 'listen', { listen: { server: createServer(), port: 1 } }, /either/],
    [
      'a path without a server',
      'listen.path',
      { listen: { port: 1, path: '/' } },
      /used with listen.server/,
    ],
    ...['a', '/a b', '/a?v=1', '/a/../b', '/é'].map((path): [string, string, unknown, RegExp] => {
      const options = { listen: { server: createServer(), path } };
      return [`the path ${path}`, 'listen.path', options, /a URL path/];
    }),
    ['a short secret', 'secret', { secret: 'short' }, /8 to 1024 characters, .* of length 5$/],
    ['no secrets', 'secret', { secret: [] }, /1 to 4 strings, received an array of length 0$/],
    ['a duplicate secret', 'secret', { secret: ['12345678', '12345678'] }, /without duplicates/],
    ['an invalid second secret', 'secret[1]', { secret: ['12345678', 9] }, /received 9$/],
    ['an empty path', 'stateFile', { stateFile: '' }, /a file path/],
    ['an incomplete logger', 'logger', { logger: { info() {} } }, /debug, info, warn and error/],
    ['logger: true', 'logger', { logger: true }, /received true$/],
    ['a limit of 0 claims', 'limits.claimsMax', { limits: { claimsMax: 0 } }, /from 1 to/],
    ['tls without a key', 'tls.key', { tls: { cert: pem } }, /in PEM format, received undefined$/],
    [
      'a certificate that is not in PEM format',
      'tls.cert',
      { tls: { cert: 'x', key: pem } },
      /received data that is not in PEM format$/,
    ],
    ['an empty CA list', 'tls.ca', { tls: { ca: [], cert: pem, key: pem } }, /one or more/],
    [
      'a ws:// URL with tls',
      'voters.a',
      { ...base, tls: { cert: pem, key: pem } },
      /a wss:\/\/ URL when tls is set/,
    ],
  ])('%s', (_, field, options, message) => {
    const error = refusalOf(options);
    expect(error.code).toBe('ERR_CONFIG');
    expect(error.field).toBe(field);
    expect(error.message).toMatch(/^Cannot create peer: [^\n]*[^.]$/);
    expect(error.message).toMatch(message);
  });

  test.each([
    ['leese', /leese is an unknown option\. Did you mean lease\?$/],
    ['Voters', /Did you mean voters\?$/],
    ['prepareTimeoutMs', /Did you mean prepareTimeout\?$/],
    ['ttl', /ttl is an unknown option\. Valid options are/],
    ['peers', /peers is an unknown option\. Valid options are/],
    ['zzzzzzzzzzzz', /Valid options are advertise, allowSteal, deadlockProbeAfter, discover, /],
  ])('the unknown option %s, with a suggestion or the valid names', (name, message) => {
    const error = refusalOf({ [name]: 1 });
    expect(error.field).toBe(name);
    expect(error.message).toMatch(message);
  });

  test('an unknown limit', () => {
    const error = refusalOf({ limits: { claimMax: 5 } });
    expect(error.field).toBe('limits.claimMax');
    expect(error.message).toMatch(/Did you mean claimsMax\?$/);
  });

  test('a secret is never shown', () => {
    expect(refusalOf({ secret: 'hunter2' }).message).not.toContain('hunter2');
    const proxied = { id: 'a', voters: { a: 'http://me:hunter2@a' } };
    expect(refusalOf(proxied).message).toMatch(/received "http:\/\/a"$/);
    expect(refusalOf({ tls: { cert: 'hunter2', key: pem } }).message).not.toContain('hunter2');
  });
});

describe('a listener that other machines can reach', () => {
  const open = { ...base, listen: { port: 7400 } };
  const wss = Object.fromEntries(Object.keys(voters).map((id) => [id, `wss://${id}:1`]));

  test('needs a secret, a CA, or insecure: true', () => {
    expect(refusalOf(open).message).toMatch(
      /the listener on all addresses would accept any client/,
    );
    expect(resolveOptions({ ...open, secret: 'long enough' }).secrets).toEqual(['long enough']);
    expect(resolveOptions({ ...open, insecure: true }).listen).toEqual({ port: 7400 });
    const tls = { ca: pem, cert: pem, key: pem };
    expect(resolveOptions({ ...open, voters: wss, tls }).tls?.ca).toEqual([pem]);
  });

  test('is accepted with the TLS options that the error names', () => {
    const named = refusalOf(open).message.match(/(?<=tls\.)\w+/g) ?? [];
    const tls = Object.fromEntries(named.map((option) => [option, pem]));
    expect(resolveOptions({ ...open, voters: wss, tls }).tls?.ca).toEqual([pem]);
  });

  test('is advised to use a secret, and not an address that its peers cannot reach', () => {
    const { message } = refusalOf(open);
    expect(message).toMatch(/lockmesh keygen.*every instance.*secret: process\.env\./);
    expect(message).not.toContain('127.0.0.1');
  });

  test('is not protected by a server certificate alone', () => {
    const tls = { cert: pem, key: pem };
    expect(refusalOf({ ...open, voters: wss, tls }).field).toBe('secret');
  });

  test.each(['127.0.0.1', '127.1.2.3', '::1', 'localhost'])('is not assumed at %s', (host) => {
    expect(resolveOptions({ ...base, listen: { host, port: 1 } }).listen).toEqual({
      host,
      port: 1,
    });
  });

  test.each(['0.0.0.0', '::', '10.0.0.1', 'example.org'])('is assumed at %s', (host) => {
    expect(refusalOf({ ...base, listen: { host, port: 1 } }).field).toBe('secret');
  });

  test("is assumed on the application's server, wherever that server listens", () => {
    const server = createServer();
    expect(refusalOf({ ...base, listen: { server } }).field).toBe('secret');
    const resolved = resolveOptions({ ...base, listen: { server }, secret: 'long enough' });
    expect(resolved.listen).toEqual({ server, path: '/' });
  });
});

test('createPeer() rejects, rather than throws', async () => {
  const creating = createPeer({ lease: -5 });
  await expect(creating).rejects.toBeInstanceOf(ConfigError);
});
