/** Options from the environment are complete, strict, and keep secrets out of errors. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ConfigError, createPeer } from '../../../src/peer/index.ts';
import { type Environment, optionsFromEnv } from '../../../src/tools/env/index.ts';
import { variables } from '../../../src/tools/env/variables.ts';
import { freePorts } from '../../support/free-ports.ts';
import { errorOf } from '../../support/waiting.ts';

const locks = resolve('/run/pay');
const folder = mkdtempSync(join(tmpdir(), 'lockmesh-env-'));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

function prefixed(env: Environment): Environment {
  return Object.fromEntries(Object.entries(env).map(([name, text]) => [`LOCKMESH_${name}`, text]));
}

const SECRET = 'hush and hush';
const voter = { ID: 'a', LISTEN_PORT: '1', SECRET, VOTERS: 'a=ws://a, b=ws://b?x=1,\n c=ws://c' };
const set = {
  SECRET,
  STATEFULSET_NAME: 'pay',
  STATEFULSET_SERVICE: 'peers.shop',
  STATEFULSET_SIZE: '3',
  VOTERS: undefined,
};
const tls = {
  TLS_CA_FILE: 'test/support/certificates/cert.pem',
  TLS_CERT_FILE: 'test/support/certificates/cert.pem',
  TLS_KEY_FILE: 'test/support/certificates/key.pem',
};

test.each<[Environment, object]>([
  [{}, { id: 'a', secret: SECRET, voters: { a: 'ws://a', b: 'ws://b?x=1', c: 'ws://c' } }],
  [{ ALLOW_STEAL: 'true' }, { allowSteal: true }],
  [{ DEADLOCK_PROBE_AFTER: 'Infinity' }, { deadlockProbeAfter: Infinity }],
  [{ INSECURE: 'false' }, { insecure: false }],
  [{ LEASE: '5000\n' }, { lease: 5_000 }],
  [{ LIMITS_CLAIMS_MAX: '7' }, { limits: { claimsMax: 7 } }],
  [{ LINGER: '0' }, { linger: 0 }],
  [{ LISTEN_HOST: '::1' }, { listen: { host: '::1', port: 1 } }],
  [{ MAX_CLOCK_AHEAD: '2000' }, { maxClockAhead: 2_000 }],
  [{ MAX_CLOCK_DRIFT: '0.05' }, { maxClockDrift: 0.05 }],
  [{ MEMBERS: 'true' }, { members: true }],
  [{ MESH: '007' }, { mesh: '007' }],
  [{ PREPARE_TIMEOUT: '100' }, { prepareTimeout: 100 }],
  [{ QUERY_SCOPE: 'mesh' }, { queryScope: 'mesh' }],
  [{ QUORUM: '3' }, { quorum: 3 }],
  [{ QUORUM: 'unanimous' }, { quorum: 'unanimous' }],
  [{ REPLICAS: '1' }, { replicas: 1 }],
  [{ SECRET: 'old secret, new secret' }, { secret: ['old secret', 'new secret'] }],
  [{ STATE_FILE: 'state' }, { stateFile: 'state' }],
  [{ TRACE: 'trace' }, { trace: 'trace' }],
  [
    { LEASE: '10s', PREPARE_TIMEOUT: '500ms' },
    { lease: 10_000, prepareTimeout: 500 },
  ],
  [
    { LEASE: '2 min', MAX_CLOCK_AHEAD: '1.1h' },
    { lease: 120_000, maxClockAhead: 3_960_000 },
  ],
  [
    { LEASE: '5_000', MAX_CLOCK_AHEAD: '3.6e+06' },
    { lease: 5_000, maxClockAhead: 3_600_000 },
  ],
  [{ MAX_CLOCK_DRIFT: '0.010' }, { maxClockDrift: 0.01 }],
  [
    { ALLOW_STEAL: 'True', MEMBERS: '1' },
    { allowSteal: true, members: true },
  ],
  [
    { ALLOW_STEAL: 'OFF', MEMBERS: '0' },
    { allowSteal: false, members: false },
  ],
  [
    { QUERY_SCOPE: 'Mesh', QUORUM: 'MAJORITY' },
    { queryScope: 'mesh', quorum: 'majority' },
  ],
  [{ LISTEN_HOST: '[::1]' }, { listen: { host: '::1' } }],
  [{ STATE_FILE: './~/false' }, { stateFile: './~/false' }],
  [{ STATE_FILE: 'C:\\Program Files\\a~1' }, { stateFile: 'C:\\Program Files\\a~1' }],
  [{ TRACE: 'false' }, { trace: undefined }],
])('reads %j', (env, options) => {
  expect(optionsFromEnv({}, prefixed({ ...voter, ...env }))).toMatchObject(options);
});

const noSecret = { SECRET: undefined };

// The last environment variable in each row is the invalid one.
test.each<[Environment, string]>([
  [{ LEASE: '5' }, 'integer from 100 to 3,600,000, received 5'],
  [{ LEASE: '5 days' }, 'invalid duration "5 days". Use a value such as 5000, 500ms, 10s'],
  [{ LEASE: '1.500s' }, 'ambiguous'],
  [{ LINGER: '1.000' }, 'ambiguous'],
  [{ LIMITS_CLAIMS_MAX: '100.000' }, 'the number "100.000" is ambiguous'],
  [{ LIMITS_CLAIMS_MAX: '100,000' }, 'Omit thousands separators'],
  [{ MAX_CLOCK_DRIFT: '0,05' }, 'a period for decimals'],
  [{ LISTEN_HOST: '0.0.0.0:7400' }, 'without a scheme, port or brackets'],
  [{ MESH: 'undefined' }, 'placeholder'],
  [{ STATE_FILE: '~ann/state' }, 'Use the full path'],
  [{ STATE_FILE: '$HOME/state' }, 'Use the full path'],
  [{ STATE_FILE: '/var/lib/$POD/state' }, 'Use the full path'],
  [{ STATE_FILE: '%APPDATA%\\state' }, 'Use the full path'],
  [{ STATE_FILE: 'undefined/state' }, 'Use the full path'],
  [{ STATE_FILE: '/var/lib/$(POD)/state' }, 'placeholder'],
  [{ STATE_FILE: '/var/lib/<no value>/state' }, 'placeholder'],
  [{ STATE_FILE: 'C:\new\\state' }, 'line break'],
  [{ STATE_FILE: 'false' }, 'a file path, received "false"'],
  [{ TRACE: 'true' }, 'a file path, received "true"'],
  [{ VOTERS: 'a=ws://a,' }, 'ends with a comma'],
  [{ VOTERS: 'a=ws://a,,c=ws://c' }, 'an empty entry'],
  [{ VOTERS: 'a=ws://a:1\\nb=ws://me:hush@b:1' }, 'entry 1 has an invalid separator'],
  [{ VOTERS: 'a=ws://a:1/;b=ws://b:1/' }, 'entry 1 has an invalid separator'],
  [{ VOTERS: 'a=ws://a?x=1|b=ws://b' }, 'entry 1 has an invalid separator'],
  [{ VOTERS: 'a=ws://a/b=ws://b/' }, 'entry 1 has an invalid separator'],
  [{ VOTERS: 'a=ws://a,b=ws://b c=ws://c' }, 'entry 2 has an invalid separator'],
  [{ VOTERS: 'a=ws://$HOST:1' }, 'voters.a must be a URL'],
  [{ LEASE: '0x1000' }, 'invalid duration "0x1000"'],
  [{ PREPARE_TIMEOUT: '6000' }, 'more than twice prepareTimeout'],
  [{ MEMBERS: 'maybe' }, 'true or false'],
  [{ QUORUM: '1' }, 'a number from 2 to 3 for a mesh with 3 voters'],
  [{ LIMITS_CLAIMS_MAX: '0' }, 'from 1 to'],
  [{ ID: undefined }, 'set when you use the "voters" option'],
  [{ ID: 'd' }, 'one of the voters'],
  [{ LISTEN_PORT: undefined }, 'other peers can reach'],
  [{ VOTERS: '' }, 'empty'],
  [{ VOTERS: 'a=ws://a,ws://me:hush@b?x=1' }, 'entry 2 must have the form id=url'],
  [{ VOTERS: 'a=http://me:hush@a' }, 'voters.a must be a URL'],
  [{ VOTERS: 'a=ws://a,a=ws://b' }, 'a is listed twice'],
  [{ STATEFULSET_SIZE: '3', VOTERS: 'alone' }, 'LOCKMESH_STATEFULSET_SIZE is also set'],
  [noSecret, 'would accept any client'],
  [{ SECRET: 'hush' }, 'a string of length 4'],
  [{ SECRET_FILE: 'x', SECRET }, 'LOCKMESH_SECRET_FILE is also set'],
  [{ ...noSecret, SECRET_FILE: SECRET }, 'ENOENT'],
  [{ ...noSecret, SECRET_FILE: file('short', 'hush') }, 'a string of length 4'],
  [{ TLS_CA_FILE: file('empty', '') }, 'the file is empty'],
  [{ ...tls, TLS_KEY_FILE: file('key', 'hush') }, 'not in PEM format'],
  [{ ...tls, TLS_KEY_FILE: undefined }, 'tls.key must be'],
  [{ SECERT: SECRET }, 'Did you mean LOCKMESH_SECRET?'],
  [{ lease: '5000' }, 'Did you mean LOCKMESH_LEASE?'],
  [{ LEASE_MS: '5000' }, 'Did you mean LOCKMESH_LEASE?'],
  [{ PORT: '7400' }, 'Did you mean LOCKMESH_LISTEN_PORT?'],
  [{ TLS_KEY: SECRET }, 'Did you mean LOCKMESH_TLS_KEY_FILE?'],
  [{ PASSWORD: SECRET }, 'docs/options.md'],
])('rejects %j, names the variable and shows no secret', async (env, text) => {
  const read = async () => optionsFromEnv({}, prefixed({ ...voter, ...env }));
  const error = await errorOf(read());
  const field = Object.keys(prefixed(env)).at(-1);
  expect(error).toBeInstanceOf(ConfigError);
  expect(error).toMatchObject({ field, message: expect.stringContaining(text) });
  expect(String(error)).toContain(`Check ${field}: `);
  expect(inspect(error)).not.toContain('hush');
});

test.each([
  ['\uFEFFLOCKMESH_LEASE', 'byte-order mark'],
  ['\uFEFFexport LOCKMESH_LEASE', 'byte-order mark'],
  ['\nLOCKMESH_LEASE', 'the previous line'],
  ['hush\r\nLOCKMESH_LEASE', 'the previous line'],
  ['LOCKMESH_LEASE: hush\nOTHER', 'LOCKMESH_LEASE=value'],
  ['$env:LOCKMESH_LEASE', 'LOCKMESH_LEASE=value'],
  ['- LOCKMESH_LEASE', 'LOCKMESH_LEASE=value'],
])('rejects the malformed name %j', (name, cause) => {
  const read = () => optionsFromEnv({}, { ...prefixed(voter), [name]: '5000' });
  expect(read).toThrow(new RegExp(`^Check LOCKMESH_LEASE: (?!.*hush).*${cause}`));
});

test('ignores a comment in a name, and the names of other programs', () => {
  const env = { '\uFEFF# LOCKMESH_LEASE': '1', OLD_LOCKMESH_LEASE: '1', LOCKMESH_VOTERS: 'alone' };
  expect(optionsFromEnv({}, env)).toEqual({});
});

// A search in quadratic time would take minutes.
test.each([' ', '1', ', ', '" ', '_SERVICE_PORT'])('quickly rejects a long run of %j', (part) => {
  const long = `1${part.repeat(200_000 / part.length)}!`;
  for (const name of ['LEASE', 'QUORUM', 'SECRET', 'VOTERS', long]) {
    expect(() => optionsFromEnv({}, prefixed({ ...voter, [name]: long }))).toThrow(ConfigError);
  }
});

test('ignores the environment variables of Kubernetes, the CLI and the simulator', () => {
  const others = {
    PEERS_PORT: 'udp://10.0.0.2:53',
    PEERS_SERVICE_HOST: '10.0.0.2',
    PORT: 'tcp://10.0.0.1:7400',
    PORT_7400_TCP: 'tcp://10.0.0.1:7400',
    PORT_7400_TCP_ADDR: '10.0.0.1',
    PORT_7400_TCP_PORT: '7400',
    PORT_7400_TCP_PROTO: 'tcp',
    SERVICE_HOST: '10.0.0.1',
    SERVICE_PORT: '7400',
    SERVICE_PORT_PEERS: '7400',
    SIM_REPLAY: '1',
    URL: 'ws://a',
  };
  expect(optionsFromEnv({}, prefixed({ ...others, VOTERS: 'alone' }))).toEqual({});
});

test('an environment variable overrides only its own default', () => {
  const defaults = { id: 'a', lease: 200, limits: { lookAhead: 1 }, voters: { a: '' } };
  const options = optionsFromEnv(defaults, prefixed({ LEASE: '300', LIMITS_CLAIMS_MAX: '2' }));
  expect(options).toEqual({ ...defaults, lease: 300, limits: { claimsMax: 2, lookAhead: 1 } });
});

test('rejects environment variables that are passed as the defaults', () => {
  expect(() => optionsFromEnv(prefixed(voter))).toThrow('optionsFromEnv({}, process.env)');
});

test.each<[Environment, string, object | undefined]>([
  [{}, 'ws://pay-2.peers.shop:7400', { port: 7400 }],
  [tls, 'wss://pay-2.peers.shop:7400', { port: 7400 }],
  [{ LISTEN_PORT: '81' }, 'ws://pay-2.peers.shop:81', { port: 81 }],
  [{ STATEFULSET_PORT: '82' }, 'ws://pay-2.peers.shop:82', { port: 82 }],
  [{ ID: 'web-x7', MEMBERS: 'true' }, 'ws://pay-2.peers.shop:7400', undefined],
])('the pods of a StatefulSet are the voters, with %j', (env, url, listen) => {
  const options = optionsFromEnv({}, { HOSTNAME: 'pay-1', ...prefixed({ ...set, ...env }) });
  expect(Object.keys(options.voters ?? {})).toEqual(['pay-0', 'pay-1', 'pay-2']);
  expect(options).toMatchObject({ id: env.ID ?? 'pay-1', voters: { 'pay-2': url } });
  expect(options.listen).toEqual(listen);
});

test('a StatefulSet on a shared server requires the port, and uses the listen path', () => {
  const defaults = { id: 'pay-0', listen: { server: createServer(), path: '/locks' } };
  expect(() => optionsFromEnv(defaults, prefixed(set))).toThrow('LOCKMESH_STATEFULSET_PORT');
  const { voters } = optionsFromEnv(defaults, prefixed({ ...set, STATEFULSET_PORT: '3000' }));
  expect(voters?.['pay-1']).toBe('ws://pay-1.peers.shop:3000/locks');
});

test.each([
  ['ID', 'pay-3'],
  ['LISTEN_PORT', 'http'],
  ['STATEFULSET_NAME', 'p'.repeat(64)],
  ['STATEFULSET_SERVICE', 'ws://peers'],
  ['STATEFULSET_SERVICE', undefined],
  ['STATEFULSET_SIZE', '0'],
  ['STATEFULSET_SIZE', '9999999999'],
])('a StatefulSet rejects %s=%s', (name, text) => {
  const env = prefixed({ ...set, ID: 'pay-0', [name]: text });
  expect(() => optionsFromEnv({}, env)).toThrow(`Check LOCKMESH_${name}: `);
});

const named = { DISCOVER: 'pay-peers:7400', SECRET };

test.each<[Environment, object]>([
  [named, { discover: 'pay-peers:7400', secret: SECRET }],
  [{ DISCOVER: locks }, { discover: locks }],
  [
    { ...named, DISCOVERY_DELAY: '5s', ZONE: 'eu-1a', LISTEN_HOST: '::' },
    {
      discover: 'pay-peers:7400',
      discoveryDelay: 5_000,
      listen: { host: '::', port: 7400 },
      secret: SECRET,
      zone: 'eu-1a',
    },
  ],
])('%j sets no id and no voters', (env, options) => {
  expect(optionsFromEnv({}, { ...prefixed(env), HOSTNAME: 'pay-0' })).toEqual(options);
});

test.each<[Environment, string]>([
  [{ VOTERS: 'alone' }, 'VOTERS: LOCKMESH_DISCOVER is also set'],
  [{ STATEFULSET_SIZE: '3' }, 'STATEFULSET_SIZE: LOCKMESH_DISCOVER is also set'],
  [{ ID: 'a' }, 'ID: LOCKMESH_DISCOVER is also set'],
  [{ STATE_FILE: '/var/a' }, 'STATE_FILE: LOCKMESH_DISCOVER is also set'],
  [{ DISCOVER: locks, LISTEN_PORT: '1' }, 'LISTEN_PORT: LOCKMESH_DISCOVER is also set'],
  [{ DISCOVER: locks, ...tls }, 'TLS_CA_FILE: LOCKMESH_DISCOVER is also set'],
  [
    { DISCOVER: 'pay-peers' },
    'DISCOVER: discover must be a valid discovery source, received "pay-peers". ' +
      'Use one of the following: a DNS name and port',
  ],
  [{ DISCOVER: '/run/$APP' }, 'DISCOVER: the path contains an unexpanded ~ or variable'],
  [
    { LISTEN_PORT: '81' },
    'LISTEN_PORT: listen.port must be the same as the port in the "discover" option (7400)',
  ],
  [{ SECRET: undefined }, 'SECRET: the listener on all addresses would accept any client'],
  [{ DISCOVER: undefined, VOTERS: 'alone', ZONE: 'a' }, 'ZONE: zone can only be used with'],
])('with discovery, rejects %j', (env, message) => {
  const read = () => optionsFromEnv({}, prefixed({ ...named, ...env }));
  expect(read).toThrow(`Check LOCKMESH_${message}`);
});

test('a conflict between an environment variable and an option in code names both', () => {
  expect(() => optionsFromEnv({ id: 'a' }, prefixed(named))).toThrow(
    'Check LOCKMESH_DISCOVER: the id option is also set',
  );
  expect(() => optionsFromEnv({ discover: locks }, prefixed(voter))).toThrow(
    'Check LOCKMESH_VOTERS: the "discover" option is also set',
  );
});

test('real peers link with certificates and secrets from files', async () => {
  const ports = await freePorts(2);
  const VOTERS = ports.map((port, at) => `${at}=wss://127.0.0.1:${port}`).join();
  const secrets = [{ SECRET }, { SECRET_FILE: file('secret', `old secret,${SECRET}\r\n`) }];
  const [a, b] = await Promise.all(
    secrets.map(async (secret, at) => {
      const own = { ID: `${at}`, LISTEN_HOST: '127.0.0.1', LISTEN_PORT: `${ports[at]}` };
      const env = prefixed({ ...own, ...secret, ...tls, VOTERS });
      const peer = await createPeer(optionsFromEnv({ logger: false }, env));
      onTestFinished(() => peer.close());
      return peer;
    }),
  );
  await a?.acquire('x');
  expect(await b?.tryAcquire('x')).toBeNull();
});

test('docs/options.md or a page that it links to lists every environment variable', () => {
  const names = ['options', 'fixed-voters', 'api/lockmesh.env'];
  const page = names.map((name) => readFileSync(`docs/${name}.md`, 'utf8')).join('');
  expect(variables.filter((variable) => !page.includes(`\`${variable}\``))).toEqual([]);
});

test('without any environment variable, the error suggests LOCKMESH_DISCOVER first', () => {
  const read = () => optionsFromEnv({}, {});
  expect(read).toThrow(/^Neither .* is set\. Set LOCKMESH_DISCOVER/);
  expect(read).toThrow(ConfigError);
  expect(read).toThrow(expect.objectContaining({ field: 'LOCKMESH_VOTERS' }));
});
