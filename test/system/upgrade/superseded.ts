/**
 * Released tests that a later release contradicts: it changed a behavior, and its own tests require
 * the change. No package can pass both tests, so the later release wins. A change made since the
 * last release never belongs here.
 */

import type { Difference } from './differences.ts';

const kind = 'superseded by a later release';
const wording = { kind, reason: 'A text for people has other words. Codes are stable.' } as const;
const firstWording = { ...wording, commits: ['7da2199'] };
const secondWording = { ...wording, commits: ['40e1636'] };
const rollouts = {
  commits: ['40e1636'],
  kind,
  reason: 'A peer with other mesh options was refused. It joins since 4c293409, for rollouts.',
} as const;

export const superseded: readonly Difference[] = [
  {
    commits: ['7da2199'],
    file: 'test/examples.integration.test.ts',
    tests: ['leader is seen'],
    kind,
    reason: '`election.run()` rejected if the program closed its peer. It resolves since 40e1636.',
    edits: [['and no more: true', 'and no more: false']],
  },
  {
    ...firstWording,
    file: 'test/examples.integration.test.ts',
    tests: ['simulate finds'],
    edits: [['stands still, for', 'is paused for']],
  },
  {
    ...secondWording,
    file: 'test/cli/access.long.test.ts',
    tests: ['the invalid call "status --timeout 0"'],
    edits: [["--timeout 0', 'whole number", "--timeout 0', 'Give a time"]],
  },
  {
    ...secondWording,
    file: 'test/cli/trace.long.test.ts',
    tests: ['trace --skew soon'],
    edits: [["soon', 2, 'Give a whole number", "soon', 2, 'Give a time"]],
  },
  {
    ...secondWording,
    file: 'test/cli/demo.long.test.ts',
    tests: ['ends with all its processes if its reader leaves'],
    edits: [["'They take turns'", '/(starts as process[^]*){3}/']],
  },
  {
    commits: ['40e1636'],
    file: 'test/doctor/doctor.long.test.ts',
    tests: ['finds a voter that speaks only protocol 3'],
    kind,
    reason: 'The test takes wire 3 for an unknown version. Peers speak it since 4c293409.',
    edits: [['libraryOfProtocol(version)', 'libraryOfProtocol(version === 3 ? 99 : version)']],
  },
  {
    ...rollouts,
    file: 'test/doctor/doctor.long.test.ts',
    tests: [
      'finds a voter with other options: {"lease"',
      'finds a voter with other voters',
      'blames the asked voter',
    ],
    edits: [
      ['} on a and b`', '} in force`'],
      [
        "start('c', { options });\n    const [fault] = await ward.finds(",
        "start('c', { options });\n" +
          "const [fault] = await ward.finds(options.lease ? '! options c' : ",
      ],
      ["'✕ options c'", "'! options c'"],
      ['[a b c] on a and b', '[a b c] in force'],
      [
        "[, fault] = await ward.finds('✕ no-quorum', '✕ options",
        "[fault] = await ward.finds('! options",
      ],
      ['`Restart a with lease', "'restart a with the options in force'); // "],
    ],
  },
  {
    ...rollouts,
    file: 'test/faults/create-peer.integration.test.ts',
    tests: ['voters', 'lease', 'quorum', 'replicas', 'maxClockDrift', 'members'].map(
      (option) => `a peer with {"${option}"`,
    ),
    timeoutMs: 8_000,
    edits: [
      [
        'const refusals = [',
        `const peers = await Promise.all(ids.map((id) => open(id)));
        await Promise.all(peers.map((peer) => peer.ready()));
        await peers[0].close();
        await (await open('a', options)).ready();
        const refusals = []; // `,
      ],
    ],
  },
  {
    ...rollouts,
    file: 'test/sim/changed-options.test.ts',
    tests: ['a rollout of', 'the first node of the rollout', 'a node that gives way'],
    edits: [
      ["toBe('starting')", "toBe('ready')"],
      ['expect(warning?.message)', '// '],
      ['timeout: 3_000', 'timeout: 30_000'],
      ["{ code: 'ERR_LOCK_TIMEOUT' }", '{ held: true }'],
      ['expect(String(refused))', '// '],
    ],
  },
];
