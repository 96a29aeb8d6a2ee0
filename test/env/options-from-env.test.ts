/** Options from the environment are complete, strict, and keep secrets out of errors. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { type Environment, optionsFromEnv } from '../../src/env/index.ts';
import { variables } from '../../src/env/variables.ts';
import { ConfigError, createPeer } from '../../src/peer/index.ts';
import { freePorts } from '../harness/free-ports.ts';
import { errorOf } from '../harness/waiting.ts';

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
  TLS_CA_FILE: 'test/peer/certificates/cert.pem',
  TLS_CERT_FILE: 'test/peer/certificates/cert.pem',
  TLS_KEY_FILE: 'test/peer/certificates/key.pem',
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
  [{ VOTERS: 'alone' }, { voters: undefined }],
])('reads %j', (env, options) => {
  expect(optionsFromEnv({}, prefixed({ ...voter, ...env }))).toMatchObject(options);
});

const noSecret = { SECRET: undefined };

// The last variable of a row is the wrong one.
test.each<[Environment, string]>([
  [{ LEASE: '5s' }, 'whole number from 100 to 3,600,000, received "5s"'],
  [{ LEASE: '0x1000' }, 'received "0x1000"'],
  [{ PREPARE_TIMEOUT: '6000' }, 'more than twice prepareTimeout'],
  [{ MEMBERS: 'yes' }, 'true or false'],
  [{ QUORUM: '1' }, 'with 3 voters, 2 to 3'],
  [{ LIMITS_CLAIMS_MAX: '0' }, 'from 1 to'],
  [{ ID: undefined }, 'set together with voters'],
  [{ ID: 'd' }, 'one of the voters'],
  [{ LISTEN_PORT: undefined }, 'other peers can reach'],
  [{ VOTERS: undefined }, 'not set'],
  [{ VOTERS: '' }, 'empty'],
  [{ VOTERS: 'a=ws://a,ws://me:hush@b?x=1' }, 'entry 2 must be id=url'],
  [{ VOTERS: 'a=http://me:hush@a' }, 'voters.a must be a url'],
  [{ VOTERS: 'a=ws://a,a=ws://b' }, 'a is listed twice'],
  [{ STATEFULSET_SIZE: '3', VOTERS: 'alone' }, 'LOCKMESH_STATEFULSET_SIZE is set, too'],
  [noSecret, 'accepts any client'],
  [{ SECRET: 'hush' }, 'a string of length 4'],
  [{ SECRET_FILE: 'x', SECRET }, 'LOCKMESH_SECRET_FILE is set, too'],
  [{ ...noSecret, SECRET_FILE: SECRET }, 'ENOENT'],
  [{ ...noSecret, SECRET_FILE: file('short', 'hush') }, 'a string of length 4'],
  [{ TLS_CA_FILE: file('empty', '') }, 'the file is empty'],
  [{ ...tls, TLS_KEY_FILE: file('key', 'hush') }, 'not PEM'],
  [{ ...tls, TLS_KEY_FILE: undefined }, 'tls.key must be'],
  [{ SECERT: SECRET }, 'Perhaps LOCKMESH_SECRET was'],
  [{ lease: '5000' }, 'Perhaps LOCKMESH_LEASE was'],
  [{ LEASE_MS: '5000' }, 'Perhaps LOCKMESH_LEASE was'],
  [{ PORT: '7400' }, 'Perhaps LOCKMESH_LISTEN_PORT was'],
  [{ TLS_KEY: SECRET }, 'Perhaps LOCKMESH_TLS_KEY_FILE was'],
  [{ PASSWORD: SECRET }, 'docs/options.md'],
])('refuses %j, names the variable and shows no secret', async (env, text) => {
  const read = async () => optionsFromEnv({}, prefixed({ ...voter, ...env }));
  const error = await errorOf(read());
  const field = Object.keys(prefixed(env)).at(-1);
  expect(error).toBeInstanceOf(ConfigError);
  expect(error).toMatchObject({ field, message: expect.stringContaining(text) });
  expect(String(error)).toContain(`Check ${field}: `);
  expect(inspect(error)).not.toContain('hush');
});

test('ignores the variables of Kubernetes, the commands and the simulator', () => {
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

test('a variable overrides only its own default', () => {
  const defaults = { id: 'a', lease: 200, limits: { lookAhead: 1 }, voters: { a: '' } };
  const options = optionsFromEnv(defaults, prefixed({ LEASE: '300', LIMITS_CLAIMS_MAX: '2' }));
  expect(options).toEqual({ ...defaults, lease: 300, limits: { claimsMax: 2, lookAhead: 1 } });
});

test('refuses variables in place of the defaults', () => {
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

test('a StatefulSet on a shared server needs the port, and takes the path', () => {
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
])('a StatefulSet refuses %s=%s', (name, text) => {
  const env = prefixed({ ...set, ID: 'pay-0', [name]: text });
  expect(() => optionsFromEnv({}, env)).toThrow(`Check LOCKMESH_${name}: `);
});

test('real peers link with certificates and secrets from files', async () => {
  const ports = await freePorts(2);
  const VOTERS = ports.map((port, at) => `${at}=wss://127.0.0.1:${port}`).join();
  const secrets = [{ SECRET }, { SECRET_FILE: file('secret', `old secret\r\n${SECRET}\r\n`) }];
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

test('docs/options.md has every variable', () => {
  const page = readFileSync('docs/options.md', 'utf8');
  expect(variables.filter((variable) => !page.includes(`\`${variable}\``))).toEqual([]);
});
