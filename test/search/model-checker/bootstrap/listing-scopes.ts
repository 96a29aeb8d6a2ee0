/** The bootstrap scopes in which the list omits a peer, or describes it wrongly. */

import type { BootstrapScope } from './scope.ts';

/** The only voter may lose its label at any time, and cannot reach the pod that replaces it. */
const removedLabel = {
  platform: 'kubernetes',
  timing: { beatMs: 1_000, leaseMs: 3_000 },
  isHealthy: true,
  peers: ['voter', 'later'],
  active: 'ab',
  unlabeled: 'a',
  apart: 'b',
  prelude: 'partition',
} as const;

/** The same, with a Job that holds a lock. With this lease, the early resignation matters. */
const unlistedHolder = {
  ...removedLabel,
  timing: { beatMs: 1_000, leaseMs: 5_000 },
  peers: ['voter', 'later', 'holder'],
  neverListed: 'c',
  hanging: 'a',
  goals: ['a resigns as unlisted', 'overlap with an unlisted holder'],
} as const;

/** A pod has the IP address of a dead pod that is still listed, and cannot reach the next pod. */
const reusedAddress = {
  platform: 'kubernetes',
  timing: { leaseMs: 4_000 },
  isHealthy: true,
  peers: ['new', 'later'],
  active: 'ab',
  reusedAddresses: 'a',
  apart: 'b',
  prelude: 'partition, list a, beat, list a, beat, list a, beat',
} as const;

/** A batch program may get the only vote, and cannot reach the restarted service. */
const batchProgram = {
  platform: 'dns',
  isHealthy: true,
  peers: ['later', 'voter', 'member', 'holder'],
  active: 'ac',
  neverListed: 'cd',
  successors: 'c',
  victims: 'b',
  apart: 'a',
  budgets: { beats: 6, moves: 1, crashes: 1, partitions: 1 },
  prelude: 'partition, beat, list c, beat, list c',
  goals: ['c gets the vote', 'c resigns as unlisted', 'lock expires', 'opens after all moves'],
} as const;

/** One new peer joins the old mesh and gets its vote. */
const handoff = { lateReports: 1, quorums: 1, moves: 1 };

