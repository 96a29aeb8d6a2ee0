/** What each release found in the files that it stored. record.ts prints a new entry. */

interface StoredRelease {
  readonly commit: string;
  /** The version of its traces. */
  readonly format: number;
  /** The number of grants in the trace `peers`. */
  readonly grants: number;
  readonly state: object;
  /** Its traces other than `peers` and `simulation`. */
  readonly more?: readonly {
    readonly name: string;
    readonly grants: number;
    /** The IDs of the holders of x, in order. */
    readonly holders: string;
    readonly processes: readonly string[];
  }[];
  readonly hasSavedRuns?: true;
  readonly hasLocksInUse?: true;
  /** The last token of the mesh that left the directory `discover`. */
  readonly lastToken?: number;
}

const [voter, member, survivor] = ['vm-728dda1472', 'vm-9cc88b1d5e', 'vm-a408dedf87'];

/** The voters and options in each state file that has them. */
const kept = { state: { configuration: { leaseMs: 2_000, members: true, voters: [...'abc'] } } };

export const releases: readonly StoredRelease[] = [
  {
    commit: '7da2199',
    format: 1,
    grants: 18,
    state: { incarnation: 385782594600072, mark: 385782611009588 },
  },
  {
    commit: '40e1636',
    format: 2,
    grants: 18,
    state: { incarnation: 385782594257020, mark: 385782616522804 },
  },
  {
    commit: '4c293409',
    format: 3,
    grants: 24,
    state: {
      incarnation: 386555964547294,
      mark: 386555988205652,
      kept,
    },
  },
  {
    commit: 'd64ef6bf',
    format: 3,
    grants: 16,
    state: {
      incarnation: 387044375828844,
      mark: 387044408234004,
      kept,
    },
    more: [
      // The voter is killed with x, and its survivor founds with a lock. A member is killed with x.
      {
        name: 'folder',
        grants: 5,
        holders: [voter, survivor, member, survivor].join(''),
        processes: [
          voter,
          `${voter}#2`,
          member,
          `${member}#2`,
          survivor,
          `${survivor}#2`,
          `${survivor}#3`,
        ],
      },
    ],
  },
  {
    commit: 'ff235ef4',
    format: 3,
    grants: 12,
    state: {
      incarnation: 387370039912631,
      mark: 387370065051732,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-fd6cb75db6vm-8f9ea230f7vm-98f4ab4efcvm-8f9ea230f7',
        processes: [
          'vm-8f9ea230f7',
          'vm-8f9ea230f7#2',
          'vm-8f9ea230f7#3',
          'vm-98f4ab4efc',
          'vm-98f4ab4efc#2',
          'vm-fd6cb75db6',
          'vm-fd6cb75db6#2',
        ],
      },
    ],
  },
  {
    commit: '29054ce6',
    format: 3,
    grants: 12,
    state: {
      incarnation: 387666479807038,
      mark: 387666506399828,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-011a436a9avm-8531426514vm-7f68df25aevm-8531426514',
        processes: [
          'vm-011a436a9a',
          'vm-011a436a9a#2',
          'vm-7f68df25ae',
          'vm-7f68df25ae#2',
          'vm-8531426514',
          'vm-8531426514#2',
          'vm-8531426514#3',
        ],
      },
    ],
    hasSavedRuns: true,
  },
  {
    commit: 'b91cc7a3',
    format: 3,
    grants: 12,
    state: {
      incarnation: 388059790629502,
      mark: 388059817349204,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-248e9e53c6vm-733569b582vm-251750d9c2vm-733569b582',
        processes: [
          'vm-248e9e53c6',
          'vm-248e9e53c6#2',
          'vm-251750d9c2',
          'vm-251750d9c2#2',
          'vm-733569b582',
          'vm-733569b582#2',
          'vm-733569b582#3',
        ],
      },
    ],
    hasSavedRuns: true,
  },
  {
    commit: '84790533',
    format: 3,
    grants: 12,
    state: {
      incarnation: 388337778376674,
      mark: 388337804722260,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-ce968060efvm-ab94b367davm-bf5037482fvm-ab94b367da',
        processes: [
          'vm-ab94b367da',
          'vm-ab94b367da#2',
          'vm-ab94b367da#3',
          'vm-bf5037482f',
          'vm-bf5037482f#2',
          'vm-ce968060ef',
          'vm-ce968060ef#2',
        ],
      },
    ],
    hasSavedRuns: true,
  },
  {
    commit: '4acbe076',
    format: 3,
    grants: 14,
    state: {
      incarnation: 388749901416474,
      mark: 388749928247380,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-3090486379vm-49e5fe6f3evm-9aee563264vm-49e5fe6f3e',
        processes: [
          'vm-3090486379',
          'vm-3090486379#2',
          'vm-49e5fe6f3e',
          'vm-49e5fe6f3e#2',
          'vm-49e5fe6f3e#3',
          'vm-9aee563264',
          'vm-9aee563264#2',
        ],
      },
    ],
    hasSavedRuns: true,
  },
  {
    commit: '9524840d',
    format: 3,
    grants: 16,
    state: {
      incarnation: 389147831539846,
      mark: 389147857662036,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-6624b9d48fvm-d8689db1f9vm-2b1285ef7cvm-d8689db1f9',
        processes: [
          'vm-2b1285ef7c',
          'vm-2b1285ef7c#2',
          'vm-6624b9d48f',
          'vm-6624b9d48f#2',
          'vm-d8689db1f9',
          'vm-d8689db1f9#2',
          'vm-d8689db1f9#3',
        ],
      },
    ],
    hasSavedRuns: true,
  },
  {
    commit: 'eb30bfa1',
    format: 3,
    grants: 16,
    state: {
      incarnation: 389476345938345,
      mark: 389476372496468,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-20f7f574a0vm-0d17d06aedvm-c0f45d7823vm-0d17d06aed',
        processes: [
          'vm-0d17d06aed',
          'vm-0d17d06aed#2',
          'vm-0d17d06aed#3',
          'vm-20f7f574a0',
          'vm-20f7f574a0#2',
          'vm-c0f45d7823',
          'vm-c0f45d7823#2',
        ],
      },
    ],
    hasSavedRuns: true,
  },
  {
    commit: '76cbc89c',
    format: 3,
    grants: 17,
    state: {
      incarnation: 390631886933594,
      mark: 390631917244500,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-5916d7b807vm-7146ee98ebvm-b19da1632dvm-7146ee98eb',
        processes: [
          'vm-5916d7b807',
          'vm-5916d7b807#2',
          'vm-7146ee98eb',
          'vm-7146ee98eb#2',
          'vm-7146ee98eb#3',
          'vm-b19da1632d',
          'vm-b19da1632d#2',
        ],
      },
    ],
    hasSavedRuns: true,
    lastToken: 258741047586816,
  },
  {
    commit: 'd854192f',
    format: 3,
    grants: 17,
    state: {
      incarnation: 391162411715817,
      mark: 391162440888404,
      kept,
    },
    more: [
      {
        name: 'folder',
        grants: 5,
        holders: 'vm-3059f0d24bvm-67ffaaeeaevm-e21256b2favm-67ffaaeeae',
        processes: [
          'vm-3059f0d24b',
          'vm-3059f0d24b#2',
          'vm-67ffaaeeae',
          'vm-67ffaaeeae#2',
          'vm-67ffaaeeae#3',
          'vm-e21256b2fa',
          'vm-e21256b2fa#2',
        ],
      },
    ],
    hasSavedRuns: true,
    hasLocksInUse: true,
    lastToken: 258741044875264,
  },
];
