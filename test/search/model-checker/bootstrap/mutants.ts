/** The bootstrap mutants, each with a scope in which the model checker kills it. */

import { type Mutant, mutantNamed, parseMutant } from '../../mutation/mutants.ts';
import { listingMutants } from './listing-mutants.ts';
import type { BootstrapScope } from './scope.ts';
import { bootstrapScopes } from './scopes.ts';

export interface BootstrapMutant {
  readonly name: string;
  /** Absent if the scope itself mutates the modelled driver, or breaks an assumption. */
  readonly mutant?: Mutant;
  readonly scopes: readonly BootstrapScope[];
}

const namesByScope = {
  holders: ['opens-before-settled', 'bootstrapper-ignores-other-holders'],
  'late-report': [
    'opens-without-last-answers',
    'founds-before-all-resign',
    'bootstrapper-keeps-its-clock',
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
  'dns-closed-ports': ['blocked-rival-stays-ready'],
  'dns-never-listed': ['never-listed-voter-waits-longer'],
  'k8s-rejected-link': ['running-pods-are-outvoted'],
  'k8s-late-status': ['stale-status-gives-a-vote', 'stopped-pod-votes', 'unlisted-pod-votes'],
  'k8s-removed-label': ['unlisted-voter-stays'],
  'k8s-firewall': ['refusals-keep-the-vote'],
  'k8s-job': ['unresponsive-rival-is-ignored'],
  'k8s-busy-sidecar': ['busy-sibling-is-stopped'],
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

const yieldingPeerOpens = parseMutant(`yielding-peer-opens: check model-checker, rules 13.23 13.5
After a lease, a blocked peer ignores the unresponsive address, instead of only yielding.
@ src/protocol/discovery/bootstrap.ts
- if (result?.kind !== 'silent') continue;
+ if (result?.kind !== 'silent' || now - result.since >= this.#options.leaseMs) continue;
@ src/protocol/discovery/bootstrap.ts
- if (next.kind === 'silent') return true;
+ if (next.kind === 'silent') return false;`);

const voterOverlapsWaits = parseMutant(`voter-overlaps-its-waits: check model-checker, rules 13.7
A voter that holds a lock starts the wait of one lease, while it still renews an unlisted holder.
@ src/protocol/discovery/search.ts
- state.isVoter && !carriesLocks
+ false`);

export const bootstrapMutants: readonly BootstrapMutant[] = [
  ...Object.entries(namesByScope).flatMap(([scope, names]) =>
    names.map((name) => ({ name, mutant: mutantNamed(name), scopes: [scopeNamed(scope)] })),
  ),
  withoutPodRefusals('clear-before-listed', 'k8s-late-listing'),
  withoutPodRefusals('lease-starts-from-an-old-list', 'k8s-old-list'),
  { name: joinCarriesLocks.name, mutant: joinCarriesLocks, scopes: [scopeNamed('late-report')] },
  { name: lateExitIsIgnored.name, mutant: lateExitIsIgnored, scopes: [scopeNamed('late-exit')] },
  { name: lateVoteIsIgnored.name, mutant: lateVoteIsIgnored, scopes: [scopeNamed('late-voter')] },
  {
    name: yieldingPeerOpens.name,
    mutant: yieldingPeerOpens,
    scopes: [scopeNamed('dns-broken-link')],
  },
  {
    name: voterOverlapsWaits.name,
    mutant: voterOverlapsWaits,
    scopes: [scopeNamed('k8s-voter-holds')],
  },
  ...listingMutants.map(({ mutant, scope }) => {
    return { name: mutant.name, mutant, scopes: [scopeNamed(scope)] };
  }),
  {
    name: 'model-repeats-origin',
    scopes: [{ ...scopeNamed('twice'), repeatsOrigin: true }],
  },
  // The known gaps of rule 13.22. Each shows that the scopes need the limit that it lifts.
  {
    name: 'gap-late-list',
    scopes: [{ ...scopeNamed('k8s-firewall'), lookUpMsMax: 2_000 }],
  },
  {
    name: 'gap-job-behind-a-firewall',
    scopes: [{ ...scopeNamed('k8s-job'), isFirewall: true, hanging: '' }],
  },
  {
    name: 'gap-relayed-vote',
    scopes: [
      {
        ...scopeNamed('k8s-unlabeled-member'),
        // The passive voter stands for an unlisted pod that hands off its vote before its deadline.
        unlabeled: 'ac',
        budgets: { beats: 5, moves: 1, partitions: 1 },
        prelude: `partition, unlabel a, unlabel c, start b, publish b,
          list b, beat, list b, beat, list b, beat, vote c>a`,
      },
    ],
  },
];

/**
 * A running pod's refusal blocks the bootstrap (rule 13.8), which hides these bugs in their scopes.
 * That defense is removed too, so that the scope tests the rule behind it.
 */
function withoutPodRefusals(name: string, scope: string): BootstrapMutant {
  const mutant = mutantNamed(name);
  const edits = [...mutant.edits, ...mutantNamed('running-pods-are-outvoted').edits];
  return { name, mutant: { ...mutant, edits }, scopes: [scopeNamed(scope)] };
}

function scopeNamed(suffix: string): BootstrapScope {
  const scope = bootstrapScopes.find(({ name }) => name === `bootstrap-${suffix}`);
  if (scope === undefined) throw new RangeError(`No scope is named bootstrap-${suffix}`);
  return scope;
}
