/**
 * The released tests that may fail with the current package. Any other failure is a breaking
 * change, and must be fixed in the package. docs/upgrading.md has the upgrade step for each
 * difference. A reworded message belongs in wording.txt instead.
 */

/** Only these kinds of difference are accepted. */
type Kind =
  | 'a corrected wrong result'
  | 'a refused set-up that could give two holders'
  | 'a closed way in'
  | 'the inner structure of a snapshot'
  | 'a job without the lock of its name'
  // It has no entry: the released tests of the clock import inner files, so they do not run here.
  | 'a clock that no longer throws'
  // These two have no entry: no public test of a release expects the refusal, or fills the room.
  | 'a drain that admits the calls of a holder'
  | 'less room for results'
  // It has no entry: the released test that expects the refusal imports an inner file.
  | 'a folder in the home that is no longer refused'
  // These have no entry: no public test of a release expects the old wait, or sets both ports.
  | 'a shorter wait after an exit during a file operation'
  | 'the port of the API from KUBERNETES_SERVICE_PORT'
  // These have no entry: no public test disables certificate checks, or reads a logged error.
  | 'a CA that is always checked'
  | 'a logged error without its attached data'
  | 'timers and random functions that work in a simulation'
  | 'I/O that works in a simulation'
  | 'a failure report without protocol events'
  | 'a new warning'
  | 'a changed table in the text output of the CLI'
  | 'superseded by a later release';

export interface Difference {
  readonly commits: readonly string[];
  readonly file: string;
  /** The beginnings of the names of the tests. Each must fail as it was released. */
  readonly tests: readonly string[];
  readonly kind: Kind;
  readonly reason: string;
  /** The time for each test of the file before the edits, if the listed tests never end. */
  readonly timeoutMs?: number;
  /** A program that the tests start, if the edits apply to it instead of the file. */
  readonly program?: string;
  /** Replacements in the file. With them, the tests must pass. */
  readonly edits: readonly (readonly [before: string, after: string])[];
}

const simulatedTimer = {
  tests: ['runs simulations, too'],
  kind: 'timers and random functions that work in a simulation',
  reason: 'A service must run unchanged. Child processes are still blocked.',
  program: 'dist/test/sim/node-test.js',
  edits: [
    ['setTimeout(', "process.getBuiltinModule('child_process').spawn('node', "],
    ['call setTimeout', 'call .*spawn'],
  ],
} as const;

const earlyExit = {
  commits: ['b91cc7a3'],
  kind: 'a corrected wrong result',
  reason: 'A run passed although the service had exited with an error before any fault.',
} as const;

const simulatedIo = {
  commits: ['b91cc7a3'],
  kind: 'I/O that works in a simulation',
  reason: 'A real service listens on a port, and uses synchronous zlib.',
} as const;

