/**
 * Stepwise mode: which messages wait for an explicit step, and which pass automatically.
 */

import { describe, expect, test } from 'vitest';
import { runSim, type Sim } from '../../../src/sim/index.ts';

const options = { network: 40, peer: { lease: 5_000 } } as const;

/** Waits until the mesh is stable enough to redial a broken connection immediately. */
async function settled(sim: Sim): Promise<void> {
  await sim.converge(5_000);
  await sim.sleep(2_000);
}

function sees(sim: Sim, from: string, to: string): string | undefined {
  return sim
    .node(from)
    .peer.status()
    .voters.find(({ id }) => id === to)?.state;
}

describe('sim.stepwise()', () => {
  test('delivers messages one by one, in any link order, without advancing time', async () => {
    await runSim(options, async (sim) => {
      await settled(sim);
      const steps = sim.stepwise();
      const began = sim.now;
      const asked = ['a', 'b'].map((id) => sim.node(id).peer.acquire('x'));
      await sim.sleep(0);
      expect(await steps.hear('c', 'b')).toBe(true);
      expect(await steps.hear('b', 'c')).toBe(true);
      const second = await asked[1];
      expect(second?.held).toBe(true);
      expect(sim.now).toBe(began);
      expect(await steps.hear('b', 'c')).toBe(false);
      steps.open();
      await second?.release();
      expect((await asked[0])?.held).toBe(true);
      expect(sim.now).toBeGreaterThan(began + 40);
    });
  });

  test('lets keep-alives pass, unless a held message is ahead of them', async () => {
    await runSim(options, async (sim) => {
      await settled(sim);
      const steps = sim.stepwise();
      await sim.sleep(20_000);
      expect(sees(sim, 'a', 'b')).toBe('voting');
      const asked = sim.node('a').peer.acquire('x');
      await sim.sleep(0);
      await steps.hear('c', 'a');
      await steps.hear('a', 'c');
      expect((await asked).held).toBe(true);
      await sim.sleep(10_000);
      expect(sees(sim, 'b', 'a')).toBe('unreachable');
    });
  });

  test('lets a peer receive in-flight messages before it sees the disconnect', async () => {
    await runSim(options, async (sim) => {
      await settled(sim);
      const steps = sim.stepwise();
      const asked = sim.node('a').peer.acquire('x');
      await sim.sleep(0);
      steps.cut('a', 'b');
      expect(await steps.hear('b', 'a')).toBe(true);
      expect(await steps.hear('a', 'b')).toBe(false);
      expect(await steps.part('b', 'a')).toBe(true);
      expect(sees(sim, 'b', 'a')).toBe('unreachable');
      expect(sees(sim, 'a', 'b')).toBe('voting');
      await steps.hear('c', 'a');
      await steps.hear('a', 'c');
      expect((await asked).held).toBe(true);
      expect(await steps.part('a', 'b')).toBe(true);
      expect(await steps.part('a', 'b')).toBe(false);
    });
  });

  test('lets one side see a new connection and receive on it before the other side', async () => {
    await runSim(options, async (sim) => {
      await settled(sim);
      const steps = sim.stepwise();
      const began = sim.now;
      expect(await steps.meet('b', 'a')).toBe(false);
      steps.cut('a', 'b');
      expect(await steps.meet('b', 'a')).toBe(true);
      expect(await steps.hear('b', 'a')).toBe(false);
      expect(await steps.meet('a', 'b')).toBe(true);
      expect(await steps.hear('a', 'b')).toBe(true);
      expect(sees(sim, 'a', 'b')).toBe('voting');
      expect(sees(sim, 'b', 'a')).toBe('unreachable');
      expect(await steps.hear('b', 'a')).toBe(true);
      expect(sees(sim, 'b', 'a')).toBe('voting');
      expect(sim.now).toBeLessThan(began + 5);
    });
  });

  test('can connect to a restarted process', async () => {
    await runSim(options, async (sim) => {
      await settled(sim);
      const steps = sim.stepwise();
      sim.node('a').crash({ network: 'reset' });
      await sim.node('a').restart();
      expect(await steps.meet('b', 'a')).toBe(true);
      expect(await steps.meet('a', 'b')).toBe(true);
      expect(await steps.hear('a', 'b')).toBe(true);
      expect(await steps.meet('a', 'c')).toBe(true);
      await sim.converge(20_000);
    });
  });

  test('does not hold the channels between programs', async () => {
    await runSim(options, async (sim) => {
      await settled(sim);
      sim.stepwise();
      void sim.node('b').run(({ listen }) => {
        listen('echo', async (channel) => {
          for await (const message of channel) channel.send(message);
        });
      });
      const answer = await sim.node('a').run(async ({ connect, sleep }) => {
        await sleep(10);
        const channel = connect('b', 'echo');
        channel.send('hello');
        for await (const message of channel) return message;
        return null;
      });
      expect(answer).toBe('hello');
    });
  });

  test('rejects an unknown node', async () => {
    await runSim({}, async (sim) => {
      const steps = sim.stepwise();
      expect(() => steps.cut('a', 'z')).toThrow(/^Cannot step: unknown node "z".*\(a, b, c\)/);
      await expect(steps.hear('z', 'a')).rejects.toThrow(TypeError);
    });
  });
});

describe('links in stepwise mode', () => {
  test('keep the holds from other calls after open()', async () => {
    await runSim(options, (sim) => {
      const links = [sim.link('a', 'b'), sim.link('a', 'outside')];
      const steps = sim.stepwise();
      for (const link of links) link.hold();
      steps.open();
      steps.open();
      expect(links.map(({ isHeld }) => isHeld)).toEqual([true, true]);
      sim.stepwise();
      steps.open();
      expect(sim.link('b', 'c').isHeld).toBe(true);
    });
  });

  test('let no keep-alive through a partition', async () => {
    await runSim({ peer: { lease: 1_000 } }, async (sim) => {
      const lock = await sim.node('a').peer.acquire('x');
      await sim.sleep(100);
      sim.stepwise();
      sim.partition([['a'], ['b', 'c']]);
      await sim.sleep(2_000);
      expect(lock.held).toBe(false);
    });
  });

  test.each(['open', 'heal'])('include those of new instances, until %s()', async (end) => {
    await runSim({ discovery: { cache: 0, lag: 0 } }, async (sim) => {
      const steps = sim.stepwise();
      const node = sim.deployment.add({ boot: 0 });
      await sim.sleep(1_000);
      expect([sim.link('a', 'd').isHeld, sim.link('d', 'a').isHeld]).toEqual([true, true]);
      expect(sim.link('d', 'outside').isHeld).toBe(false);
      if (end === 'open') steps.open();
      else sim.heal();
      expect(sim.link('a', sim.deployment.add().id).isHeld).toBe(false);
      await node.peer.ready();
    });
  });
});
