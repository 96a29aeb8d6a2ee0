/**
 * Findings for synthetic reports that real processes would produce only rarely or after minutes.
 */

import { expect, test } from 'vitest';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import type * as reports from '../../../src/tools/observer/report.ts';
import { findingsOf } from '../../../src/tools/report/findings.ts';
import {
  addressFindingsOf,
  addressResultsOf,
} from '../../../src/tools/report/findings-addresses.ts';
import { findingKinds } from '../../../src/tools/report/findings-model.ts';
import { summaryOf } from '../../support/doctor/doctor-mesh.ts';
import { textOf } from '../../support/sources.ts';
import { entriesOf } from '../../tidy/readme.ts';

const at = 10_000_000;
const linkedAt = at - 100_000;
const voters = ['a', 'b', 'c'];
const division = { quorum: 2, replicas: 3 };

type Change = Partial<reports.PeerEntry> & { readonly own?: Partial<reports.PeerReport> };
type Changes = Readonly<Record<string, Change>>;

function linkTo(peer: string, change: Partial<reports.LinkReport> = {}): reports.LinkReport {
  const ends = { url: `ws://${peer}:7400`, address: `${peer}:7400` };
  return { peer, state: 'up', since: linkedAt, ...ends, code: null, reason: null, ...change };
}

function ownReportOf(id: string): reports.PeerReport {
  const voting = { url: null, state: 'voting', since: linkedAt, reason: null } as const;
  return {
    at,
    startedAt: 0,
    pid: 1,
    url: null,
    status: {
      id,
      mesh: 'lockmesh',
      incarnation: 1,
      state: 'ready',
      ...division,
      groups: { count: 1, quorate: 1, without: [] },
      epoch: 0,
      lease: 10_000,
      change: null,
      rollout: null,
      discovery: null,
      voters: voters.map((voter) => ({ ...voting, id: voter, self: voter === id })),
      members: [],
      held: 0,
      pending: 0,
    },
    versions: { lockmesh: '0.1.0', node: '20.19.0', protocol: { min: 2, max: 2 } },
    links: voters.filter((other) => other !== id).map((other) => linkTo(other)),
    probes: [],
    refusals: [],
    events: [],
    stalls: [],
    stateFile: null,
    counts: { held: 0, waiting: 0, grants: 0, refusals: {} },
  };
}

function reportWith(changes: Changes): reports.MeshReport {
  const peers = voters.map((id): reports.PeerEntry => {
    const { own, ...entry } = changes[id] ?? {};
    const report = entry.missing ? null : { ...ownReportOf(id), ...own };
    const times = { roundTripMs: report && 0, clockOffsetMs: report && 0 };
    return { id, role: 'voter', address: null, missing: null, report, ...times, ...entry };
  });
  const options = { lease: 10_000, maxClockDrift: 0.01, members: true, allowSteal: false };
  return { at, from: 'a', mesh: { name: 'lockmesh', voters, ...division, ...options }, peers };
}

function refused(code: reports.FaultCode, peer: string, ageMs: number): Change {
  const rest = { address: '10.0.0.9:5000', byUs: true, reason: code, option: null };
  return { own: { refusals: [{ at: at - ageMs, code, peer, facts: { detail: code }, ...rest }] } };
}

function probed(code: reports.FaultCode, ...targets: readonly string[]): Change {
  const failure = { url: '', code, reason: code, answeredAs: null };
  return { own: { probes: targets.map((voter) => ({ voter, ...failure })) } };
}

function cutFromC(code: reports.FaultCode, reason: string = code): Change {
  return { own: { links: [linkTo('c', { state: 'down', code, reason })] } };
}

const stalled = (ms: number, ageMs: number): Change => ({
  own: { stalls: [{ at: at - ageMs, ms }] },
});
const diskFull: Change = { own: { stateFile: { path: '/state', fault: 'ENOSPC' } } };
const duplicate = refused('duplicate', 'c', 9);

