/** What `locks`, `steal` and `watch` print into a pipe. */

import { expect, test } from 'vitest';
import { Running, run, start } from '../../support/command.ts';
import { eventually } from '../../support/eventually.ts';
import { secret, startMesh } from '../../support/real-peers.ts';
import { untilAborted, waitFor } from '../../support/waiting.ts';

test('no command prints the hidden characters of a name', async () => {
  const name = '\x1b[2J\n\x9b\u202e<b>$(echo)';
  const { b, c, env } = await startMesh({ allowSteal: true });
  await b.acquire(name);
  waitFor(c, name);
  const json = (await run(['locks', '--json'], env)).stdout;
  expect(JSON.parse(json).locks).toMatchObject([{ name, holders: [{ peer: 'b' }] }]);
  expect(json).toMatch(/^[ -~]+\n$/);
  const watch = start(['watch'], env);
  await watch.until('Locks are being granted');
  const shown = '\\x1b[2J\\x0a\\x9b\\u202e<b>$(echo)';
  for (const args of [['status'], ['locks'], ['locks', name], ['steal', name, '--yes']]) {
    const { stdout, stderr } = await run(args, env);
    expect(stdout).toContain(shown);
    expect(stdout + stderr).toMatch(/^[ -~\n]+$/);
  }
  await watch.until(shown);
  expect(watch.stdout).toMatch(/^[ -~\n]+$/);
});

test('a lock is reported as free only if all voters have responded', async () => {
  const { b, c, env } = await startMesh();
  const answer = (code: number, text: RegExp) => ({ code, stdout: expect.stringMatching(text) });
  expect(await run(['locks', 'x'], env)).toMatchObject(answer(0, /^x is free/));
  await c.close();
  expect(await run(['locks', 'x'], env)).toMatchObject(answer(1, /^x may be free/));
  expect(await run(['locks'], env)).toMatchObject(answer(0, /c did not respond/));
  await b.close();
  expect(await run(['locks'], env)).toMatchObject(answer(1, /^No locks can be granted/));
});

test('locks distinguishes leaders, readers, permits and cached locks', async () => {
  const { a, b, c, env } = await startMesh();
  await Promise.all([a, b].map((peer) => peer.acquire('catalog', { mode: 'shared' })));
  await Promise.all([a, b].map((peer) => peer.semaphore('smtp', 3).acquire()));
  await (await c.acquire('kept', { linger: 60_000 })).release();
  await new Promise((lead) => {
    void c.elect('scheduler').run(({ signal }) => {
      lead(null);
      return untilAborted(signal);
    });
  });
  void b.elect('scheduler').run(({ signal }) => untilAborted(signal));
  expect((await run(['status'], env)).stdout).toMatch(/and 0 calls are waiting\.\n$/);
  const { stdout } = await run(['locks'], env);
  expect(stdout).toMatch(/^catalog +a and b \(shared\)/m);
  expect(stdout).toMatch(/^smtp +a and b \(2 of 3 permits\)/m);
  expect(stdout).toMatch(/^scheduler +c \(leader\)/m);
  expect((await run(['locks', 'smtp'], env)).stdout).toMatch(/^a and b /);
  expect((await run(['locks', 'kept'], env)).stdout).toMatch(
    /c has released .* still has it cached/,
  );
});

