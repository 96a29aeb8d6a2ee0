/**
 * Finds the schedules that have no record in the mesh: new jobs, and all jobs after a full
 * shutdown. A schedule is known only to the peers that registered it, so members are queried too.
 */

import { isText, listOf } from '../../peer/options/shapes.ts';
import type { Asker } from './asker.ts';
import { askedMembersMax } from './mesh-report.ts';
import { isOwnSchedules, type OwnSchedules } from './own-schedules.ts';
import type { Selection } from './questions.ts';

/**
 * Fetches the peers' schedule lists. Most instances have the same schedules, so only one peer per
 * digest is asked for its list.
 */
export async function askForSchedules(
  { ask, parts }: Asker,
  selection: Selection,
): Promise<OwnSchedules[]> {
  const { mesh, peer } = parts;
  const members = peer.status().members.slice(0, askedMembersMax);
  const ids = [...new Set([peer.id, ...mesh.options.voters, ...members])];
  const digests = new Set(['']);
  const asking = ids.map(async (id) => {
    const digest = await ask(id, { type: 'schedules-digest' }, isText);
    if (digest === null || digests.has(digest.value)) return [];
    digests.add(digest.value);
    const answer = await ask(id, { type: 'schedules', selection }, isOwnSchedules);
    return answer === null ? [] : [answer.value];
  });
  return (await Promise.all(asking)).flat();
}

/**
 * Merges the lists so that each job appears once. A job with a record is omitted, and a saved run
 * takes precedence over a planned one.
 */
export function mergeSchedules(
  lists: readonly OwnSchedules[],
  hasRecord: (job: string) => boolean,
): OwnSchedules {
  const saved = new Set(lists.flatMap((list) => list.saved).filter((name) => !hasRecord(name)));
  const runs = lists
    .flatMap((list) => list.runs)
    .filter(({ job }) => saved.has(job.name))
    .sort((one, other) => one.startedAt - other.startedAt);
  const planned = lists
    .flatMap((list) => list.planned)
    .filter(({ name }) => !hasRecord(name) && !saved.has(name))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  return {
    planned: [...new Map(planned.map((job) => [job.name, job])).values()],
    saved: [...saved],
    runs: [...new Map(runs.map((run) => [run.job.name, run])).values()],
  };
}

export async function askForJobNames({ ask }: Asker, voters: readonly string[]): Promise<string[]> {
  const asking = voters.map((voter) => ask(voter, { type: 'job-names' }, listOf(isText)));
  return (await Promise.all(asking)).flatMap((answer) => answer?.value ?? []);
}
