/**
 * The vocabulary in which a discovery story states its situation. A goal is a list of events, and a
 * run reaches it if they happen in that order. witness.ts observes the events.
 */

import type { WarningType } from '../../../src/peer/index.ts';
import type { ResignReason } from '../../../src/protocol/discovery/own-state.ts';
import type { Wait } from '../../../src/protocol/discovery/report.ts';
import type { JobGoal } from './job-terms.ts';
import type { Condition, Role } from './witness.ts';

export type Action =
  | 'starts'
  | 'closes'
  | 'exits'
  | 'crashes'
  | 'pauses'
  | 'resumes'
  | 'resumes after a lease'
  | 'sees its clock jump'
  | 'gets a list'
  | 'gets no list'
  // These three count only the queries of a peer without a quorum.
  | 'answers a query'
  | 'ignores a query'
  | 'refuses a query'
  | 'announces'
  | 'bootstraps'
  | 'runs during a bootstrap'
  | 'follows'
  | 'joins'
  | `resigns (${ResignReason})`
  | `waits (${Wait['code']})`
  | `warns (${WarningType})`
  | 'gets a quorum'
  | 'loses its quorum'
  // It has stayed in its mesh since it lost the quorum.
  | 'regains its quorum'
  | 'gains a vote'
  | 'loses its vote'
  | 'loses a link'
  | 'times out a link'
  | 'gets a lock'
  | 'loses a lock'
  | 'steals a lock'
  // The lock's last holder crashed while it held the lock.
  | 'takes over a lock'
  | 'carries a lock'
  | 'carries a shared lock'
  | 'adopts a lock'
  | 'renews its locks'
  | 'reads a record'
  | 'writes a record'
  | 'starts a run'
  | 'starts a retry';

export type MeshEvent = `mesh size is ${number}` | 'lease changes' | 'option changes';

export type GoalEvent = `${'' | `${Condition} `}${Role} ${Action}` | MeshEvent | JobGoal;

type NonEmpty<Item> = readonly [Item, ...Item[]];

export type Goal = NonEmpty<GoalEvent>;

export type Goals = NonEmpty<Goal>;

/** One step of a rolling update. */
export const rollout: Goal = ['newcomer joins', 'voter loses its vote', 'closing peer exits'];

/** Adds the goals to each story of a table. The type checker rejects a missing or unknown title. */
export function withGoals<Title extends string, Story>(
  stories: Record<Title, Story>,
  goals: Record<NoInfer<Title>, Goals>,
): Record<string, Story & { readonly goals: Goals }> {
  const titles = Object.keys(stories) as Title[];
  return Object.fromEntries(titles.map((it) => [it, { ...stories[it], goals: goals[it] }]));
}