test('locks, status and steal treat a large semaphore as one entry', async () => {
  const { a, b, c, env } = await startMesh({ allowSteal: true });
  await Promise.all(Array.from({ length: 1_024 }, () => b.semaphore('smtp', 1_024).acquire()));
  await a.acquire('other');
  for (let call = 0; call < 30; call++)
    void c
      .semaphore('smtp', 1_024)
      .acquire()
      .catch(() => {});
  const { stdout } = await run(['locks', '--all'], env);
  expect(stdout).toMatch(/^smtp +b \(1,024 of 1,024 permits\) .* 30, up to .*\nother .*\n\n/m);
  expect((await run(['status'], env)).stdout).toMatch(/The longest wait is .* \(lock smtp\)\./);
  const json = JSON.parse((await run(['locks', 'smtp', '--json'], env)).stdout);
  expect(json.semaphores).toMatchObject([{ name: 'smtp', holderCount: 1_024, waiterCount: 30 }]);
  expect(json.locks[0]).toMatchObject({ name: expect.stringMatching(/^smtp#/), holderCount: 1 });
  expect((await run(['steal', 'smtp', '--yes'], env)).stderr).toMatch(/is a semaphore.*smtp#\d/s);
});

test('locks reports a possible deadlock between two peers', async () => {
  const { b, c, env } = await startMesh({ lease: 4_000 });
  await Promise.all([b.acquire('x'), c.acquire('y')]);
  waitFor(b, 'y');
  waitFor(c, 'x');
  await eventually(async () => {
    const { stdout } = await run(['locks', 'x'], env);
    expect(stdout).toContain('This may be a deadlock: b is waiting for y, which c holds.');
  });
});

test('locks lists 20 of 5,000 locks, or all with --all', async () => {
  const { b, env } = await startMesh();
  await Promise.all(Array.from({ length: 5_000 }, (_, index) => b.acquire(`order:${index}`)));
  const { stdout } = await run(['locks'], env);
  expect(stdout).toMatch(/^5,000 locks are held/);
  expect(stdout.match(/^order:/gm)).toHaveLength(20);
  expect((await run(['locks', '--all'], env)).stdout.match(/^order:/gm)).toHaveLength(5_000);
  expect((await run(['locks', '--search', ':499'], env)).stdout).toMatch(/^11 lock names contain/);
  // The newest lock ranks last, beyond the limit of the query.
  await b.acquire('order:');
  const found = (await run(['locks', '--search', ' order: '], env)).stdout;
  expect(found).toMatch(/^5,001 lock names contain "order:"\.\n\nLOCK.*\norder: /);
  const json = (await run(['locks', '--search', 'order:', '--json'], env)).stdout;
  expect(JSON.parse(json).locks[0].name).toBe('order:');
});

test.each(['locks', 'watch'])('%s exits quietly if its pipe is closed', async (name) => {
  const command = start([name], (await startMesh()).env);
  command.child.stdout.destroy();
  expect(await command.ended).toMatchObject({ code: 0, stderr: '' });
});

test('steal takes nothing without a terminal or --yes, or without allowSteal', async () => {
  const { b, env } = await startMesh();
  const lock = await b.acquire('x');
  const advice = 'Restart the holder. Its lock will be released within 10 s.';
  const restart = `${advice} b is process ${process.pid}.`;
  const failure = (code: number, text: string) => ({ code, stderr: expect.stringContaining(text) });
  expect(await run(['steal', 'x'], env)).toMatchObject(failure(2, '--yes'));
  expect(await run(['steal', 'x', '--yes'], env)).toMatchObject(
    failure(1, `allowSteal option is not enabled on this mesh. ${restart}`),
  );
  expect(lock.held).toBe(true);
});

test('steal leaves a free lock alone, and needs a quorum', async () => {
  const { a, b, c, env } = await startMesh({ allowSteal: true });
  const free = await run(['steal', 'x', '--yes'], env);
  expect(free).toMatchObject({ code: 0, stdout: 'x is free. There is nothing to steal.\n' });
  await a.acquire('x');
  await Promise.all([b.close(), c.close()]);
  expect(await run(['steal', 'x', '--yes'], env)).toMatchObject({ code: 1, stdout: '' });
});

test('watch prints a loss once', async () => {
  const { b, env } = await startMesh({ allowSteal: true });
  await b.acquire('x');
  const watch = start(['watch'], env);
  await watch.until('Locks are being granted');
  await run(['steal', 'x', '--yes'], env);
  await watch.until('b lost the lock (stolen)');
  const later = await b.acquire('later');
  await watch.until(/later +b holds/);
  await later.release();
  await watch.until(/later +free, last held by b/);
  expect(watch.stdout.match(/b lost the lock/g)).toHaveLength(1);
});

test('watch prints each change once, and survives a restart of the queried voter', async () => {
  const mesh = await startMesh();
  const lock = await mesh.b.acquire('x');
  const [text, json] = [start(['watch'], mesh.env), start(['watch', '--json'], mesh.env)];
  await Promise.all([text.until('Locks are being granted'), json.until('\n')]);
  waitFor(mesh.c, 'x');
  await lock.release();
  await text.until(/^\d\d:\d\d:\d\d {2}x +c holds/m);
  await eventually(() => {
    const changes = json.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(changes).toContainEqual(expect.objectContaining({ name: 'x' }));
  });
  await mesh.a.close();
  await text.until('Retrying');
  await mesh.start('a');
  await text.until('is responding again');
  await mesh.b.close();
  await text.until(/ b +.*unreachable/);
  // Without c, b recovers for a whole lease. JSON has the states, and the text has their labels.
  await mesh.c.close();
  await mesh.start('b');
  await Promise.all([
    text.until(/ b +recovering\b.* b +voting\n/s),
    json.until(/"peer":"b","text":"recovers\b.*"peer":"b","text":"votes"/s),
  ]);
  text.child.kill('SIGINT');
  expect((await text.ended).code).toBe(0);
  expect(text.stdout.match(/c holds/g)).toHaveLength(1);
});

test('status reports that only some locks are granted if a group has no quorum', async () => {
  const { c, env } = await startMesh({ replicas: 1 });
  await c.close();
  const stdout = expect.stringMatching(/^Only some locks can be granted/);
  expect(await run(['status'], env)).toMatchObject({ code: 1, stdout });
});

test('a finished job run holds no lock', async () => {
  const { b, env } = await startMesh();
  await b.singleton('report', () => {}, { per: 60_000 })();
  expect(JSON.parse((await run(['locks', '--json'], env)).stdout).locks).toEqual([]);
});

test('locks reports that the lock of a crashed holder will expire', async () => {
  const options = { members: true };
  const { urls, env } = await startMesh(options);
  const setup = JSON.stringify({ ...options, id: 'm', voters: urls, secret });
  const program = `require('lockmesh').createPeer(${setup}).then((peer) => peer.acquire('x'))`;
  const holder = new Running(process.execPath, ['-e', program], {});
  const explains = (text: string) => {
    return eventually(async () => expect((await run(['locks', 'x'], env)).stdout).toContain(text));
  };
  await explains('m keeps renewing the lock');
  holder.child.kill('SIGKILL');
  await explains('m is not responding. If it has stopped, the lock will expire within 10 s.');
});

test('a name that is pasted with its escapes is not reported as free', async () => {
  const { b, env } = await startMesh();
  await b.acquire('e\x1b\u202e');
  for (const command of [['locks'], ['steal', '--yes']]) {
    const { code, stderr } = await run([...command, 'e\\x1b\\u202e'], env);
    expect([code, stderr]).toEqual([2, expect.stringContaining("locks $'e")]);
  }
});

test('a name with a trailing space does not look like the plain name', async () => {
  const { b, c, env } = await startMesh({ allowSteal: true });
  await b.acquire('job ');
  waitFor(c, 'job ');
  for (const args of [['status'], ['locks'], ['locks', 'job '], ['steal', 'job ', '--yes']]) {
    expect((await run(args, env)).stdout).toContain('job\\x20');
  }
  expect((await run(['locks', ' job'], env)).stdout).toMatch(/^\\x20job is free/);
  expect((await run(['locks', 'job\\x20'], env)).stderr).toContain("locks 'job '");
});