export const differences: readonly Difference[] = [
  {
    commits: ['84790533'],
    file: 'test/sim/guards/virtual-network.portable.long.test.ts',
    tests: [
      'a crash during a request gives',
      'resets fail applied and unapplied requests of a socket',
      'an abort right after a response',
      'fetch gives up on a server',
    ],
    kind: 'a corrected wrong result',
    reason: "Node's fetch rejects port 7, and reports a closed connection as UND_ERR_SOCKET.",
    edits: [
      ['listen(7)', 'listen(8)'],
      ['localhost:7', 'localhost:8'],
      // The table's code is part of the test's name, which must not change.
      ['.toBe(result)', ".toBe('UND_ERR_SOCKET')"],
    ],
  },
  {
    ...earlyExit,
    file: 'test/sim/guards/ordinary-code.test.ts',
    tests: ['ends alone with call 0'],
    edits: [['[() => process.exit(1)', '[() => process.exit(0)']],
  },
  {
    ...earlyExit,
    file: 'test/sim/run/reports.test.ts',
    tests: ['an exit with code 1'],
    edits: [['process.exit(code)', "{ sim.node('b').pause(10); process.exit(code); }"]],
  },
  {
    ...simulatedIo,
    file: 'test/sim/guards/ordinary-code.test.ts',
    tests: ['with its seed and "sim.real()" after unawaited call 4'],
    edits: [['createGzip()', "createGzip().end('text')"]],
  },
  {
    ...simulatedIo,
    file: 'test/sim/guards/load.long.test.ts',
    tests: ['import { Server }'],
    edits: [
      [
        "simulate({ 'app.mjs': source })",
        `simulate({ 'app.mjs': source.replace('(0,', "('a.sock',") })`,
      ],
      ['/inject', '/TCP port'],
    ],
  },
  {
    commits: ['b91cc7a3'],
    file: 'test/sim/guards/load.long.test.ts',
    tests: ['each process has its own CommonJS', 'a dynamic import'],
    kind: 'a new warning',
    reason: 'A service without "discover" would not share its locks in production.',
    edits: [['createPeer()', 'createPeer({ discover: undefined })']],
  },
  {
    commits: ['b91cc7a3'],
    file: 'test/sim/run/reports.test.ts',
    tests: ['an early log line'],
    kind: 'a failure report without protocol events',
    reason: 'Protocol events matter only if a built-in check has failed.',
    edits: [['Last events:', 'To reproduce:']],
  },
  { commits: ['7da2199'], file: 'test/sim/sim-vitest.integration.test.ts', ...simulatedTimer },
  { commits: ['40e1636'], file: 'test/sim/sim-vitest.long.test.ts', ...simulatedTimer },
  {
    commits: ['ff235ef4', '29054ce6'],
    file: 'test/system/examples/examples.long.test.ts',
    tests: ['cron '],
    kind: 'a new warning',
    reason: 'The example prints every warning, and catches up across hosts without any history.',
    edits: [["'job-failed: Error: The mail", "'records: undefined', 'job-failed: Error: The mail"]],
  },
  {
    commits: ['7da2199'],
    file: 'test/sim/sim-steps.test.ts',
    tests: ['lets signs of life pass'],
    kind: 'a corrected wrong result',
    reason:
      'A voter was unreachable after half a lease of silence. So a busy process lost its links ' +
      'and its locks within its lease. A link now lasts for a whole lease.',
    edits: [['sim.sleep(4_000)', 'sim.sleep(10_000)']],
  },
  {
    commits: ['40e1636'],
    file: 'test/cli/trace.long.test.ts',
    tests: ['trace --check --skew 5 --without tokens'],
    kind: 'a corrected wrong result',
    reason: 'The command said that nothing is wrong, although it had left out a check.',
    edits: [['no problems found\\n', 'no problems found in the checked parts']],
  },
  {
    commits: ['40e1636'],
    file: 'test/cli/locks.long.test.ts',
    tests: ['locks tells leaders, readers, permits and cached locks apart'],
    kind: 'a corrected wrong result',
    reason: 'The candidate of an election counted as a waiting call, although no caller waited.',
    edits: [['/and 1 call waits', '/and 0 calls wait']],
  },
  {
    commits: ['40e1636'],
    file: 'test/cli/locks.long.test.ts',
    tests: ['locks does not show the finished run of a job as held'],
    kind: 'a job without the lock of its name',
    reason: 'A record remembers the run. To hold the lock of that name, take it inside the work.',
    edits: [
      ['const [{ name }] = JSON', 'const locks = JSON'],
      [
        "(await run(['locks', name], env)).stdout).toContain('b has finished this run.'",
        'locks).toEqual([]',
      ],
    ],
  },
  ...Object.entries({
    'test/cli/discover.long.test.ts': ['4c293409'],
    'test/cli/discover.slow.test.ts': ['d64ef6bf'],
    'test/tools/cli/discover.slow.test.ts': ['ff235ef4', '29054ce6', 'b91cc7a3', '84790533'],
  }).map(
    ([file, commits]): Difference => ({
      commits,
      file,
      tests: ['each command finds the mesh in a'],
      kind: 'a changed table in the text output of the CLI',
      reason: 'In single-host mode, status lists a member with its PID, and not by its socket.',
      edits: [
        ['\\\\.sock +answers +', '\\n'],
        ['}`));\n  expect(status.code)', '} +member .* \\\\d+\\n`));\n  expect(status.code)'],
      ],
    }),
  ),
];
