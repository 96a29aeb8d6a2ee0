/**
 * Invalid arguments for every API call. Each call fails with a TypeError that states what it
 * received and what it expects, and makes no claim.
 */

import { expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { onePeer, openPeer, World } from '../../support/world.ts';

/** A call with arguments that no type allows. */
type Call = (peer: MeshPeer, ...args: unknown[]) => unknown;

/** The arguments of a call, and part of the expected error message. */
type Row = readonly [args: readonly unknown[], why: string];

const noop = (): void => {};

/** Too long for a name. */
const long: string = 'é'.repeat(513);

/** Values that are invalid as a single lock name, with the expected message. */
const badNames: readonly Row[] = [
  [[undefined], 'must be a string, received undefined'],
  [[null], 'must be a string, received null'],
  [[42], 'must be a string, received 42'],
  [[42n], 'must be a string, received 42n'],
  [[['x', 'y']], 'must be a string, received an array of length 2'],
  [[{ name: 'x' }], 'must be a string, received an object'],
  [[''], 'bytes in UTF-8, received 0'],
  [[long], 'bytes in UTF-8, received 1026'],
  [['\ud800'], 'must not contain lone surrogates'],
  [['\uFEFFx'], 'must not begin with a byte order mark'],
];

function withMore(rows: readonly Row[], ...more: unknown[]): readonly Row[] {
  return rows.map(([args, why]) => [[...args, ...more], why]);
}

function callOf(name: keyof MeshPeer): Call {
  return (peer, ...args) => Reflect.apply(peer[name] as () => unknown, peer, args);
}

/** Tests that the call returns a rejected promise for each row. */
function testRejected(name: string, call: Call, rows: readonly Row[]): void {
  test.each(rows)(`${name} rejects %o: %s`, async (args, why) => {
    const { peer } = await onePeer();
    const asked = Promise.resolve(call(peer, ...args));
    asked.catch(noop);
    // The core received no request, and the peer is still open.
    expect(peer.status()).toMatchObject(untouched);
    await expect(asked).rejects.toThrow(TypeError);
    await expect(asked).rejects.toThrow(why);
    await expect(asked).rejects.toThrow(wording);
    expect(peer.status()).toMatchObject(untouched);
  });
}

/** Tests that the call throws synchronously for each row. */
function testThrown(name: string, call: Call, rows: readonly Row[]): void {
  test.each(rows)(`${name} throws for %o: %s`, async (args, why) => {
    const { peer } = await onePeer();
    const make = (): unknown => call(peer, ...args);
    expect(make).toThrow(TypeError);
    expect(make).toThrow(why);
    expect(make).toThrow(wording);
    expect(peer.status()).toMatchObject(untouched);
  });
}

const untouched = Object.freeze({ pending: 0, held: 0, state: 'ready' });
const wording = /^Cannot [a-z]+( [a-z]+)*: /;

const byId = { per: 'id', remember: 10_000 } as const;
const always = { per: 'always' } as const;

const runOf: Call = (peer, ...args) => {
  const election = peer.elect('x');
  return Reflect.apply(election.run, election, args);
};

const onOf: Call = (peer, ...args) => {
  const election = peer.elect('x');
  return Reflect.apply(election.on, election, args);
};

const badQueries: readonly Row[] = [
  [[{ scope: 'world' }], `the "scope" option must be 'local' or 'mesh', received "world"`],
  ...badNames.slice(1).map(([[name], why]): Row => [[{ name }], why]),
  [[{ name: '' }], 'Cannot query: a name must be 1 to 1024 bytes in UTF-8, received 0'],
  [[5], 'Cannot query: options must be an object, received 5'],
  [[{ scope: null }], `Cannot query: the "scope" option must be 'local' or 'mesh', received null`],
  [[{ scop: 'mesh' }], 'unknown option "scop". Did you mean scope? Valid options: name, scope'],
];

testRejected('query', callOf('query'), badQueries);
testRejected('locks.query', (peer, options) => peer.locks.query(options as object), badQueries);

testRejected('election.run', runOf, [
  [[], 'Cannot run: the "work" argument must be a function, received undefined'],
  [[noop, 5], 'Cannot run: options must be an object, received 5'],
  [[noop, { signals: [] }], 'unknown option "signals". Did you mean signal? Valid options: signal'],
  [
    [noop, { signal: {} }],
    'Cannot run: the "signal" option must be an AbortSignal, received an object',
  ],
]);

testRejected('a singleton call', (peer, at) => peer.singleton('x', noop, byId)(at as number), [
  ...[[], [noop], [{ currentRun: noop }]].map(
    (args): Row => [
      args,
      "Cannot run: with per: 'id', each call must pass a string or a date. For a job that runs " +
        'by the clock, set "per" to its cron expression or interval',
    ],
  ),
  [
    [null],
    'Cannot run: invalid "fire" argument (received null). Pass a Date, a timestamp in ' +
      'milliseconds, a string, or an object with a date property',
  ],
  [[Number.NaN], 'invalid "fire" argument (received NaN)'],
  [[new Date(Number.NaN)], 'the "fire" argument must be a valid date, received Invalid Date'],
  [[{}], 'invalid "fire" argument (received an object)'],
  [[{ date: 5n }], 'invalid "fire" argument (received an object)'],
  [
    ['\ud800'],
    'Cannot run: the combined job name and occurrence ID must not contain lone surrogates, ' +
      'received "x@',
  ],
  [
    ['y'.repeat(1_023)],
    'the combined job name and occurrence ID must be 1 to 1024 bytes in UTF-8, received 1025',
  ],
]);

testRejected(
  'shouldRun',
  (peer, ...args) => Reflect.apply(peer.runCoordinator().shouldRun, undefined, args),
  [
    ...withMore(badNames, 5_000),
    [[undefined, 5_000], 'Cannot run: key must be a string, received undefined'],
    [['y'.repeat(1_020), 5_000], 'key must be 1 to 1019 bytes in UTF-8, received 1020'],
    [
      ['job'],
      'Cannot run: ttlMs must be a non-negative number of milliseconds, received undefined',
    ],
    [
      ['job', Number.NaN],
      'Cannot run: ttlMs must be a non-negative number of milliseconds, received NaN',
    ],
    [['job', '5'], 'Cannot run: ttlMs must be a non-negative number of milliseconds, received "5"'],
    [['job', -1], 'Cannot run: ttlMs must be a non-negative number of milliseconds, received -1'],
  ],
);

testRejected('ready', callOf('ready'), [
  [[5], 'Cannot wait until ready: options must be an object, received 5'],
  [[{ timeout: 5 }], 'Cannot wait until ready: unknown option "timeout". Valid options: signal'],
  [
    [{ signal: {} }],
    'Cannot wait until ready: the "signal" option must be an AbortSignal, received an object',
  ],
]);

testRejected('close', callOf('close'), [
  [[5], 'Cannot close: options must be an object, received 5'],
  [[{ drian: 5 }], 'unknown option "drian". Did you mean drain? Valid options: drain'],
  [
    [{ drain: Number.NaN }],
    'Cannot close: the "drain" option must be a non-negative number of milliseconds, received NaN',
  ],
  [
    [{ drain: -1 }],
    'Cannot close: the "drain" option must be a non-negative number of milliseconds, received -1',
  ],
  [
    [{ drain: '5' }],
    'Cannot close: the "drain" option must be a non-negative number of milliseconds, ' +
      'received "5"',
  ],
]);

testThrown('semaphore', callOf('semaphore'), [
  ...withMore(badNames, 3),
  [[long, 3], 'Cannot create a semaphore: the name must be 1 to 1021 bytes in UTF-8, rec'],
  ...[undefined, null, Number.NaN, Number.POSITIVE_INFINITY, -1, 0, 1.5, 1_025].map(
    (permits): Row => {
      const why = `the number of permits must be an integer from 1 to 1024, received ${permits}`;
      return [['x', permits], `Cannot create a semaphore: ${why}`];
    },
  ),
  [['x', '3'], 'the number of permits must be an integer from 1 to 1024, received "3"'],
  [['x'.repeat(1_020), 1_024], 'the name must be 1 to 1019 bytes in UTF-8, received 1020'],
]);

testThrown('elect', callOf('elect'), [
  ...badNames.map(([args, why]): Row => [args, why]),
  [[''], 'Cannot elect: a name must be 1 to 1024 bytes'],
  [['x', null], 'Cannot elect: options must be an object, received null'],
  [['x', { valu: 'y' }], 'unknown option "valu". Did you mean value? Valid options: value'],
  [['x', { value: 5 }], 'Cannot elect: the "value" option must be a string, received 5'],
  [['x', { value: null }], 'Cannot elect: the "value" option must be a string, received null'],
  [
    ['x', { value: '\uFEFFx' }],
    'Cannot elect: the "value" option must not begin with a byte order mark',
  ],
  [['x', { value: long }], 'the "value" option must be at most 1024 bytes in UTF-8, received 1026'],
  [['x', { value: '\ud800' }], 'Cannot elect: the "value" option must not contain lone surrogates'],
]);

testThrown('election.on', onOf, [
  [['changes', noop], 'Cannot listen: unknown event "changes". Valid events: change'],
  [['change', 5], 'Cannot listen for change: the listener must be a function, received 5'],
]);

testThrown('election.once', (peer, listener) => peer.elect('x').once('change', listener as never), [
  [[5], 'Cannot listen for change: the listener must be a function, received 5'],
]);

const perRule =
  'Cannot create a singleton: the "per" option must say what an occurrence is. For a cron ' +
  "scheduler, write its expression: { per: '0 3 * * *' }. For a timer, write its interval in ms, " +
  'which must be whole seconds: { per: 60_000 }. For IDs or exact dates, write ' +
  "{ per: 'id', remember: 3_600_000 }. For a worker, write { per: 'always' }";

testThrown('singleton', callOf('singleton'), [
  ...withMore(badNames, noop, byId),
  ...withMore(badNames, noop, always),
  [['', noop, byId], 'Cannot create a singleton: a name must be 1 to 992 bytes in UTF-8'],
  [['x'.repeat(993), noop, byId], '1 to 992 bytes in UTF-8, received 993'],
  [['', noop, always], 'Cannot create a singleton: a name must be 1 to 1024 bytes in UTF-8'],
  [['x', 5, always], 'the "work" argument must be a function, received 5'],
  [['x', 5, byId], 'the "work" argument must be a function, received 5'],
  [['x', noop], `${perRule}, received undefined`],
  ...['fire', 'ID', '60000', 1_500, 60, 0, -1_000, null].map(
    (per): Row => [['x', noop, { per }], `${perRule}, received ${JSON.stringify(per)}`],
  ),
  [
    ['x', noop, { per: 'id' }],
    `with per: 'id', the "remember" option must say how many milliseconds after the first call ` +
      'a duplicate can arrive, received undefined',
  ],
  [
    ['x', noop, { ...byId, timezone: 'UTC' }],
    'the "timezone" option needs a cron expression in "per", received "UTC"',
  ],
  [
    ['x', noop, { per: 60_000, timezone: 'UTC' }],
    'the "timezone" option ("UTC") can only be used with a cron expression, not with an interval',
  ],
  [
    ['x', noop, { per: '0 3 1 * MON' }],
    'Cannot create a singleton: "0 3 1 * MON" is ambiguous. Schedulers disagree on whether the ' +
      'day of the month and the weekday must both match. Write "0 3 1 * +MON" to require both, ' +
      'as in node-cron. To accept either, use two jobs, "0 3 1 * *" and "0 3 * * MON"',
  ],
  [['x', noop, { per: '0 9-5 * * *' }], 'is ambiguous. The hours may be on a 12-hour clock'],
  [['x', noop, { ...byId, remembr: 5 }], '"remembr". Did you mean remember?'],
  [
    ['x', noop, { ...byId, remember: -1 }],
    'the "remember" option must be a non-negative number of milliseconds, received',
  ],
  [
    ['x', noop, { ...byId, remember: Number.NaN }],
    'the "remember" option must be a non-negative number of milliseconds',
  ],
  [['x', noop, { ...byId, remember: null }], 'milliseconds, received null'],
  [
    ['x', noop, { ...always, remember: 5 }],
    `the "remember" option is not allowed with per: 'always', which takes no other options`,
  ],
]);

testThrown('on', callOf('on'), [
  [['closed', noop], 'Valid events: close, configuration, lost, ready, unready, voter, warning'],
  [['lost', 5], 'Cannot listen for lost: the listener must be a function, received 5'],
]);

test('a name of maximum length leaves room for the names derived from it', async () => {
  const { peer } = await onePeer();
  const job = peer.singleton('x'.repeat(992), ({ name }) => name.length, byId);
  expect(await job(-Number.MAX_VALUE)).toBe(1_017);
  expect(await peer.semaphore('x'.repeat(1_021), 32).acquire()).toMatchObject({ slot: 0 });
  expect(await peer.runCoordinator().shouldRun('x'.repeat(1_019), 0)).toBe(true);
});

/** Invalid requests for calls that also accept an array of names, or a name with a mode. */
const badRequests: readonly Row[] = [
  ...badNames.filter(([[name]]) => !(Array.isArray(name) || typeof name === 'object')),
  [[null], 'a name must be a string, received null'],
  [[{}], 'a name must be a string, received undefined'],
  [[{ name: 5 }], 'a name must be a string, received 5'],
  [[[]], 'a request must contain 1 to 256 names, received 0'],
  [
    [Array.from({ length: 257 }, (_, at) => `n${at}`)],
    'a request must contain 1 to 256 names, received 257. Either use fewer, coarser-grained ' +
      'locks, or sort the names and acquire them in batches of up to 256. If you use batches, ' +
      'set the "holding" option of each call to the locks that you have already acquired',
  ],
  [[['x', ['y']]], 'a name must be a string, received an array of length 1'],
  // biome-ignore lint/suspicious/noSparseArray: the hole is the invalid input under test
  [[['x', , 'y']], 'a name must be a string, received undefined'],
  [
    [['x', { name: 'x', mode: 'shared' }]],
    '"x" is listed as both exclusive and shared. Use one mode per name',
  ],
  [[{ name: 'x', mode: 'Shared' }], `mode must be 'exclusive' or 'shared', received "Shared"`],
  [[['x', { name: 'y', mode: null }]], `mode must be 'exclusive' or 'shared', received null`],
  [
    [{ nam: 'x' }],
    'unknown property "nam" in a request. Did you mean name? Valid properties: mode, name',
  ],
  [[{ name: 'x', modes: 'shared' }], 'unknown property "modes" in a request. Did you mean mode?'],
  [[{ name: 'x', steal: true }], '"steal" in a request. Move it to the options argument'],
  [[['y', { name: 'x', timeout: 0 }]], '"timeout" in a request. Move it to the options argument'],
  [
    [{ name: 'x', colour: 'red' }],
    'unknown property "colour" in a request. Valid properties: mode, name',
  ],
];

/** Invalid values for the options that all acquire and try calls share. */
const badTryOptions: readonly Row[] = [
  [['x', 5], 'options must be an object, received 5'],
  [['x', null], 'options must be an object, received null'],
  [['x', ['shared']], 'options must be an object, received an array of length 1'],
  [['x', { maxhold: 5 }], 'unknown option "maxhold". Did you mean maxHold?'],
  [['x', { mode: 'write' }], `mode must be 'exclusive' or 'shared', received "write"`],
  [['x', { mode: null }], `mode must be 'exclusive' or 'shared', received null`],
  [
    ['x', { linger: -1 }],
    'the "linger" option must be a non-negative number of milliseconds, received -1',
  ],
  [
    ['x', { linger: Number.NaN }],
    'the "linger" option must be a non-negative number of milliseconds, received NaN',
  ],
  [
    ['x', { linger: '5' }],
    'Cannot acquire: the "linger" option must be a non-negative number of milliseconds, ' +
      'received "5"',
  ],
  [['x', { maxHold: 0 }], 'maxHold must be a positive number of milliseconds, received 0'],
  [['x', { maxHold: '9' }], 'maxHold must be a positive number of milliseconds, received "9"'],
  [['x', { signal: {} }], 'the "signal" option must be an AbortSignal, received an object'],
  [['x', { signal: null }], 'the "signal" option must be an AbortSignal, received null'],
];

const badTimeouts: readonly Row[] = [-1, Number.NaN, '5', null, 5n].map((timeout) => [
  ['x', { timeout }],
  `the "timeout" option must be a non-negative number of milliseconds, received ${
    typeof timeout === 'string' ? `"${timeout}"` : timeout
  }`,
]);

const badHoldings: readonly Row[] = [
  [['x', { holding: 'y' }], 'the "holding" option must be an array of locks, received "y"'],
  [
    ['x', { holding: ['y'] }],
    'the "holding" option must contain only locks acquired by this peer, received "y"',
  ],
  [
    ['x', { holding: [{ held: true }] }],
    'the "holding" option must contain only locks acquired by this peer, received an object',
  ],
];

const badSteals: readonly Row[] = [
  [['x', { steal: 1 }], 'the "steal" option must be true or false, received 1'],
  [['x', { steal: null }], 'the "steal" option must be true or false, received null'],
  [
    ['x', { steal: true }],
    'the "steal" option requires allowSteal: true on every peer in the mesh',
  ],
];

const badAlternatives: readonly Row[] = [
  [['x'], 'the lock names must be an array, received "x"'],
  [[{ name: 'x' }], 'the lock names must be an array, received an object'],
  [[new Set(['x'])], 'the lock names must be an array, received an object'],
  [[[]], 'the array must contain 1 to 32 lock names, received 0'],
  [[Array.from({ length: 33 }, (_, at) => `n${at}`)], 'the array must contain 1 to 32 lock names'],
  [[['x', 5]], 'a name must be a string, received 5'],
  [[['x', { name: 'y', maxHold: 5 }]], '"maxHold" in a request. Move it to the options argument'],
  [[['x'], { steal: true }], 'unknown option "steal"'],
];

/** Adapts rows for a single lock to the calls that take an array of names. */
function ofAny(rows: readonly Row[]): readonly Row[] {
  return rows.map(([[name, options], why]) => [[[name], options], why]);
}

/** Adapts rows for a single lock to a semaphore, whose calls take no name and no mode. */
function ofPermit(rows: readonly Row[]): readonly Row[] {
  const isMode = ([[, options]]: Row): boolean => Object.hasOwn(Object(options), 'mode');
  return rows.filter((row) => !isMode(row)).map(([[, options], why]) => [[options], why]);
}

const noMode: Row = [
  [{ mode: 'shared' }],
  'the "mode" option must be omitted for a semaphore, received "shared"',
];

testRejected('acquire', callOf('acquire'), [
  ...[badRequests, badTryOptions, badTimeouts, badHoldings, badSteals].flat(),
  [['x', { timout: 5 }], 'unknown option "timout". Did you mean timeout?'],
  [['x', { ifAvailable: true }], 'unknown option "ifAvailable"'],
]);

testRejected('tryAcquire', callOf('tryAcquire'), [
  ...badRequests,
  ...badTryOptions,
  [['x', { timeout: 0 }], 'unknown option "timeout". Valid options: linger, maxHold, mode, signal'],
  [['x', { steal: true }], 'unknown option "steal"'],
  [['x', { holding: [] }], 'unknown option "holding"'],
]);

testRejected(
  'acquireAny',
  callOf('acquireAny'),
  [badAlternatives, ofAny(badTryOptions), ofAny(badTimeouts)].flat(),
);

testRejected('tryAcquireAny', callOf('tryAcquireAny'), [
  ...badAlternatives,
  ...ofAny(badTryOptions),
  [[['x'], { timeout: 5 }], 'unknown option "timeout"'],
]);

testRejected(
  'semaphore.acquire',
  (peer, options) => peer.semaphore('x', 3).acquire(options as object),
  [
    noMode,
    ...ofPermit([...badTryOptions, ...badTimeouts]),
    [[{ steal: true }], 'unknown option "steal"'],
    [[{ permits: 2 }], 'unknown option "permits"'],
  ],
);

testRejected(
  'semaphore.request',
  (peer, ...args) => {
    const semaphore = peer.semaphore('x', 3);
    return Reflect.apply(semaphore.request, semaphore, args);
  },
  [
    ...[noMode, ...ofPermit([...badTryOptions, ...badTimeouts])].map(([args, why]): Row => {
      return [[noop, ...args], why];
    }),
    [[], 'the first argument must be a function'],
    [[{ timeout: 50 }, noop], 'as in request(callback, options), received an object'],
    [[noop, { timout: 1 }], 'unknown option "timout"'],
    [[noop, 5_000], 'received 5000'],
    [[noop, { ifAvailable: true }], 'unknown option "ifAvailable"'],
  ],
);

testRejected(
  'semaphore.tryAcquire',
  (peer, options) => peer.semaphore('x', 3).tryAcquire(options as object),
  [noMode, ...ofPermit(badTryOptions), [[{ timeout: 5 }], '"timeout"']],
);

testRejected(
  'locks.request',
  (peer, ...args) => Reflect.apply(peer.locks.request, peer.locks, args),
  [
    ...withMore(badNames, noop),
    [['x'], 'the last argument must be a function, received undefined'],
    [['x', {}, 'y'], 'the last argument must be a function, received "y"'],
    [['x', 5, noop], 'options must be an object, received 5'],
    [['x', { mode: 'write' }, noop], `mode must be 'exclusive' or 'shared', received "write"`],
    [['x', { mode: null }, noop], `mode must be 'exclusive' or 'shared', received null`],
    [['x', { signal: null }, noop], 'the "signal" option must be an AbortSignal, received null'],
    [
      ['x', { timeout: -1 }, noop],
      'the "timeout" option must be a non-negative number of milliseconds, received -1',
    ],
    [
      ['x', { timeout: '5', ifAvailable: true }, noop],
      'the "timeout" option must be a non-negative number of milliseconds',
    ],
    ...withMore(badHoldings, noop),
    [
      ['x', { linger: -1 }, noop],
      'the "linger" option must be a non-negative number of milliseconds, received -1',
    ],
    [['x', { maxHold: 0 }, noop], 'maxHold must be a positive number of milliseconds, received 0'],
  ],
);

test.each([
  [
    'timeout: 0',
    'x',
    { timeout: 0 },
    'the "steal" option cannot be combined with ifAvailable or timeout: 0',
  ],
  [
    'a shared mode',
    'x',
    { mode: 'shared' },
    'the "steal" option cannot be used with a shared lock',
  ],
  [
    'one shared name among several',
    ['y', { name: 'x', mode: 'shared' }],
    {},
    'the "steal" option cannot be used with a shared lock',
  ],
])('acquire() with steal rejects when combined with %s', async (_, request, options, why) => {
  const peer = await openPeer(new World(), { allowSteal: true });
  const asked = callOf('acquire')(peer, request, { ...options, steal: true });
  await expect(asked).rejects.toThrow(TypeError);
  await expect(asked).rejects.toThrow(`Cannot acquire: ${why}`);
});

test('the holding option rejects locks of other peers, and accepts released locks', async () => {
  const [peer, other] = [await openPeer(new World()), await openPeer(new World())];
  const holding: Lock[] = [await other.acquire('x')];
  await expect(peer.acquire('y', { holding })).rejects.toThrow(
    'the "holding" option must contain only locks acquired by this peer, ' +
      'received a lock from a different peer',
  );
  const ended = await peer.acquire('x');
  await ended.release();
  expect((await peer.acquire('x', { holding: [ended] })).held).toBe(true);
});

test.each([
  ['an object', new (class ObjectId extends Uint8Array {})(12)],
  ['a promise', Promise.resolve('42')],
])('%s as a lock name gets the advice to pass a string', async (received, name) => {
  const { peer } = await onePeer();
  await expect(peer.acquire(name)).rejects.toThrow(`must be a string, received ${received}`);
});

// Some builds of Node have no Temporal.
test.runIf('Temporal' in globalThis)('a Temporal value is named by its type', async () => {
  const { peer } = await onePeer();
  const timeout = Temporal.Duration.from({ seconds: 5 });
  await expect(peer.acquire('x', { timeout })).rejects.toThrow('received a Temporal.Duration');
  const job = () => peer.schedule('x', Temporal.PlainTime.from('03:00'), () => {});
  expect(job).toThrow('a Temporal.PlainTime');
});
