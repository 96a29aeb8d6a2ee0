/** The bootstrap mutants, each with a scope in which the model checker kills it. */

import { type Mutant, mutantNamed } from '../../mutation/mutants.ts';
import type { BootstrapScope } from './scope.ts';
import { bootstrapScopes } from './scopes.ts';

export interface BootstrapMutant {
  readonly name: string;
  /** Absent if the scope itself mutates the modelled driver, or breaks an assumption. */
  readonly mutant?: Mutant;
  readonly scope: BootstrapScope;
}

const namesByScope = {
  holders: ['opens-before-settled', 'bootstrapper-ignores-other-holders'],
  'late-report': [
    'opens-without-last-answers',
    'founds-before-all-resign',
    'bootstrapper-keeps-its-clock',
    'join-becomes-follow',
  ],
  'hidden-voter': ['last-answers-before-last-list', 'founds-without-a-last-list'],
  'vote-relay': ['last-list-before-an-end'],
  'resigned-voter': ['resigned-voter-returns'],
  'late-exit': ['late-exit-is-ignored'],
  'late-voter': ['late-vote-is-ignored'],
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
  'dns-never-listed': ['never-listed-voter-waits-longer', 'name-deadline-is-late'],
  'dns-broken-link': ['yielding-peer-opens'],
  'dns-long-delay': ['delay-is-not-reported', 'listing-is-not-reported'],
  'dns-voter-omits': ['voter-confirms-any-peer'],
  'k8s-rejected-link': ['running-pods-are-outvoted'],
  'k8s-late-status': ['stale-status-gives-a-vote', 'stopped-pod-votes', 'unlisted-pod-votes'],
  'k8s-removed-label': ['unlisted-voter-stays', 'every-list-is-safe'],
  'k8s-firewall': [
    'refusals-keep-the-vote',
    'deadline-follows-the-response',
    'voter-is-safe-with-a-quorum',
  ],
  'k8s-job': ['unresponsive-rival-is-ignored', 'voters-list-slowly', 'new-address-is-no-doubt'],
  'k8s-busy-sidecar': ['busy-sibling-is-stopped'],
  'k8s-voter-holds': ['voter-overlaps-its-waits'],
  'k8s-reused-ip': ['token-is-ignored'],
  'k8s-reused-ip-late': ['dead-pod-is-kept'],
  'k8s-short-lease': ['lookups-ignore-the-lease'],
  'k8s-unlabeled-member': ['pod-deadline-is-late'],
  'k8s-sidecar': ['stopped-pod-counts-as-listed'],
};

export const bootstrapMutants: readonly BootstrapMutant[] = [
  ...Object.entries(namesByScope).flatMap(([scope, names]) =>
    names.map((name) => ({ name, mutant: mutantNamed(name), scope: scopeNamed(scope) })),
  ),
  withoutPodRefusals('clear-before-listed', 'k8s-late-listing'),
  withoutPodRefusals('lease-starts-from-an-old-list', 'k8s-old-list'),
  {
    name: 'model-repeats-origin',
    scope: { ...scopeNamed('twice'), repeatsOrigin: true },
  },
  // The known gaps of rule 13.22. Each shows that the scopes need the limit that it lifts.
  {
    name: 'gap-late-list',
    scope: { ...scopeNamed('k8s-firewall'), lookUpMsMax: 2_000 },
  },
  {
    name: 'gap-job-behind-a-firewall',
    scope: { ...scopeNamed('k8s-job'), isFirewall: true, hanging: '' },
  },
  {
    name: 'gap-relayed-vote',
    scope: {
      ...scopeNamed('k8s-unlabeled-member'),
      // The passive voter stands for an unlisted pod that hands off its vote before its deadline.
      unlabeled: 'ac',
      budgets: { beats: 5, moves: 1, partitions: 1 },
      prelude: `partition, unlabel a, unlabel c, start b, publish b,
          list b, beat, list b, beat, list b, beat, vote c>a`,
    },
  },
];

/**
 * A running pod's refusal blocks the bootstrap (rule 13.8), which hides these bugs in their scopes.
 * That defense is removed too, so that the scope tests the rule behind it.
 */
function withoutPodRefusals(name: string, scope: string): BootstrapMutant {
  const mutant = mutantNamed(name);
  const edits = [...mutant.edits, ...mutantNamed('running-pods-are-outvoted').edits];
  return { name, mutant: { ...mutant, edits }, scope: scopeNamed(scope) };
}

function scopeNamed(suffix: string): BootstrapScope {
  const scope = bootstrapScopes.find(({ name }) => name === `bootstrap-${suffix}`);
  if (scope === undefined) throw new RangeError(`No scope is named bootstrap-${suffix}`);
  return scope;
}
