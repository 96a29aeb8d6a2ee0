/**
 * The events that an election's listeners receive, including via `once` and `on` of node:events.
 */

import { on, once } from 'node:events';
import { describe, expect, test } from 'vitest';
import type { Election } from '../../../src/peer/api/election.ts';
import { errorOf, untilAborted } from '../../support/waiting.ts';
import { meshOf, meshOfThree, onePeer } from '../../support/world.ts';
import { lead } from './elections.ts';

/** Adds a listener, and returns a live list of the leaders that it receives. */
function heardOf(election: Election): (string | null)[] {
  const heard: (string | null)[] = [];
  election.on('change', (leader) => heard.push(leader?.peer ?? null));
  return heard;
}

describe('a listener that is added right after elect()', () => {
  test.each(['a', 'b', 'm'] as const)('gets the existing leader once, on %s', async (id) => {
    const mesh = await meshOf(['a', 'b', 'c', 'm']);
    void lead(mesh.a.elect('chief'));
    await mesh.world.settle();
    for (const _ of ['first', 'second']) {
      const election = mesh[id].elect('chief');
      const next = once(election, 'change');
      const heard = heardOf(election);
      await Promise.resolve();
      const heardAfterAwait = heardOf(election);
      expect(await mesh.world.run(next)).toEqual([election.current]);
      const heardLater = heardOf(election);
      await mesh.world.advance(1_000);
      expect([heard, heardAfterAwait, heardLater]).toEqual([['a'], ['a'], []]);
    }
  });

  test('is notified of its own win before the work starts, even if run() came first', async () => {
    const { world, peer } = await onePeer();
    const election = peer.elect('chief');
    const ran = election.run((): unknown => [...heard]);
    const heard = heardOf(election);
    expect(await world.run(ran)).toEqual([peer.id]);
    expect(heard).toEqual([peer.id, null]);
  });

  test('receives changes in order, even if another listener causes one', async () => {
    const { world, peer } = await onePeer({ allowSteal: true });
    let terms = 0;
    void peer.elect('chief').run(({ signal }) => (++terms === 1 ? untilAborted(signal) : null));
    await world.settle();
    const steal = (): void => void peer.withLock('chief', () => {}, { steal: true });
    const heard = heardOf(peer.elect('chief').once('change', steal));
    await world.settle();
    expect(heard).toEqual([peer.id, null, peer.id, null]);
  });

  test('may close the election, which prevents the work from starting', async () => {
    const { world, peer } = await onePeer();
    const election = peer.elect('chief').on('change', () => void election.close());
    const ran = errorOf(election.run(({ signal }) => untilAborted(signal)));
    expect(await world.run(ran)).toMatchObject({ name: 'AbortError' });
  });

  test('is not called after close()', async () => {
    const { world, peer } = await onePeer();
    void lead(peer.elect('chief'));
    await world.settle();
    const election = peer.elect('chief');
    const heard = heardOf(election);
    await world.run(election.close());
    expect(heard).toEqual([]);
  });
});

describe('node:events', () => {
  test('once() rejects when its signal aborts, and leaves no listener', async () => {
    const election = (await onePeer()).peer.elect('chief');
    const controller = new AbortController();
    const next = errorOf(once(election, 'change', { signal: controller.signal }));
    controller.abort();
    expect(await next).toMatchObject({ name: 'AbortError' });
    expect(election.eventNames()).toEqual([]);
  });

  test('on() yields each change, and leaves no listener after the loop', async () => {
    const { world, a, b } = await meshOfThree();
    const election = b.elect('chief');
    const heard: unknown[] = [];
    const loop = async (): Promise<void> => {
      for await (const [leader] of on(election, 'change')) {
        heard.push(leader?.peer);
        if (leader === null) break;
      }
    };
    await world.run(Promise.all([loop(), a.elect('chief').run(() => {})]));
    expect([heard, election.eventNames()]).toEqual([['a', undefined], []]);
  });

  test('on() rejects when its signal aborts, and leaves no listener', async () => {
    const election = (await onePeer()).peer.elect('chief');
    const controller = new AbortController();
    const next = errorOf(on(election, 'change', { signal: controller.signal }).next());
    controller.abort();
    expect(await next).toMatchObject({ name: 'AbortError' });
    expect(election.eventNames()).toEqual([]);
  });
});

test.each(['on', 'once', 'addListener', 'prependListener', 'prependOnceListener'] as const)(
  '%s accepts the "error" event, and rejects an unknown event',
  async (method) => {
    const election = (await onePeer()).peer.elect('chief');
    const add = (event: string) => Reflect.apply(election[method], election, [event, () => {}]);
    expect(add('error')).toBe(election);
    expect(() => add('leader')).toThrow(
      'Cannot listen: unknown event "leader". Valid events: change',
    );
  },
);