test.each<[string, Changes, string[]]>([
  ['a lasting refusal', { a: refused('secret', 'cron', 70_000) }, ['✕ secret cron']],
  ['a refusal that has ended', { a: refused('secret', 'cron', 80_000) }, []],
  ['a slow client', { a: refused('timeout', 'cron', 0) }, []],
  ['a duplicate', { a: duplicate, b: duplicate }, ['✕ duplicate-id c']],
  ['a duplicate that has ended', { a: refused('duplicate', 'c', 80_000) }, []],
  ['a restart with a dead link', { a: duplicate, c: { missing: 'silent' } }, ['✕ unreachable c']],
  [
    'a link that closes during the report',
    { a: probed('timeout', 'c'), c: { missing: 'unreachable' } },
    ['✕ unreachable c'],
  ],
  [
    'a voter that stops between its report and the probes',
    { a: probed('connection-refused', 'c'), c: { own: { probes: null } } },
    [],
  ],
  ['a short pause', { b: stalled(1_500, 0) }, []],
  ['an old pause', { b: stalled(14_000, 16 * 60_000) }, []],
  ['a slow response', { b: { clockOffsetMs: 1_400, roundTripMs: 3_000 } }, []],
  ['a peer that cannot dial out', { b: probed('timeout', 'a', 'c') }, ['! one-way b']],
  ['a peer without DNS', { b: probed('unresolved', 'a', 'c') }, ['! dead-name b']],
  [
    'a different mesh at the URL of a linked voter',
    { b: probed('secret', 'c') },
    ['! wrong-address c'],
  ],
  [
    'a cause that only one peer reports',
    { a: cutFromC('closed'), b: cutFromC('tls') },
    ['✕ certificate c'],
  ],
  [
    'two full disks',
    { b: diskFull, c: diskFull },
    ['✕ no-quorum', '✕ state-file b', '✕ state-file c'],
  ],
  [
    'several faults',
    { a: probed('unresolved', 'b'), b: stalled(14_000, 0), c: diskFull },
    ['✕ state-file c', '! dead-name b', '! stall b'],
  ],
])('the findings for %s', (_, changes, wanted) => {
  expect(findingsOf(reportWith(changes)).map(summaryOf)).toEqual(wanted);
});

/** A report of three peers with `discover` in three zones, each with this address list. */
function discovered(list: readonly string[], changes: Changes = {}): reports.MeshReport {
  const report = reportWith(changes);
  for (const { id, report: own } of report.peers) {
    const place = { source: 'pay:7400', address: `${id}:7400`, zone: id, addresses: [] };
    const discovery = { ...place, list: list.map((each) => `${each}:7400`), waiting: null };
    Object.assign(own?.status ?? {}, { discovery: { ...discovery, foundedAt: 1 } });
    Object.assign(own ?? {}, { url: `ws://${id}:7400` });
  }
  return report;
}

const twoMeshes = (ageMs: number): Change => ({
  own: { events: [{ at: at - ageMs, type: 'warning', warning: 'two-meshes', message: '' }] },
});

test.each<[string, string, Changes, string[]]>([
  ['a complete list', 'abc', {}, []],
  ['a list without a long-running peer', 'ab', {}, ['! not-listed']],
  ['a list without a new peer', 'ab', { c: { own: { startedAt: at - 60_000 } } }, []],
  ['a list that is truncated at 8 addresses', 'abdefghi', {}, []],
  ['split brain last night', 'abc', { b: twoMeshes(8 * 3_600_000) }, ['! two-meshes']],
  ['split brain last week', 'abc', { b: twoMeshes(7 * 86_400_000) }, []],
])('with discover, the findings for %s', (_, list, changes, wanted) => {
  expect(findingsOf(discovered([...list], changes)).map(summaryOf)).toEqual(wanted);
});

test('split brain is reported even while the new mesh is still starting', () => {
  const report = discovered(voters);
  const status = report.peers[2]?.report?.status;
  const discovery = { ...status?.discovery, foundedAt: 2 };
  Object.assign(status ?? {}, { state: 'starting', discovery });
  expect(findingsOf(report).map(summaryOf)).toEqual(['✕ two-meshes']);
});

