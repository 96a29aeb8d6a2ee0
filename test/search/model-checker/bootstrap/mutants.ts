/** The bootstrap mutants, each with a scope in which the model checker kills it. */

import { type Mutant, mutantNamed, parseMutant } from '../../mutation/mutants.ts';
import type { BootstrapScope } from './scope.ts';
import { bootstrapScopes } from './scopes.ts';

export interface BootstrapMutant {
  readonly name: string;
  /** Absent if the scope itself mutates the modelled driver. */
  readonly mutant?: Mutant;
  readonly scopes: readonly BootstrapScope[];
}

const namesByScope = {
  holders: ['opens-before-settled', 'founder-ignores-other-holders'],
  'late-report': [
    'opens-without-last-answers',
    'founds-before-all-resign',
    'founder-keeps-its-clock',
  ],
  'hidden-voter': ['last-answers-before-last-list', 'founds-without-a-last-list'],
  'vote-relay': ['last-list-before-an-end'],
  'resigned-voter': ['resigned-voter-returns'],
  'dns-partition': ['each-peer-founds'],
  'dns-young-voter': [
    'silence-counts-as-ended',
    'founds-without-the-delay',
    'no-peer-resigns',
    'clear-with-a-mesh',
    'clear-outlasts-the-wait',
  ],
  'dns-young-holder': ['founds-without-the-lease'],
  'dns-vote-moves': ['past-quorum-is-ignored'],
  'dns-voter-crash': ['end-in-a-mesh-is-ignored'],
  'dns-silent-crash': ['silence-restarts-nothing'],
};

/** The model does not run the real driver, so this makes the same mistake in `Discovery`. */
const joinCarriesLocks = parseMutant(`join-becomes-follow: check model-checker, rules 13.17
A peer carries its locks into every mesh that it joins.
@ src/protocol/discovery/membership.ts
- return [join];
+ return [{ ...join, type: 'follow' }];`);

const lateExitIsIgnored = parseMutant(`late-exit-is-ignored: check model-checker, rules 13.17
A new peer passes a vote on and exits during the last lookup, which is not repeated.
@ src/protocol/discovery/bootstrap.ts
- if (hasExited) this.#repeatFinalLookUp();
+ void hasExited;`);

const lateVoteIsIgnored = parseMutant(`late-vote-is-ignored: check model-checker, rules 13.17
A peer that is new in the last list passes a vote on afterwards, and the lookup is not repeated.
@ src/protocol/discovery/bootstrap.ts
- if (mayHaveVoted && this.#isAdded(contact)) this.#repeatFinalLookUp();
+ void mayHaveVoted;`);

export const bootstrapMutants: readonly BootstrapMutant[] = [
  ...Object.entries(namesByScope).flatMap(([scope, names]) =>
    names.map((name) => ({ name, mutant: mutantNamed(name), scopes: [scopeNamed(scope)] })),
  ),
  { name: joinCarriesLocks.name, mutant: joinCarriesLocks, scopes: [scopeNamed('late-report')] },
  { name: lateExitIsIgnored.name, mutant: lateExitIsIgnored, scopes: [scopeNamed('late-exit')] },
  { name: lateVoteIsIgnored.name, mutant: lateVoteIsIgnored, scopes: [scopeNamed('late-voter')] },
  {
    name: 'model-repeats-origin',
    scopes: [{ ...scopeNamed('twice'), repeatsOrigin: true }],
  },
];

function scopeNamed(suffix: string): BootstrapScope {
  const scope = bootstrapScopes.find(({ name }) => name === `bootstrap-${suffix}`);
  if (scope === undefined) throw new RangeError(`No scope is named bootstrap-${suffix}`);
  return scope;
}
