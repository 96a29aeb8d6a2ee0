/** A trace with missing records causes neither a false alarm nor a false all-clear. */

import { beforeAll, describe, expect, test } from 'vitest';
import { timelineOf } from '../../../src/sim/trace/timeline.ts';
import { isPeerEvent, type PeerEvent } from '../../../src/sim/trace/trace-event.ts';
import * as sim from '../../support/rule-checks/with-rules.ts';

let events: readonly PeerEvent[] = [];

// a, b and c hold x one after the other, each for a second.
beforeAll(async () => {
  const keep = (recorded: sim.Trace): void => {
    events = recorded.filter(isPeerEvent);
  };
  await sim.runSim({ peer: { lease: 3_000 }, trace: keep }, async (mesh) => {
    for (const node of mesh.nodes) {
      const lock = await node.peer.acquire('x');
      await mesh.sleep(1_000);
      await lock.release();
    }
  });
});

/** The records that real peers would have written, without true time. */
function recorded(
  isKept: (event: PeerEvent) => boolean = () => true,
  edit = (text: string) => text,
): sim.Trace {
  const lines = events.filter(isKept).map(({ at, host, ...record }) => JSON.stringify(record));
  return sim.readTrace(edit(lines.join('\n')));
}

function stepOf(peer: string, input: string): PeerEvent {
  const isIt = (each: PeerEvent) => each.type === 'step' && each.input.type === input;
  return events.find((each) => each.peer === peer && isIt(each)) ?? expect.fail('no such step');
}

const sameTokens = (text: string) => text.replace(/("granted"[^}]*"token":)\d+/g, '$11');

test('complete files leave nothing unchecked', () => {
  expect(sim.checkTrace(recorded())).toMatchObject({ findings: [], unjudged: [], grants: 3 });
});

test('a peer without a trace file is reported', () => {
  const { findings, unjudged } = sim.checkTrace(recorded(({ peer }) => peer !== 'c'));
  expect(findings).toEqual([]);
  expect(unjudged).toEqual([
    expect.stringMatching(
      new RegExp(
        '^peer c\\. Its trace file is missing, but event .* shows that ' + 'it was running$',
      ),
    ),
  ]);
});

test('a file that ends during a hold is reported, and causes no false second holder', () => {
  const { sequence } = stepOf('a', 'release');
  const report = sim.checkTrace(recorded((each) => each.peer !== 'a' || each.sequence < sequence));
  expect(report.findings).toEqual([]);
  expect(report.unjudged).toEqual([expect.stringContaining(`a after event a:${sequence - 1}`)]);
});

test('a missing release record causes no false second holder', () => {
  const report = sim.checkTrace(recorded((each) => each !== stepOf('a', 'release')));
  expect(report).toMatchObject({ findings: [], unjudged: [expect.stringContaining('missing')] });
});

test('a trace with only start records is reported as unchecked', () => {
  const { unjudged } = sim.checkTrace(recorded(({ type }) => type === 'start'));
  expect(unjudged).toEqual(['the trace has no steps']);
});

