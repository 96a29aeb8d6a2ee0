/** Two voters are killed, and the third blocks the bootstrap for over a lease (rule 13.21). */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../until.ts';
import { type Machine, settled } from './machine.ts';

/** The paused voter is the oldest survivor, so it bootstraps when it resumes. */
export type Role = 'killed' | 'paused' | 'holder';

export type Outcome = 'kept' | 'lost during the pause' | 'lost during the bootstrap';

const lease = 6_000;

/**
 * Requires that a new mesh forms, in which the member's lock is free only if the member lost it.
 *
 * @param libraries the entry point for each role that runs the last release
 */
export async function stallBootstrap(
  machine: Machine,
  libraries: Partial<Record<Role, string>> = {},
): Promise<Outcome> {
  const start = (role: Role) => {
    const library = libraries[role];
    return machine.start({ lease, ...(library !== undefined && { library }) });
  };
  const killed = [await start('killed'), await start('killed')];
  const paused = await start('paused');
  await settled([...killed, paused]);
  const holder = await start('holder');
  await settled([...killed, paused, holder]);
  const token = await holder.ask('hold', 'x');
  const isHeld = async (): Promise<boolean> => (await holder.ask('state')).tokens.x === token;

  paused.post('pause');
  await until('the voter is paused', async () => (await holder.ask('state')).voters.length === 2);
  // This grant needs both running voters, so their votes for x have arrived too.
  await holder.ask('hold', 'y');
  await Promise.all(killed.map((voter) => voter.end('kill')));
  await sleep(1.25 * lease);
  const hasOutlastedPause = await isHeld();

  paused.wake();
  assert((await paused.ask('hold', 'free')) > token, 'The token must increase');
  const isFree = await paused.ask('isFree', 'x');
  assert.equal(await isHeld(), !isFree, 'The lock must be either held or free');
  if (!isFree) return 'kept';
  return hasOutlastedPause ? 'lost during the bootstrap' : 'lost during the pause';
}