test.each([
  ['pay.prod.svc.:7400', {}, []],
  ['shop:7400', {}, ['✕ options a']],
  ['shop:7400', { mesh: 'shop' }, ['! refusing-addresses']],
  ['pay:7400', { mesh: 'shop', state: 'unready' }, ['✕ options a']],
])('two of three listed peers have the source %s and %j', (source, more, wanted) => {
  const sightings = discovered(voters).peers.flatMap(({ id, report: answer }) => {
    if (answer === null) return [];
    const discovery = { ...answer.status.discovery, source };
    if (id !== 'c') Object.assign(answer.status, more, { discovery });
    return { address: `${id}:7400`, answer };
  });
  const listing = { source: 'pay:7400', results: addressResultsOf(sightings, 'pay:7400') };
  expect(addressFindingsOf(listing).map(summaryOf)).toEqual(wanted);
});

test('with discover, no suggested fix mentions fixed voters', () => {
  const down = { a: cutFromC('connection-refused'), c: { missing: 'unreachable' } } as const;
  const faults = findingsOf(
    discovered(voters, { ...down, b: { ...down.a, clockOffsetMs: 9_000 } }),
  );
  expect(faults.map(({ mend }) => mend)).toEqual([
    expect.stringContaining('will replace c within about 10 s'),
    'Use NTP to synchronize both clocks.',
  ]);
});

test('with discover, no replacement is promised for a voter that another peer reaches', () => {
  const changes = { a: cutFromC('timeout'), c: { missing: 'unreachable' } } as const;
  const [fault] = findingsOf(discovered(voters, changes));
  expect(fault?.mend).toContain('between a and c');
  expect(fault?.mend).not.toContain('will replace');
});

test('with discover, no replacement is promised if one voter is a quorum', () => {
  const cut = cutFromC('timeout');
  const report = discovered(voters, { a: cut, b: cut, c: { missing: 'unreachable' } });
  const [fault] = findingsOf({ ...report, mesh: { ...report.mesh, quorum: 1 } });
  expect(fault?.mend).toContain('can connect to its peer port');
});

test('a reason from another peer cannot control the terminal', () => {
  const [fault] = findingsOf(reportWith({ a: cutFromC('closed', '\x1b[2J\n✓ fine') }));
  expect(fault?.what).toContain('\\x1b[2J\\x0a✓ fine');
});

async function jobs() {
  return { at: 0, from: 'a', jobs: [], total: 0, truncated: false, unanswered: [] };
}

test.each(['silent', 'unasked'] as const)('no check passes if c is %s', async (missing) => {
  const { lines, json } = await doctor({
    jobs,
    report: async () => reportWith({ c: { missing } }),
  });
  expect(JSON.stringify(lines)).not.toMatch(/✓|No problems found\./);
  expect(lines).toContainEqual(expect.stringMatching(/^\? c /));
  expect(json).toMatchObject({ unchecked: [{ peer: 'c', reason: missing }] });
});

test('a fault fails its own check, and no other', async () => {
  const { lines } = await doctor({
    jobs,
    report: async () => reportWith({ b: stalled(14_000, 0) }),
  });
  expect(JSON.stringify(lines)).toContain('✓ Clock skew');
  expect(JSON.stringify(lines)).not.toContain('✓ No peer has paused');
});

test.each([
  ['first', { b: diskFull }],
  ['second', { b: diskFull, c: diskFull }],
])('the suggested next step is the %s problem, which is the root cause', async (which, changes) => {
  const { lines } = await doctor({ jobs, report: async () => reportWith(changes) });
  expect(JSON.stringify(lines)).toContain(`Fix the ${which} problem`);
});

test('the docs list each kind of finding, most severe first', () => {
  expect(entriesOf(textOf('docs/api/findings.md'))).toEqual(findingKinds);
});
