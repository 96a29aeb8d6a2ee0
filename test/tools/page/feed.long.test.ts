/** What the dashboard shows for a real mesh through an observer, and how often it queries. */

import type { Peer } from 'lockmesh';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { Feed } from '../../../src/tools/page/feed.ts';
import { SharedAnswers } from '../../../src/tools/page/shared-answers.ts';
import { refreshMs } from '../../../src/tools/page/snapshot.ts';
import { eventually } from '../../support/eventually.ts';
import { Site, secret } from '../../support/site.ts';

const site = new Site();
afterEach(() => site.close());

async function startFeed() {
  const peers = await site.startVoters();
  const observer = await createObserver({ url: peers[0].url ?? '', secret });
  onTestFinished(() => observer.close());
  return { peers, observer, feed: new Feed(observer) };
}

test('100 tabs with different searches cause one query to a small mesh', async () => {
  const { feed, observer, peers } = await startFeed();
  await peers[1].acquire('Invoice:7');
  const calls = [vi.spyOn(observer, 'report'), vi.spyOn(observer, 'locks')];
  const tabs = await Promise.all(
    Array.from({ length: 100 }, (_, n) => feed.snapshot({ search: `inVoice:${n}`, lock: `${n}` })),
  );
  for (const call of calls) expect(call).toHaveBeenCalledTimes(1);
  expect(tabs.flatMap(({ rows }) => rows)).toMatchObject([{ holder: 'orders-2' }]);
  expect(tabs[0]?.chosen?.why).toBe('This lock is free.');
});

test("all times are in the server's time zone, which the snapshot names", async () => {
  vi.stubEnv('TZ', 'Asia/Tokyo');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { feed } = await startFeed();
  const { at, time, timeZone } = await feed.snapshot({ search: '', lock: '' });
  expect(time).toBe(new Date(at).toLocaleTimeString('en-GB', { timeZone }));
});

test('no lock is reported as free while a voter is missing', async () => {
  const { feed, peers } = await startFeed();
  await peers[2].close();
  const { chosen, note } = await feed.snapshot({ search: '', lock: 'x' });
  expect(chosen?.why).toMatch(/^This lock may be free. orders-3/);
  expect(note).toMatch(/^No locks found. orders-3/);
});

test('without a quorum, the dashboard does not suggest restarting the holder', async () => {
  const { feed, peers } = await startFeed();
  await peers[0].acquire('x');
  await Promise.all([peers[1].close(), peers[2].close()]);
  const { chosen } = await feed.snapshot({ search: '', lock: '' });
  expect(chosen).toMatchObject({ why: expect.stringMatching(/^Too few voters/), steps: [] });
});

test('the selected lock names each peer, however many calls a different peer has', async () => {
  const { feed, peers } = await startFeed();
  const [a, b, c] = peers;
  const read = (peer: Peer) => peer.acquire('prices', { mode: 'shared' });
  for (let count = 0; count < 12; count++) await read(a);
  await read(b);
  for (let count = 0; count < 12; count++) b.acquire('prices').catch(() => {});
  const select = async () => (await feed.snapshot({ search: '', lock: 'prices' })).chosen;
  await eventually(async () => expect((await select())?.unlisted).toBe(13));
  c.acquire('prices').catch(() => {});
  await eventually(async () => {
    const chosen = await select();
    expect(chosen?.unlisted).toBe(14);
    expect(chosen?.holders.at(-1)).toMatchObject({ peer: 'orders-2' });
    expect(chosen?.waiters.at(-1)).toMatchObject({ peer: 'orders-3', index: 12 });
  });
});

test('a response is cached for a second, and at most 8 queries are sent per second', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const answers = new SharedAnswers<number>();
  let asked = 0;
  const get = (question: number) => answers.get(`${question}`, async () => ++asked);
  for (let tab = 0; tab < 80; tab++) await get(tab % 8);
  await expect(get(8)).rejects.toThrow('Too many different searches');
  now.mockReturnValue(refreshMs - 1);
  expect(await get(0)).toBe(1);
  now.mockReturnValue(refreshMs);
  expect([await get(0), await get(8)]).toEqual([9, 10]);
});