describe('a time range that begins while a holds the lock', () => {
  const isKept = ({ type, wall }: PeerEvent): boolean => {
    return type === 'start' || wall > stepOf('a', 'acquire').wall + 500;
  };

  test('is checked by the outputs of its later calls, and the report says so', () => {
    const unjudged = [expect.stringContaining('The first steps of a, b, c are missing')];
    expect(sim.checkTrace(recorded(isKept))).toMatchObject({ findings: [], unjudged, grants: 2 });
    expect(sim.checkTrace(recorded(isKept, sameTokens)).findings[0]?.check).toBe('tokens');
  });

  test('still reveals two holders', () => {
    const keepsLock = (text: string) => {
      return text.replace(/("peer":"b".*"input":)\{"type":"release"/, '$1{"type":"heed"');
    };
    expect(sim.checkTrace(recorded(isKept, keepsLock)).findings[0]?.check).toBe('exclusion');
  });

  test('is rendered with its messages', () => {
    const { messages } = timelineOf(recorded(isKept));
    const votes = messages.filter(({ label }) => label.includes('vote'));
    expect(votes.map(({ resources }) => resources)).toContainEqual(['x']);
  });
});

describe('the trace viewer', () => {
  const labelOf = (html: string) => /class="verdict \w+">([^<]*)/.exec(html)?.[1];
  const checked = (trace: sim.Trace) => sim.traceToHtml(trace, { report: sim.checkTrace(trace) });

  test('shows "No violations" only for a complete trace that was checked', () => {
    expect(labelOf(checked(recorded()))).toBe('No violations');
    expect(labelOf(sim.traceToHtml(recorded()))).toBe('Not checked');
    const partial = checked(recorded(({ peer }) => peer !== 'c'));
    expect(labelOf(partial)).toBe('Not fully checked');
    expect(partial).toContain('Not checked: peer c. Its trace file is missing');
  });

  test('shows a finding at the time of its event', () => {
    const html = checked(recorded(undefined, sameTokens));
    expect(labelOf(html)).toBe('A check failed');
    const drawn = JSON.parse(/id="data">(.*?)<\/script>/s.exec(html)?.[1] ?? '').events;
    const finding = drawn.find(({ id }: { id: string }) => id === 'finding:1');
    expect(drawn[finding.cause]).toMatchObject({
      at: finding.at,
      title: expect.stringContaining('granted'),
    });
  });
});

test('a recorded violation is kept if several files are merged', () => {
  const violation = { type: 'violation', at: 1, check: 'scenario', message: 'mine' };
  const trace = sim.readTrace(sim.formatTrace(events), JSON.stringify(violation));
  expect(trace.at(-1)).toMatchObject(violation);
});

test('the order of rotated files does not matter', () => {
  const lines = events.map(({ at, host, ...record }) => JSON.stringify(record));
  const half = lines.length >> 1;
  const trace = sim.readTrace(lines.slice(half).join('\n'), lines.slice(0, half).join('\n'));
  expect(sim.checkTrace(trace)).toMatchObject({ findings: [], unjudged: [], grants: 3 });
});

/** Runs a scenario, and returns the records that real peers would have written. */
async function textOf(options: sim.SimOptions, scenario, isKept = (_peer: string) => true) {
  let text = '';
  const trace = (all: sim.Trace): void => {
    const kept = all.filter(isPeerEvent).filter(({ peer }) => isKept(peer));
    text = kept.map(({ at, host, ...record }) => JSON.stringify(record)).join('\n');
  };
  await sim.runSim({ ...options, trace }, scenario);
  return text;
}

test.each([-60, 3, 60])('without their voter, members %i ms apart are not accused', async (ms) => {
  const member = (id: string, offset: number) => ({ id, votes: false, clock: { offset } });
  const scenario = async (mesh: sim.Sim): Promise<void> => {
    for (let count = 0; count < 10; count++) {
      await Promise.all([...'bc'].map((id) => mesh.node(id).peer.withLock('x', () => {})));
    }
  };
  const nodes = ['voter', member('b', 0), member('c', ms)];
  const text = await textOf({ nodes }, scenario, (peer) => peer !== 'voter');
  expect(sim.checkTrace(sim.readTrace(text))).toMatchObject({ findings: [], grants: 20 });
  const { findings } = sim.checkTrace(sim.readTrace(sameTokens(text)));
  expect(findings.map(({ check }) => check)).toContain('tokens');
});

test('a clock that was wrong only at startup causes no false second holder', async () => {
  const nodes = [...'abc'].map((id) => ({ id, clock: { offset: id === 'a' ? 2_000 : 0 } }));
  const text = await textOf({ nodes }, async (mesh: sim.Sim) => {
    mesh.node('a').clock.jump(-2_000);
    await mesh.sleep(20_000);
    await mesh.node('a').peer.acquire('x');
    mesh.partition([['a']]);
    await mesh.node('b').peer.acquire('x');
  });
  expect(sim.checkTrace(sim.readTrace(text)).findings).toEqual([]);
});

test.each([-5_000, 5_000])(
  'a crashed holder is not accused if all clocks jump by %i ms',
  async (ms) => {
    const text = await textOf({ peer: { lease: 1_000 } }, async (mesh: sim.Sim) => {
      await mesh.node('a').peer.acquire('x');
      mesh.node('a').crash();
      await mesh.node('b').peer.withLock('x', () => mesh.sleep(500));
      for (const node of mesh.nodes) node.clock.jump(ms);
      await mesh.sleep(30_000);
    });
    expect(sim.checkTrace(sim.readTrace(text)).findings).toEqual([]);
  },
);

const voterAnd = (...ids: string[]) => ['voter', ...ids.map((id) => ({ id, votes: false }))];

test.each([-3_000, 3_000])('members are not accused if all clocks jump by %i ms', async (ms) => {
  const scenario = async (mesh: sim.Sim): Promise<void> => {
    // Most of b's records precede the jump, and most of c's follow it.
    for (const [busy, other] of ['bc', 'cb']) {
      const take = (id: string, forMs = 0) =>
        mesh.node(id).peer.withLock('x', () => mesh.sleep(forMs));
      for (let count = 0; count < 60; count++) await take(busy);
      for (const id of [other, busy, other, busy]) await take(id, 400);
      if (busy === 'b') for (const node of mesh.nodes) node.clock.jump(ms);
      await mesh.sleep(1_000);
    }
  };
  const text = await textOf({ nodes: voterAnd('b', 'c') }, scenario, (peer) => peer !== 'voter');
  const { findings, unjudged } = sim.checkTrace(sim.readTrace(text));
  expect(findings).toEqual([]);
  expect(unjudged).toContainEqual(expect.stringMatching(/clock moved by 300\d ms/));
});

test('an untraced member does not hide a falling token between traced peers', async () => {
  const scenario = async (mesh: sim.Sim): Promise<void> => {
    for (const id of 'bc') await mesh.node(id).peer.withLock('x', () => {});
    mesh.node('b').clock.jump(5_000);
    await mesh.sleep(5_000);
  };
  const text = await textOf({ nodes: voterAnd('b', 'c', 'idle') }, scenario, (id) => id !== 'idle');
  const lines = text.split('\n');
  const edited = lines.map((line) => (JSON.parse(line).peer === 'c' ? sameTokens(line) : line));
  const { findings, unjudged } = sim.checkTrace(sim.readTrace(edited.join('\n')));
  expect(unjudged.join()).not.toContain('overlaps of less than');
  expect(findings.map(({ check }) => check)).toContain('tokens');
});

test("without the voter's file, a token that falls within one process is found", async () => {
  let last = 0;
  const scenario = async (mesh: sim.Sim): Promise<void> => {
    const take = () => mesh.node('b').peer.withLock('x', ({ token }) => token);
    await take();
    last = await take();
  };
  const text = await textOf({ nodes: voterAnd('b') }, scenario, (id) => id !== 'voter');
  const edited = text.replace(new RegExp(`("granted"[^}]*"token":)${last}`), '$11');
  const { findings } = sim.checkTrace(sim.readTrace(edited));
  expect(findings.map(({ check }) => check)).toContain('tokens');
});
