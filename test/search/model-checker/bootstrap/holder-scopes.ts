/** The bootstrap scopes in which a holder announces across hosts (rule 13.7). */

import type { BootstrapScope } from './scope.ts';

/** a bootstraps and holds a lock, b is the voter, and c holds a lock without being listed. */
const twoHolders = {
  platform: 'kubernetes',
  timing: { leaseMs: 4_000 },
  peers: ['holder', 'voter', 'holder'],
  neverListed: 'c',
} as const;

export const holderScopes: readonly BootstrapScope[] = [
  {
    ...twoHolders,
    name: 'bootstrap-k8s-holders',
    description: 'a listed holder outlasts its announcement, while a voter serves an unlisted one',
    budgets: { beats: 5, crashes: 1 },
    victims: 'b',
    prelude: 'list a, ask a>b',
    goals: ['a opens', 'announcement by a holder', 'opens after all crashes'],
  },
  {
    ...twoHolders,
    name: 'bootstrap-k8s-holder-gets-vote',
    description: 'as k8s-holders, and the vote moves to the listed holder',
    successors: 'a',
    releasing: 'a',
    budgets: { beats: 5, moves: 1 },
    prelude: 'list a, ask a>b',
    goals: ['a opens', 'a gets the vote', 'opens after all moves'],
  },
  {
    ...twoHolders,
    name: 'bootstrap-k8s-busy-voter',
    description: 'a voter keeps its vote after the announcement, because it holds a lock',
    releasing: 'ab',
    budgets: { beats: 5, locks: 1 },
    goals: ['a opens', 'announcement by a holder'],
  },
  {
    ...twoHolders,
    name: 'bootstrap-k8s-voter-holds',
    description: 'the bootstrapping peer holds a lock, and its vote serves an unlisted holder',
    peers: ['voter', 'holder'],
    neverListed: 'b',
    releasing: 'a',
    budgets: { beats: 6, locks: 1 },
    goals: ['a opens'],
  },
];
