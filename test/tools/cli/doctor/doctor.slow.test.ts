/** Each fault is seeded in real processes, found by the built command, and mended. */

import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test as base, describe, expect } from 'vitest';
import { leaseMs, Ward } from '../../../support/doctor/doctor-mesh.ts';

const test = base.extend<{ ward: Ward }>({
  ward: async ({ task: _ }, use) => {
    const ward = await Ward.create();
    await use(ward);
    await ward.close();
  },
});

describe.concurrent('lockmesh doctor', { timeout: 120_000 }, () => {
  test('finds nothing in a healthy mesh, also after a rolling restart', async ({ ward }) => {
    ward.options = { members: true };
    await ward.startReady('a', 'b', 'c', 'member');
    expect(await ward.doctor('--secret', 'a mistyped secret')).toMatchObject({ exitCode: 3 });
    await ward.finds();
    for (const id of ['a', 'b', 'c', 'member']) {
      await ward.restart(id);
      await ward.processOf(id).tell('ready');
    }
    await ward.finds();
    const { stdout } = await ward.doctor();
    expect(stdout).toMatch(/^Nothing to mend\. 4 of 4 peers answered\.\n\n(✓ .*\n)+$/);
  });

  test('finds stopped voters, and puts a missing quorum first', async ({ ward }) => {
    await ward.startReady('a', 'b', 'c');
    await ward.crash('c');
    await ward.finds([
      '✕ unreachable c',
      'what',
      `nothing listens on 127.0.0.1:${ward.portOf('c')}`,
    ]);
    const [fault] = await ward.finds(['✕ unreachable c', 'why', 'a and b cannot get votes']);
    const { stdout } = await ward.doctor();
    expect(stdout).toContain(`\n  ${fault?.why}\n  ${fault?.mend}\n`);
    expect(stdout).toContain('? c did not answer');
    expect(stdout).not.toContain('✓');
    await ward.crash('b');
    await ward.finds('✕ no-quorum', '✕ unreachable b', '✕ unreachable c');
    await ward.startReady('b', 'c');
    await ward.finds();
  });

  test('finds a port that is closed one way', async ({ ward }) => {
    await ward.startReady('a', 'b');
    await ward.start('c', { options: { listen: { host: '127.0.0.1', port: ward.sparePort } } });
    await ward.finds(['! one-way c', 'what', `a and b cannot connect to c`]);
    await ward.restart('c');
    await ward.finds();
  });

  test.for([
    ['secret', { secret: 'another secret' }, 'has another secret'],
    ['options', { mesh: 'other' }, 'mesh is other on c, and lockmesh on a and b'],
  ] as const)('finds a voter with other %s: %j', async ([code, options, what], { ward }) => {
    await ward.startReady('a', 'b');
    await ward.start('c', { options });
    await ward.finds([`✕ ${code} c`, 'what', what]);
    await ward.restart('c');
    await ward.finds();
  });

  test('finds a voter with another lease, which votes all the same', async ({ ward }) => {
    await ward.startReady('a', 'b');
    await ward.start('c', { options: { lease: 5_000 } });
    await ward.finds([
      '! options c',
      'what',
      RegExp(`^The option lease is 5000 on c, and ${leaseMs} in force.$`),
    ]);
    await ward.restart('c');
    await ward.finds();
  });

  test('finds a voter with other voters', async ({ ward }) => {
    await ward.startReady('a', 'b');
    const voters = { ...ward.voters, d: `ws://127.0.0.1:${ward.sparePort}` };
    await ward.start('c', { options: { voters } });
    await ward.finds(['! options c', 'what', 'voters is [a b c d] on c, and [a b c] in force']);
    await ward.finds(['! options c', 'mend', /c is process \d+/]);
    await ward.restart('c');
    await ward.finds();
  });

  test('blames the asked voter if it differs from all others', async ({ ward }) => {
    await ward.startReady('b', 'c');
    await ward.start('a', { options: { mesh: 'other' } });
    await ward.finds('✕ no-quorum', [
      '✕ options a',
      'mend',
      /^Restart a with mesh set to lockmesh\.$/,
    ]);
    await ward.finds('✕ no-quorum', ['✕ options a', 'why', /a is process \d+/]);
  });

  test('finds a wss url of a voter without TLS', async ({ ward }) => {
    await ward.startReady('a', 'c');
    const voters = { ...ward.voters, c: `wss://127.0.0.1:${ward.portOf('c')}` };
    await ward.start('b', { options: { voters } });
    await ward.finds(['! certificate c', 'what', 'from b to c']);
  });

  test('finds a member with another secret', async ({ ward }) => {
    ward.options = { members: true };
    await ward.startReady('a', 'b', 'c');
    await ward.start('cron', { options: { secret: 'another secret' } });
    await ward.finds(['✕ secret cron', 'why', '127.0.0.1']);
    expect((await ward.doctor()).stdout).toContain('3 of 4 peers answered');
    await ward.restart('cron');
    await ward.finds();
  });

  test('finds a member for which the voters have no room', async ({ ward }) => {
    ward.options = { members: true, limits: { membersMax: 1 } };
    await ward.startReady('a', 'b', 'c', 'first');
    await ward.start('second');
    await ward.finds(['✕ refused second', 'mend', 'limits.membersMax']);
  });

  test('finds two processes with one id', async ({ ward }) => {
    await ward.startReady('a', 'b', 'c');
    const first = ward.processOf('c');
    await ward.start('c', { options: { listen: { host: '127.0.0.1', port: ward.sparePort } } });
    await ward.finds(['✕ duplicate-id c', 'what', /127\.0\.0\.1:\d+ and 127\.0\.0\.1:\d+/]);
    await ward.crash('c');
    await first.kill();
    await ward.start('c');
    await ward.finds();
  });

  test.for([
    ['a', 270_000, '!', '4 min ahead'],
    ['b', -270_000, '!', '4 min behind'],
  ] as const)('finds the clock of %s off by %d ms', async ([id, ms, sign, what], { ward }) => {
    await ward.start(id, { clockAheadMs: ms });
    await ward.startReady(...['a', 'b', 'c'].filter((other) => other !== id));
    await ward.finds([`${sign} clock ${id}`, 'what', what]);
    await ward.restart(id);
    await ward.finds();
  });

  test('finds a clock so far ahead that the voters close the link', async ({ ward }) => {
    await ward.startReady('a', 'b');
    await ward.start('c', { clockAheadMs: 7_230_000 });
    await ward.finds(['✕ clock c', 'what', /ahead of a and b.*maxClockAhead/]);
  });

  test('finds a web server at the url of a voter', async ({ ward, onTestFinished }) => {
    const server = createServer((_, response) => response.end('Welcome'));
    onTestFinished(() => void server.close());
    await once(server.listen(ward.portOf('c'), '127.0.0.1'), 'listening');
    await ward.startReady('a', 'b');
    await ward.finds(['✕ wrong-address c', 'what', 'a web server answers with HTTP 200']);
    server.close();
    await ward.start('c');
    await ward.finds();
  });

  test('finds a url that leads to another voter', async ({ ward }) => {
    await ward.startReady('a', 'c');
    await ward.start('b', {
      options: { voters: { ...ward.voters, c: `ws://localhost:${ward.portOf('a')}` } },
    });
    await ward.finds(['! wrong-address c', 'mend', 'on b']);
    await ward.restart('b');
    await ward.finds();
  });

  test('finds a mesh of two voters', async ({ ward }) => {
    const { c: _, ...voters } = ward.voters;
    ward.options = { voters };
    await ward.startReady('a', 'b');
    await ward.finds(['! two-voters', 'mend', 'third voter']);
  });

  test('finds an event loop that was blocked', async ({ ward }) => {
    await ward.startReady('a', 'b', 'c');
    await ward.processOf('b').tell('acquire');
    await ward.processOf('b').tell('block', 1.5 * leaseMs);
    await ward.finds(['! stall b', 'why', 'lost 1 lock']);
    await ward.restart('b');
    await ward.finds();
  });

  test('finds an event loop that is still blocked', async ({ ward }) => {
    await ward.startReady('a', 'b', 'c');
    ward.processOf('b').post('block', 120_000);
    await ward.finds(['✕ unreachable b', 'mend', 'event loop']);
  });

  test('finds a state file that cannot be written', async ({ ward }) => {
    const place = join(ward.folder, 'state');
    const stateFile = join(place, 'lock.state');
    await ward.start('c', { options: { stateFile } });
    await ward.startReady('a', 'b');
    await ward.finds();
    // A file takes the place of the folder: even the superuser cannot write into it.
    rmSync(place, { recursive: true });
    writeFileSync(place, '');
    await ward.processOf('a').tell('acquire');
    await ward.finds(['✕ state-file c', 'what', stateFile]);
    rmSync(place);
    await ward.finds();
    expect(readFileSync(stateFile, 'utf8')).not.toBe('');
  });

  test.for([
    [1, 'Upgrade lockmesh on c.'],
    [4, 'Upgrade lockmesh on a and b'],
  ] as const)('finds a voter that speaks only protocol %d', async ([version, mend], { ward }) => {
    await ward.startReady('a', 'b');
    await ward.start('c', { library: ward.libraryOfProtocol(version) });
    await ward.finds(['✕ version c', 'mend', mend]);
    await ward.restart('c');
    await ward.finds();
  });
});
