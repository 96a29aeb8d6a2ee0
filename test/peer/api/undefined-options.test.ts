/**
 * Every call treats an option that is `undefined` as absent. The compiler checks that each option's
 * type accepts `undefined`, because the objects below set every option to it.
 */

import { Server } from 'node:http';
import { expect, test } from 'vitest';
import type { CampaignOptions, ElectOptions } from '../../../src/peer/api/election.ts';
import type {
  AcquireAnyOptions,
  AcquireOptions,
  TryAcquireOptions,
} from '../../../src/peer/api/lock.ts';
import type {
  ListenAddress,
  ListenServer,
  PeerLimits,
  PeerOptions,
  TlsOptions,
} from '../../../src/peer/api/options.ts';
import type { CloseOptions, ReadyOptions } from '../../../src/peer/api/peer.ts';
import type { PermitOptions, TryPermitOptions } from '../../../src/peer/api/semaphore.ts';
import type {
  SingletonOptions,
  StandingSingletonOptions,
} from '../../../src/peer/api/singleton.ts';
import type { LockRequestOptions, QueryOptions } from '../../../src/peer/api/web-locks.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { onePeer } from '../../support/world.ts';

/** All options of a call, each of them `undefined`. */
type Absent<Options> = { readonly [Name in keyof Options]-?: undefined };

const tries: Absent<TryAcquireOptions> = {
  linger: undefined,
  maxHold: undefined,
  mode: undefined,
  signal: undefined,
};
const waits: Absent<AcquireAnyOptions> = { ...tries, holding: undefined, timeout: undefined };
const acquires: Absent<AcquireOptions> = { ...waits, steal: undefined };
const requests: Absent<LockRequestOptions> = { ...acquires, ifAvailable: undefined };

const limits: Absent<PeerLimits> = {
  backlogBytesMax: undefined,
  claimsMax: undefined,
  electionsMax: undefined,
  endingsMax: undefined,
  entriesMax: undefined,
  idleResourcesMax: undefined,
  lookAhead: undefined,
  membersMax: undefined,
  recordBytesMax: undefined,
  recordsMax: undefined,
  strangersMax: undefined,
  traceBacklogBytesMax: undefined,
  traceFileBytesMax: undefined,
  waitersMax: undefined,
};

const peerOptions: Absent<PeerOptions> = {
  allowSteal: undefined,
  deadlockProbeAfter: undefined,
  discover: undefined,
  discoveryDelay: undefined,
  id: undefined,
  insecure: undefined,
  lease: undefined,
  linger: undefined,
  limits: undefined,
  listen: undefined,
  logger: undefined,
  maxClockAhead: undefined,
  maxClockDrift: undefined,
  members: undefined,
  mesh: undefined,
  prepareTimeout: undefined,
  queryScope: undefined,
  quorum: undefined,
  replicas: undefined,
  secret: undefined,
  stateFile: undefined,
  tls: undefined,
  trace: undefined,
  voters: undefined,
  zone: undefined,
  advertise: undefined,
};

function resolve(options: PeerOptions): unknown {
  return resolveOptions(options);
}

test('undefined peer options and limits resolve to the defaults', () => {
  expect(resolve(peerOptions)).toEqual(resolve({}));
  expect(resolve({ limits })).toEqual(resolve({}));
});

test('undefined fields in the listen and tls options count as absent', () => {
  const address: Absent<Omit<ListenAddress, 'port'>> = { host: undefined };
  const listen = { port: 7400 };
  expect(resolve({ insecure: true, listen: { ...listen, ...address } })).toEqual(
    resolve({ insecure: true, listen }),
  );
  const server: Absent<Omit<ListenServer, 'server'>> = { path: undefined };
  const own = { server: new Server() };
  expect(resolve({ insecure: true, listen: { ...own, ...server } })).toEqual(
    resolve({ insecure: true, listen: own }),
  );
  const authorities: Absent<Omit<TlsOptions, 'cert' | 'key'>> = { ca: undefined };
  const pem = '-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n';
  const tls = { cert: pem, key: pem };
  expect(resolve({ tls: { ...tls, ...authorities } })).toEqual(resolve({ tls }));
});

test('with undefined options, a lock is exclusive and held until released', async () => {
  const { peer } = await onePeer();
  const named = { name: 'x', mode: undefined };
  const locks = [
    await peer.acquire(named, acquires),
    await peer.acquireAny(['y'], waits),
    await peer.tryAcquire('z', tries),
    await peer.tryAcquireAny(['w'], tries),
  ];
  expect(locks.map((lock) => [lock?.name, lock?.mode])).toEqual([
    ['x', 'exclusive'],
    ['y', 'exclusive'],
    ['z', 'exclusive'],
    ['w', 'exclusive'],
  ]);
  expect(await peer.tryAcquire('x')).toBeNull();
  await peer.locks.request('v', requests, (lock) => expect(lock?.mode).toBe('exclusive'));
  await peer.close();
});

test('semaphores, elections and singletons treat undefined options as absent', async () => {
  const { peer } = await onePeer();
  const { mode: _, ...permitOptions } = waits;
  const permits: Absent<PermitOptions> = { ...permitOptions, holding: undefined };
  const { mode: __, ...tryPermitOptions } = tries;
  const tryPermits: Absent<TryPermitOptions> = tryPermitOptions;
  const semaphore = peer.semaphore('pool', 2);
  expect((await semaphore.acquire(permits)).held).toBe(true);
  expect((await semaphore.tryAcquire(tryPermits))?.held).toBe(true);

  const elect: Absent<ElectOptions> = { value: undefined };
  const campaign: Absent<CampaignOptions> = { signal: undefined };
  expect(await peer.elect('leader', elect).run(() => 'led', campaign)).toBe('led');

  const fire: Absent<Omit<SingletonOptions, 'per'>> = {
    maxHold: undefined,
    overlap: undefined,
    remember: undefined,
    timezone: undefined,
  };
  expect(await peer.singleton('nightly', () => 'done', { per: 60_000, ...fire })()).toBe('done');
  const always: Absent<Omit<StandingSingletonOptions, 'per'>> = {
    maxHold: undefined,
    overlap: undefined,
    remember: undefined,
  };
  const running = peer.singleton('poller', () => 'done', { per: 'always', ...always });
  await running.stop();
  await peer.close();
});

test('ready(), query() and close() treat undefined options as absent', async () => {
  const { peer } = await onePeer();
  const ready: Absent<ReadyOptions> = { signal: undefined };
  await peer.ready(ready);
  const query: Absent<QueryOptions> = { name: undefined, scope: undefined };
  expect(await peer.query(query)).toEqual(await peer.query());
  const close: Absent<CloseOptions> = { drain: undefined };
  await peer.close(close);
  expect(peer.status().state).toBe('closed');
});
