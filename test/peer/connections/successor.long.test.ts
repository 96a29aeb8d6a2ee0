/**
 * A new process that starts while the old process with its id still runs, and has no port to wait
 * for: a member, or a voter on a shared HTTP server.
 */

import { createServer } from 'node:http';
import { expect, test, vi } from 'vitest';
import { DurableState } from '../../../src/peer/driver/durable-state.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { errorOf, gate } from '../../support/waiting.ts';
import { Disk, isSettled, meshOf, openPeer, voterOptions, World } from '../../support/world.ts';

const ids = ['a', 'b', 'c'];
const member = { ...voterOptions('m', ids), listen: undefined, members: true };
const listen = { server: createServer(), path: '/' };
const voter = { ...voterOptions('a', ids), listen, members: true, secret: 'only for a test' };

test('a member waits as long as the deployment recipes let the old process run', async () => {
  const { world, m: old } = await meshOf(['a', 'b', 'c', 'm']);
  const logger = { debug() {}, info() {}, warn: vi.fn(), error() {} };
  const waiting = (await openPeer(world, { ...member, logger })).acquire('x');
  await world.settle();
  expect(logger.warn).toHaveBeenCalledWith(
    expect.anything(),
    expect.stringMatching(/^Another process is using the id m\. Waiting/),
  );
  await world.advance(33_000);
  await world.run(old.close());
  expect((await world.run(waiting, 3_000)).held).toBe(true);
});

test('a member closes if the other process keeps running', async () => {
  const { world, m: old } = await meshOf(['a', 'b', 'c', 'm']);
  const ready = errorOf((await openPeer(world, member)).ready());
  expect(await world.run(ready, 45_000)).toMatchObject({ code: 'ERR_CONFIG', field: 'id' });
  expect(old.status().state).toBe('ready');
});

test('a voter reads its state file and starts recovery after the old process exits', async () => {
  const world = new World();
  const storage = new Disk();
  const savedMark = async () => (await DurableState.load(storage, resolveOptions(voter))).mark ?? 0;
  // The old process's clock is ahead, so the new process learns its token bound only from the file.
  const old = await openPeer(world, voter, { storage, wallOffsetMs: 600_000 });
  for (const id of ['b', 'c']) await openPeer(world, { ...voter, id });
  await world.run(old.ready(), 11_000);
  const next = await openPeer(world, voter, { storage });
  const onVoter = vi.fn();
  next.on('voter', onVoter);
  const marks: number[] = [];
  for (let second = 0; second < 30; second++) {
    if (second % 4 === 0) await (await world.run(old.acquire('x'))).release();
    await world.advance(1_000);
    marks.push(await savedMark());
  }
  expect(onVoter).not.toHaveBeenCalledWith('a', 'voting');
  // Without c, recovery takes a full lease (rule 16.12).
  world.network.cut('c', 'a', 'b');
  await world.run(old.close());
  const ready = next.ready();
  await world.advance(9_999);
  expect(await isSettled(world, ready)).toBe(false);
  marks.push(await savedMark());
  expect(marks).toEqual(marks.toSorted((one, other) => one - other));
  await world.run(ready, 3_000);
});

test('a waiting voter does not take over a link that the old process has lost', async () => {
  const world = new World();
  const old = await openPeer(world, { ...voter, id: 'c' });
  for (const id of ['a', 'b']) await openPeer(world, { ...voter, id });
  await world.run(old.ready(), 11_000);
  const lock = await world.run(old.acquire('x'));
  const next = await openPeer(world, { ...voter, id: 'c' });
  await world.advance(3_000);
  // The old process closes its HTTP server, so the other voters dial the new process.
  for (const id of ['a', 'b']) world.network.reset('c', id, [0, 0]);
  await openPeer(world, { ...member, secret: voter.secret });
  await world.advance(15_000);
  expect([lock.held, next.status().state]).toEqual([true, 'starting']);
  void lock.release();
  await world.run(old.close());
  await world.run(next.ready(), 13_000);
});

test('a peer dials no voter before it listens', async () => {
  const world = new World();
  const runtime = world.runtime('a');
  const port = gate();
  const dial = vi.fn((url: string) => runtime.transport.dial(url));
  const transport: typeof runtime.transport = {
    dial,
    listen: (onConnection) => port.opened.then(() => runtime.transport.listen(onConnection)),
  };
  const options = resolveOptions({ ...voterOptions('a', ids), logger: false });
  const opened = MeshPeer.open(options, { ...runtime, transport });
  await world.advance(20_000);
  expect(dial).not.toHaveBeenCalled();
  port.open();
  await world.run(opened);
  expect(dial).toHaveBeenCalledTimes(2);
});
