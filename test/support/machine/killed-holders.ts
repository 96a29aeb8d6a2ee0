/** Kills some of four holders in single-host mode. Every survivor keeps its lock (rule 13.17). */

import assert from 'node:assert/strict';
import type { Machine } from './machine.ts';
import { formMesh, holdAndQueue, kill, Rivals, recovered } from './rivals.ts';

export interface Cost {
  /** From the kill until each lock of a killed holder has had its next grant. */
  readonly gapMs: number;
  readonly lost: readonly string[];
}

/** In the order of their start. */
export const holders = ['voter 1', 'voter 2', 'voter 3', 'the member'] as const;

/** The default. */
const lease = 10_000;

export function killHolders(
  machine: Machine,
  killed: readonly (typeof holders)[number][],
): Promise<Cost> {
  return Rivals.run(machine, lease, async (rivals) => {
    const all = await Promise.all(holders.map(() => rivals.start()));
    const victims = killed.map((name) => all[holders.indexOf(name)] ?? assert.fail());
    const survivors = all.filter((rival) => !victims.includes(rival));
    const newcomer = survivors.length === 0 ? await rivals.start() : null;
    await formMesh(all);
    await holdAndQueue(all, all);
    const killedAt = Date.now();
    await kill(victims);
    await newcomer?.child.dispatch('join');
    for (const { home } of victims) newcomer?.child.post('visit', home);
    await recovered(newcomer ? [newcomer] : survivors, victims, lease);
    const { holds } = rivals;
    const nextGrants = victims.map(({ home }) => {
      const [, next = assert.fail()] = holds.filter(({ name }) => name === home);
      return next.grantedAt;
    });
    const lost = holds.filter(({ lostAt }) => lostAt !== null).map(({ name }) => name);
    return { gapMs: Math.max(...nextGrants) - killedAt, lost };
  });
}

export function describeCost({ gapMs, lost }: Cost): string {
  return `${(gapMs / 1_000).toFixed(2)} s without a grant, ${lost.length} locks lost`;
}
