/**
 * Claims that arrive in different orders at different voters.
 */

import { describe, expect } from 'vitest';
import { goalsOf } from '../../support/goals/goals.ts';
import { simTest } from '../../support/rule-checks/sim-test.ts';
import { type Asked, ask, granted } from './asked.ts';

// JGroups PEER_LOCK asks every member, and each grants the first request that it receives. If a
// receives x first and b receives y first, each request has one vote, needs both, and waits
// forever.
//
// In lockmesh, a voter asks for its vote back if a higher-priority round is waiting behind it
// (INQUIRE, rule 4.3), and an undecided coordinator gives it back (YIELD, 5.4).
describe('scenario 3: claims that cross are granted in turn', () => {
  const options = { network: 1, peer: { quorum: 'unanimous' } } as const;

  simTest('when each voter receives its own claim first', options, async (sim) => {
    const given = sim.at('yield delivered', { timeout: 10 });
    const both = [ask(sim, 'a', 'x'), ask(sim, 'b', 'x')];
    await given;
    expect(goalsOf(sim)).toContain('a vote was given back');
    await sim.until(() => both.some(({ lock }) => lock !== null), { timeout: 10 });
    await sim.sleep(100);

    const [first, second] = both.toSorted((one, other) => one.grantedAt - other.grantedAt);
    expect(second).toMatchObject({ lock: null, code: null });
    await first?.lock?.release();
    if (second !== undefined) await granted(sim, second, 10);
    expect(second?.lock?.token).toBeGreaterThan(first?.lock?.token ?? 0);
  });

  simTest('when two names are requested in opposite orders', options, async (sim) => {
    const given = sim.at('yield delivered', { timeout: 10 });
    const one = ask(sim, 'a', ['x', 'y']);
    const other = ask(sim, 'b', ['y', 'x']);
    await given;
    await sim.until(() => one.lock !== null || other.lock !== null, { timeout: 10 });
    await one.lock?.release();
    await other.lock?.release();
    await sim.until(() => one.lock !== null && other.lock !== null, { timeout: 10 });
    expect(one.lock?.token).not.toBe(other.lock?.token);
  });

  simTest('when five claims form a cycle of names', { ...options, nodes: 5 }, async (sim) => {
    const names = ['v', 'w', 'x', 'y', 'z'];
    const all = sim.nodes.map(({ id, index }): Asked => {
      return ask(sim, id, [names[index] ?? '', names[(index + 1) % 5] ?? '']);
    });
    const waiting = new Set(all);
    const heldNow = new Set<string>();
    while (waiting.size > 0) {
      const isIn = ({ lock }: Asked): boolean => lock !== null;
      await sim.until(() => [...waiting].some(isIn), { timeout: 50, what: 'one is granted' });
      for (const each of [...waiting].filter(isIn)) {
        waiting.delete(each);
        const held = each.lock?.names ?? [];
        for (const name of held) expect(heldNow.has(name)).toBe(false);
        for (const name of held) heldNow.add(name);
        void sim.sleep(5).then(async () => {
          for (const name of held) heldNow.delete(name);
          await each.lock?.release();
        });
      }
    }
    expect(goalsOf(sim)).toContain('a vote was given back');
    expect(sim.now - (all[0]?.askedAt ?? 0)).toBeLessThan(60);
  });
});
