/** The bootstrap scopes that `npm run test:model` searches. */

import { listingScopes } from './listing-scopes.ts';
import type { BootstrapScope } from './scope.ts';

/** During a slow look-up, c passes its vote to d and exits. Then a announces, unaware of d. */
const hiddenVoter = `list a, beat, delay-list a, start d, late-report c>d, vote c>d, crash c,
  unlist c, ask a>b, ask a>c, ask a>b, beat, ask a>b, ask a>c, settled b>a, list a`;

/** b passes its vote to c and exits. Then a announces, before any of its lists includes c. */
const lateVoter = 'list a, start c, late-report b>c, vote b>c, crash b, ask a>b, beat';

/** One beat of a's `discoveryDelay` passes. */
const inDelay = 'list a, ask a>b, beat';

export const bootstrapScopes: readonly BootstrapScope[] = [
  {
    name: 'bootstrap-rivals',
    platform: 'directory',
    peers: ['holder', 'holder'],
    active: 'ab',
    budgets: { beats: 2, delays: 1 },
    goals: ['a opens', 'opens with a carried lock', 'opens after all delays'],
  },
  {
    name: 'bootstrap-late-rival',
    platform: 'directory',
    peers: ['later', 'holder'],
    active: 'ab',
    budgets: { beats: 2, delays: 1, timeouts: 1 },
    victims: 'ab',
    goals: ['a opens', 'b opens', 'opens with a carried lock'],
  },
  {
    name: 'bootstrap-rival-crash',
    platform: 'directory',
    peers: ['new', 'holder'],
    active: 'ab',
    victims: 'ab',
    budgets: { beats: 2, delays: 1, crashes: 1 },
    goals: ['a opens', 'b opens', 'opens after all crashes'],
  },
  {
    name: 'bootstrap-rivals-and-holder',
    platform: 'directory',
    peers: ['later', 'new', 'holder'],
    active: 'ab',
    budgets: { beats: 2 },
    goals: ['a opens', 'b opens', 'opens with a carried lock'],
  },
  {
    name: 'bootstrap-holders',
    platform: 'directory',
    peers: ['holder', 'holder', 'holder'],
    budgets: { beats: 2, delays: 1, crashes: 1 },
    goals: ['opens with a carried lock', 'opens after all crashes'],
  },
  {
    name: 'bootstrap-second-announcement',
    platform: 'directory',
    peers: ['new', 'holder'],
    budgets: { beats: 4, delays: 1, timeouts: 2 },
    goals: ['second announcement', 'opens after all timeouts'],
  },
  {
    name: 'bootstrap-twice',
    platform: 'directory',
    peers: ['new', 'new'],
    continuesAfterOpening: true,
    budgets: { beats: 3, moves: 1 },
    goals: ['second announcement', 'opens after all moves'],
  },
  {
    name: 'bootstrap-resigned-voter',
    platform: 'directory',
    peers: ['voter', 'member'],
    budgets: { beats: 2, delays: 1, quorums: 2 },
    goals: ['opens after all quorums'],
  },
  {
    name: 'bootstrap-late-report',
    platform: 'directory',
    peers: ['new', 'voter', 'holder'],
    budgets: { beats: 2, lateReports: 1, locks: 1 },
    goals: ['return to the old mesh', 'opens after all locks'],
  },
  {
    name: 'bootstrap-vote-moves',
    platform: 'directory',
    peers: ['new', 'voter', 'later'],
    budgets: { beats: 2, lateReports: 1, moves: 1, crashes: 1 },
    goals: [
      'vote moves during the wait',
      'vote moves after the announcement',
      'opens after all moves',
    ],
  },
  {
    name: 'bootstrap-hidden-voter',
    platform: 'directory',
    peers: ['new', 'new', 'voter', 'later'],
    victims: 'cd',
    budgets: { beats: 3, delays: 1, lateReports: 2, moves: 2, crashes: 2 },
    slowMax: 2,
    prelude: hiddenVoter,
    goals: ['vote moves after the announcement', 'return to the old mesh', 'a opens'],
  },
  {
    name: 'bootstrap-vote-relay',
    platform: 'directory',
    peers: ['new', 'new', 'voter', 'later', 'later'],
    budgets: { beats: 2, delays: 1, lateReports: 3, moves: 3, crashes: 3 },
    slowMax: 2,
    prelude: `${hiddenVoter}, late-report d>b, vote d>b, crash d, unlist d`,
    goals: ['e gets the vote', 'a opens'],
  },
  {
    name: 'bootstrap-late-voter',
    platform: 'directory',
    peers: ['new', 'voter', 'later', 'later'],
    budgets: { beats: 1, lateReports: 2, moves: 2, crashes: 2 },
    prelude: lateVoter,
    goals: ['d gets the vote', 'vote moves after the announcement', 'opens after all crashes'],
  },
  {
    name: 'bootstrap-late-exit',
    platform: 'directory',
    peers: ['new', 'voter', 'later', 'later'],
    budgets: { beats: 1, delays: 1, lateReports: 2, moves: 2, crashes: 2 },
    // The question to c and the last lookup are both pending after this prelude.
    prelude: `${lateVoter}, list a, ask a>b`,
    goals: ['d gets the vote', 'opens after all delays', 'opens after all crashes'],
  },
  {
    name: 'bootstrap-dns-rivals',
    platform: 'dns',
    peers: ['new', 'new'],
    active: 'ab',
    unlisted: 'ab',
    budgets: { beats: 4 },
    goals: ['a opens', 'rival announcements'],
  },
  {
    name: 'bootstrap-dns-partition',
    platform: 'dns',
    peers: ['new', 'new'],
    active: 'ab',
    unlisted: 'a',
    victims: 'ab',
    budgets: { beats: 4, timeouts: 6 },
    goals: ['a opens', 'opens after all timeouts'],
  },
  {
    name: 'bootstrap-dns-young-voter',
    platform: 'dns',
    peers: ['new', 'voter'],
    unlisted: 'b',
    budgets: { beats: 5, delays: 1, timeouts: 2, quorums: 1 },
    goals: ['opens after all quorums', 'opens after all timeouts'],
  },
  {
    name: 'bootstrap-dns-young-holder',
    platform: 'dns',
    peers: ['voter', 'later'],
    budgets: { beats: 4, delays: 1, lateReports: 1, locks: 1 },
    goals: ['lock expires', 'opens beside an unlisted peer'],
  },
  {
    name: 'bootstrap-dns-vote-moves',
    platform: 'dns',
    peers: ['new', 'voter', 'later'],
    victims: 'b',
    timing: { delayMs: 6_000 },
    budgets: { beats: 5, lateReports: 1, moves: 1, timeouts: 1 },
    prelude: `${inDelay}, ${inDelay}`,
    goals: ['unlisted voter', 'vote moves during the wait', 'a opens'],
  },
  {
    name: 'bootstrap-dns-voter-crash',
    platform: 'dns',
    peers: ['new', 'voter', 'later'],
    victims: 'b',
    budgets: { beats: 4, lateReports: 1, moves: 1, crashes: 1 },
    prelude: inDelay,
    goals: ['unlisted voter', 'vote moves during the wait', 'opens after all crashes'],
  },
  {
    name: 'bootstrap-dns-silent-voter',
    platform: 'dns',
    peers: ['new', 'voter', 'later'],
    victims: 'b',
    budgets: { beats: 5, lateReports: 1, moves: 1, crashes: 1, timeouts: 3 },
    prelude: `list a, timeout a>b, beat, list a, timeout a>b, beat, start c,
      late-report b>c, vote b>c`,
    goals: ['unlisted voter', 'bootstrapping peer joins the old mesh'],
  },
  {
    name: 'bootstrap-dns-silent-crash',
    platform: 'dns',
    // The answer of b offsets the refusal of c, which would otherwise block a (rule 13.8).
    peers: ['new', 'new', 'voter', 'later'],
    victims: 'c',
    budgets: { beats: 5, lateReports: 1, moves: 1, crashes: 1, timeouts: 1 },
    prelude: `list a, ask a>b, ask a>c, beat, list a, ask a>b, timeout a>c, beat, list a, ask a>b,
      start d, late-report c>d, vote c>d, crash c`,
    goals: ['unlisted voter', 'bootstrapping peer joins the old mesh'],
  },
  ...listingScopes,
];
