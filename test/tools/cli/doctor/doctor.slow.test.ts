/**
 * Each test causes a fault in real processes, and the built CLI must find it. Most tests then fix
 * the fault.
 */

import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test as base, describe, expect } from 'vitest';
import { DoctorMesh, leaseMs } from '../../../support/doctor/doctor-mesh.ts';

const test = base.extend<{ mesh: DoctorMesh }>({
  mesh: async ({ task: _ }, use) => {
    const mesh = await DoctorMesh.create();
    await use(mesh);
    await mesh.close();
  },
});

describe.concurrent('lockmesh doctor', { timeout: 120_000 }, () => {
  test('finds nothing in a healthy mesh, also after a rolling restart', async ({ mesh }) => {
    mesh.options = { members: true };
    await mesh.startReady('a', 'b', 'c', 'member');
    expect(await mesh.doctor('--secret', 'a mistyped secret')).toMatchObject({ exitCode: 3 });
    await mesh.finds();
    for (const id of ['a', 'b', 'c', 'member']) {
      await mesh.restart(id);
      await mesh.processOf(id).dispatch('ready');
    }
    await mesh.finds();
    const { stdout } = await mesh.doctor();
    expect(stdout).toMatch(/^No problems found\. 4 of 4 peers responded\.\n\n(✓ .*\n)+$/);
  });

  test('finds stopped voters, and puts a missing quorum first', async ({ mesh }) => {
    await mesh.startReady('a', 'b', 'c');
    await mesh.crash('c');
    await mesh.finds([
      '✕ unreachable c',
      'what',
      `connections are refused at 127.0.0.1:${mesh.portOf('c')}`,
    ]);
    const [fault] = await mesh.finds(['✕ unreachable c', 'why', 'a and b cannot get votes']);
    const { stdout } = await mesh.doctor();
    expect(stdout).toContain(`\n  ${fault?.why}\n  ${fault?.mend}\n`);
    expect(stdout).toContain('? c did not respond');
    expect(stdout).not.toContain('✓');
    await mesh.crash('b');
    await mesh.finds('✕ no-quorum', '✕ unreachable b', '✕ unreachable c');
    await mesh.startReady('b', 'c');
    await mesh.finds();
  });

  test('finds a port that is reachable in only one direction', async ({ mesh }) => {
    await mesh.startReady('a', 'b');
    await mesh.start('c', { options: { listen: { host: '127.0.0.1', port: mesh.sparePort } } });
    await mesh.finds(['! one-way c', 'what', `a and b cannot open a new connection to c`]);
    await mesh.restart('c');
    await mesh.finds();
  });

  test.for([
    ['secret', { secret: 'another secret' }, 'has a different secret'],
    ['options', { mesh: 'other' }, '"mesh" option is other on c, but lockmesh on a and b'],
  ] as const)('finds a voter with mismatched %s: %j', async ([code, options, what], { mesh }) => {
    await mesh.startReady('a', 'b');
    await mesh.start('c', { options });
    await mesh.finds([`✕ ${code} c`, 'what', what]);
    await mesh.restart('c');
    await mesh.finds();
  });

  test('finds a voter with a different lease, which still votes', async ({ mesh }) => {
    await mesh.startReady('a', 'b');
    await mesh.start('c', { options: { lease: 5_000 } });
    await mesh.finds([
      '! options c',
      'what',
      RegExp(`^The "lease" option is 5000 on c, but ${leaseMs} in the active configuration.$`),
    ]);
    await mesh.restart('c');
    await mesh.finds();
  });

  test('finds a voter with a different voters option', async ({ mesh }) => {
    await mesh.startReady('a', 'b');
    const voters = { ...mesh.voters, d: `ws://127.0.0.1:${mesh.sparePort}` };
    await mesh.start('c', { options: { voters } });
    await mesh.finds([
      '! options c',
      'what',
      '"voters" option is [a b c d] on c, but [a b c] in the active configuration',
    ]);
    await mesh.finds(['! options c', 'mend', /c is process \d+/]);
    await mesh.restart('c');
    await mesh.finds();
  });

  test('blames the queried voter if it differs from all others', async ({ mesh }) => {
    await mesh.startReady('b', 'c');
    await mesh.start('a', { options: { mesh: 'other' } });
    await mesh.finds('✕ no-quorum', [
      '✕ options a',
      'mend',
      /^Restart a with mesh set to lockmesh\.$/,
    ]);
    await mesh.finds('✕ no-quorum', ['✕ options a', 'why', /a is process \d+/]);
  });

  test('finds a wss URL for a voter without TLS', async ({ mesh }) => {
    await mesh.startReady('a', 'c');
    const voters = { ...mesh.voters, c: `wss://127.0.0.1:${mesh.portOf('c')}` };
    await mesh.start('b', { options: { voters } });
    await mesh.finds(['! certificate c', 'what', 'from b to c']);
  });

  test('finds a member with a different secret', async ({ mesh }) => {
    mesh.options = { members: true };
    await mesh.startReady('a', 'b', 'c');
    await mesh.start('cron', { options: { secret: 'another secret' } });
    await mesh.finds(['✕ secret cron', 'why', '127.0.0.1']);
    expect((await mesh.doctor()).stdout).toContain('3 of 4 peers responded');
    await mesh.restart('cron');
    await mesh.finds();
  });

  test('finds a member that is refused because of membersMax', async ({ mesh }) => {
    mesh.options = { members: true, limits: { membersMax: 1 } };
    await mesh.startReady('a', 'b', 'c', 'first');
    await mesh.start('second');
    await mesh.finds(['✕ refused second', 'mend', 'limits.membersMax']);
  });

  test('finds two processes with one id', async ({ mesh }) => {
    await mesh.startReady('a', 'b', 'c');
    const first = mesh.processOf('c');
    await mesh.start('c', { options: { listen: { host: '127.0.0.1', port: mesh.sparePort } } });
    await mesh.finds(['✕ duplicate-id c', 'what', /127\.0\.0\.1:\d+ and 127\.0\.0\.1:\d+/]);
    await mesh.crash('c');
    await first.kill();
    await mesh.start('c');
    await mesh.finds();
  });

  test.for([
    ['a', 270_000, '!', '4 min ahead'],
    ['b', -270_000, '!', '4 min behind'],
  ] as const)('finds the clock of %s off by %d ms', async ([id, ms, sign, what], { mesh }) => {
    await mesh.start(id, { clockAheadMs: ms });
    await mesh.startReady(...['a', 'b', 'c'].filter((other) => other !== id));
    await mesh.finds([`${sign} clock ${id}`, 'what', what]);
    await mesh.restart(id);
    await mesh.finds();
  });

  test('finds a clock so far ahead that the voters close the link', async ({ mesh }) => {
    await mesh.startReady('a', 'b');
    await mesh.start('c', { clockAheadMs: 7_230_000 });
    await mesh.finds(['✕ clock c', 'what', /ahead of the clock on a and b.*maxClockAhead/]);
  });

  test('finds a web server at the url of a voter', async ({ mesh, onTestFinished }) => {
    const server = createServer((_, response) => response.end('Welcome'));
    onTestFinished(() => void server.close());
    await once(server.listen(mesh.portOf('c'), '127.0.0.1'), 'listening');
    await mesh.startReady('a', 'b');
    await mesh.finds(['✕ wrong-address c', 'what', 'a web server responded with HTTP 200']);
    server.close();
    await mesh.start('c');
    await mesh.finds();
  });

  test('finds a URL that leads to the wrong voter', async ({ mesh }) => {
    await mesh.startReady('a', 'c');
    await mesh.start('b', {
      options: { voters: { ...mesh.voters, c: `ws://localhost:${mesh.portOf('a')}` } },
    });
    await mesh.finds(['! wrong-address c', 'mend', 'on b']);
    await mesh.restart('b');
    await mesh.finds();
  });

  test('finds a mesh of two voters', async ({ mesh }) => {
    const { c: _, ...voters } = mesh.voters;
    mesh.options = { voters };
    await mesh.startReady('a', 'b');
    await mesh.finds(['! two-voters', 'mend', 'third voter']);
  });

  test('finds an event loop that was blocked', async ({ mesh }) => {
    await mesh.startReady('a', 'b', 'c');
    await mesh.processOf('b').dispatch('acquire');
    await mesh.processOf('b').dispatch('block', 1.5 * leaseMs);
    await mesh.finds(['! stall b', 'why', 'lost 1 lock']);
    await mesh.restart('b');
    await mesh.finds();
  });

  test('finds an event loop that is still blocked', async ({ mesh }) => {
    await mesh.startReady('a', 'b', 'c');
    mesh.processOf('b').post('block', 120_000);
    await mesh.finds(['✕ unreachable b', 'mend', 'event loop']);
  });

  test('finds a state file that cannot be written', async ({ mesh }) => {
    const place = join(mesh.folder, 'state');
    const stateFile = join(place, 'lock.state');
    await mesh.start('c', { options: { stateFile } });
    await mesh.startReady('a', 'b');
    await mesh.finds();
    // Replace the directory with a file, so that even root cannot write into it.
    rmSync(place, { recursive: true });
    writeFileSync(place, '');
    await mesh.processOf('a').dispatch('acquire');
    await mesh.finds(['✕ state-file c', 'what', stateFile]);
    rmSync(place);
    await mesh.finds();
    expect(readFileSync(stateFile, 'utf8')).not.toBe('');
  });

  test.for([
    [4, 'mend', 'Upgrade lockmesh on c to 0.9.0 first.'],
    [7, 'what', 'is too old. Upgrade all old instances to lockmesh 0.9.0 first'],
  ] as const)('finds a voter that has only protocol %d', async ([version, key, text], { mesh }) => {
    await mesh.startReady('a', 'b');
    await mesh.start('c', { library: mesh.libraryOfProtocol(version) });
    await mesh.finds(['✕ version c', key, text]);
    await mesh.restart('c');
    await mesh.finds();
  });
});