export const listingScopes: readonly BootstrapScope[] = [
  {
    name: 'bootstrap-k8s-late-listing',
    description: 'a peer bootstraps behind a partition before an older pod is listed',
    platform: 'kubernetes',
    isHealthy: true,
    // The answer of c offsets the refusal of b, which the mutant needs (see mutants.ts).
    peers: ['new', 'later', 'later'],
    active: 'ab',
    unlisted: 'a',
    apart: 'b',
    budgets: { beats: 5, partitions: 1 },
    prelude: 'publish b, list a, ask a>b, beat, list a, ask a>b, partition, start b',
    goals: ['b opens', 'a waits for a hidden voter'],
  },
  {
    name: 'bootstrap-k8s-old-list',
    description: "a slow lookup hides the voter that renews an unlisted holder's lock",
    platform: 'kubernetes',
    isHealthy: true,
    // The responses of b and f offset the refusals of c and d, which the mutant needs.
    peers: ['new', 'new', 'voter', 'later', 'holder', 'new'],
    neverListed: 'e',
    victims: 'cd',
    // A crashed pod blocks the bootstrap for 3 s after it leaves the list (rule 13.8).
    budgets: { ...handoff, beats: 4, delays: 1, crashes: 2 },
    prelude: `list a, start d, publish d, late-report c>d, quorum d, vote c>d, crash c, unlist c,
      ask a>b, ask a>c, ask a>f`,
    goals: ['lock expires', 'opens after all delays', 'opens after all crashes'],
  },
  {
    name: 'bootstrap-k8s-rejected-link',
    description: 'the voter refuses the oldest pod, which yields to a pod that reaches both',
    platform: 'kubernetes',
    // The response of b outnumbers the refusal of c, whose quorum can return at any time.
    peers: ['new', 'new', 'voter'],
    active: 'ab',
    apart: 'a',
    bridges: 'b',
    isFirewall: true,
    budgets: { beats: 4, partitions: 1, quorums: 1 },
    prelude: 'partition',
    goals: ['b opens', 'a waits for a hidden voter', 'opens after all quorums'],
  },
  {
    name: 'bootstrap-k8s-late-status',
    description:
      "a restarted pod gets the vote while its previous container's statuses are in transit",
    platform: 'kubernetes',
    isHealthy: true,
    peers: ['later', 'voter', 'new'],
    restarted: 'c',
    victims: 'b',
    apart: 'a',
    budgets: { ...handoff, beats: 2, delays: 1, crashes: 1, partitions: 1 },
    prelude: 'partition, late-report b>c, quorum c, start a, publish a',
    goals: [
      'c is reported as stopped while it runs',
      'c gets the vote',
      'a waits for a hidden voter',
      'a opens',
    ],
  },
  {
    ...reusedAddress,
    name: 'bootstrap-k8s-reused-ip',
    description: 'a pod outside the selector has the IP address of a dead pod that is still listed',
    neverListed: 'a',
    budgets: { beats: 6, delays: 1, partitions: 1 },
    goals: ['b opens', 'opens after all delays'],
  },
  {
    ...reusedAddress,
    name: 'bootstrap-k8s-reused-ip-late',
    description: 'as k8s-reused-ip, for a matching pod that is listed late',
    unlisted: 'a',
    budgets: { beats: 6, delays: 1, partitions: 1 },
    // The dead pod is removed before this pod is listed.
    prelude: `${reusedAddress.prelude}, list a, dead-pod a, dead-pod a`,
    goals: ['a opens', 'b opens', 'opens after all delays'],
  },
  {
    ...reusedAddress,
    name: 'bootstrap-k8s-no-pod-name',
    description:
      'as k8s-reused-ip, but the token names no pod, so the peer votes until the entry is removed',
    // The peer takes the dead pod's entry for its own, so only rule 13.22 protects the next mesh.
    tokenNamesNoPod: true,
    neverListed: 'a',
    budgets: { beats: 6, partitions: 1 },
    goals: ['a opens', 'a resigns as unlisted', 'b opens'],
  },
  {
    ...removedLabel,
    name: 'bootstrap-k8s-removed-label',
    description: 'the only voter loses its label, and the partition begins at any time',
    budgets: { beats: 7, partitions: 1 },
    // The partition may begin at any later time.
    prelude: 'beat',
    goals: [
      'a reads an empty list',
      'announcement beside a hidden voter',
      'a resigns as unlisted',
      'b opens',
    ],
  },
  {
    ...removedLabel,
    name: 'bootstrap-k8s-short-lease',
    description: 'as k8s-removed-label, with a lease of 2 s',
    timing: { beatMs: 1_000, leaseMs: 2_000 },
    budgets: { beats: 7, partitions: 1 },
    prelude: 'beat',
    goals: ['a reads an empty list', 'a resigns as unlisted', 'b opens'],
  },
  {
    ...removedLabel,
    name: 'bootstrap-k8s-firewall',
    description: 'as k8s-removed-label, with refused connections and a list that is 1 s late',
    // The voter lists every 2 s, and must have the result before its deadline.
    timing: { beatMs: 1_000, leaseMs: 4_000 },
    lookUpMsMax: 1_000,
    isFirewall: true,
    budgets: { beats: 7, delays: 1, partitions: 1 },
    goals: [
      'announcement beside a hidden voter',
      'a resigns as unlisted',
      'opens after all delays',
    ],
  },
  {
    ...removedLabel,
    name: 'bootstrap-k8s-unlabeled-member',
    description: 'a member gets the vote after it has lost its label',
    peers: ['member', 'later', 'voter'],
    successors: 'a',
    victims: 'c',
    isFirewall: true,
    budgets: { beats: 6, moves: 1, crashes: 1, partitions: 1 },
    prelude: `partition, unlabel a, start b, publish b,
      list b, ask b>c, beat, list b, ask b>c, beat`,
    goals: ['unlisted voter', 'a resigns as unlisted', 'opens after all moves'],
  },
  {
    ...unlistedHolder,
    name: 'bootstrap-k8s-job',
    description:
      'an unlisted voter serves an unlisted holder, whose lock overlaps the ' +
      'new mesh by at most 1 s',
    overlapMsMax: 1_000,
    budgets: { beats: 8, partitions: 1 },
    prelude: 'publish b, unlabel a',
  },
  {
    ...unlistedHolder,
    name: 'bootstrap-k8s-job-empty-list',
    description: 'as k8s-job, after an empty list, with an overlap of at most 3 s',
    overlapMsMax: 3_000,
    budgets: { beats: 8, partitions: 1 },
    prelude: 'partition, unlabel a',
  },
  {
    ...removedLabel,
    name: 'bootstrap-k8s-sidecar',
    description: 'the voter runs in a sidecar, and its pod is reported as stopped',
    unlabeled: '',
    sidecars: 'a',
    isFirewall: true,
    budgets: { beats: 6, partitions: 1 },
    goals: ['a is reported as stopped while it runs', 'a resigns as unlisted', 'b opens'],
  },
  {
    name: 'bootstrap-k8s-busy-sidecar',
    description: 'as k8s-sidecar, but the voter reads no list',
    platform: 'kubernetes',
    isHealthy: true,
    // The passive voter stands for one that is too busy to read a list.
    peers: ['later', 'voter'],
    sidecars: 'b',
    apart: 'a',
    hanging: 'a',
    budgets: { beats: 4, delays: 1, partitions: 1 },
    goals: ['b is reported as stopped while it runs', 'a waits for a hidden voter'],
  },
  {
    ...batchProgram,
    name: 'bootstrap-dns-never-listed',
    description: 'a peer that DNS never lists gets the vote, and serves an unlisted holder',
  },
  {
    ...batchProgram,
    name: 'bootstrap-dns-long-delay',
    description: "as dns-never-listed, but both have three times the service's delay",
    longDelay: 'cd',
  },
  {
    ...batchProgram,
    name: 'bootstrap-dns-voter-omits',
    description: 'a voter whose list omits a peer exchanges notes with it, and gives it the vote',
    // The voter reads real lists, and must not tell the batch program that they contain it.
    peers: ['later', 'voter', 'member'],
    active: 'abc',
    neverListed: 'c',
    budgets: { ...batchProgram.budgets, beats: 4 },
    prelude: 'partition',
    goals: ['c gets the vote', 'c resigns as unlisted', 'opens after all moves'],
  },
  {
    ...batchProgram,
    name: 'bootstrap-dns-voter-lists',
    description: "a peer learns only from the voter's note that it is listed, and gets the vote",
    peers: ['later', 'voter', 'member'],
    active: 'abc',
    neverListed: '',
    listsOnlyOthers: 'c',
    budgets: { ...batchProgram.budgets, beats: 4 },
    prelude: 'partition',
    goals: ['c is listed by a voter', 'c gets the vote', 'a waits for a hidden voter'],
  },
];
