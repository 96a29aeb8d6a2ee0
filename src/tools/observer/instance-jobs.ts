/**
 * Fetches the schedules and running workers of all instances. Only the peer that registered a job
 * knows about it, so members are queried too.
 */

import { isText, listOf } from '../../peer/codec/shapes.ts';
import { askedMembersMax } from './mesh-report.ts';
import { isOwnSchedules, type OwnSchedules } from './own-schedules.ts';
import type { Selection } from './queries.ts';
import type { QueryClient } from './query-client.ts';
import { isListedRun, type ListedRun } from './voter-runs.ts';

export interface InstanceJobs {
  readonly schedules: readonly OwnSchedules[];
  /** Whether every peer has reported all of its schedules. */
  readonly isComplete: boolean;
  readonly workers: readonly ListedRun[];
}

export async function askInstances(
  client: QueryClient,
  selection: Selection,
): Promise<InstanceJobs> {
  const { mesh, options, peer } = client.parts;
  const { members } = peer.status();
  const ids = [...new Set([peer.id, ...mesh.options.voters, ...members.slice(0, askedMembersMax)])];
  const [lists, workers] = await Promise.all([
    askForSchedules(client, ids, selection),
    Promise.all(
      ids.map((id) => client.ask(id, { type: 'workers', selection }, listOf(isListedRun))),
    ),
  ]);
  // A member has no links to other members.
  const hasAskedAll = mesh.options.voters.includes(options.id) && members.length <= askedMembersMax;
  return {
    schedules: lists.filter((list) => list !== null),
    isComplete: hasAskedAll && lists.every((list) => list?.registered !== undefined),
    workers: workers.flatMap((answer) => answer?.value ?? []),
  };
}

/**
 * Most instances have the same schedules, so only one peer per digest is asked for its list.
 *
 * @returns the lists, and `null` for each failed query
 */
async function askForSchedules(
  { ask }: QueryClient,
  ids: readonly string[],
  selection: Selection,
): Promise<(OwnSchedules | null)[]> {
  const digests = new Set(['']);
  const asking = ids.map(async (id) => {
    const digest = await ask(id, { type: 'schedules-digest' }, isText);
    if (digest === null) return [null];
    if (digests.has(digest.value)) return [];
    digests.add(digest.value);
    const answer = await ask(id, { type: 'schedules', selection }, isOwnSchedules);
    return [answer?.value ?? null];
  });
  return (await Promise.all(asking)).flat();
}
