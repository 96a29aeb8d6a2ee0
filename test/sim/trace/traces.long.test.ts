/** How a simulation is recorded, and how its trace is parsed, rendered and checked. */

import { Script } from 'node:vm';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Sim } from '../../../src/sim/scenario/sim.ts';
import { formatTrace } from '../../../src/sim/trace/format-trace.ts';
import { readTrace, TraceSyntaxError } from '../../../src/sim/trace/read-trace.ts';
import { timelineOf } from '../../../src/sim/trace/timeline.ts';
import { traceToHtml } from '../../../src/sim/trace/to-html.ts';
import { traceToMermaid } from '../../../src/sim/trace/to-mermaid.ts';
import { isPeerEvent, type Trace } from '../../../src/sim/trace/trace-event.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';

/** Two claims on one name, a crash of the holder, and a partition. */
async function scenario(sim: Sim): Promise<void> {
  await sim.node('a').peer.acquire('x');
  const waiting = sim.node('b').peer.acquire(['x', 'y<b>']);
  await sim.sleep(100);
  sim.node('a').crash();
  await sim.sleep(500);
  await sim.node('a').restart();
  await (await waiting).release();
  const cut = sim.partition([['a', 'b'], ['c']]);
  await sim.sleep(100);
  cut.heal();
  await sim.sleep(1_000);
}

let trace: Trace = [];

beforeAll(async () => {
  const keep = (recorded: Trace): void => {
    trace = recorded;
  };
  await runSim({ peer: { lease: 1_000 }, trace: keep }, scenario);
});

test('the trace callback receives the last or the failing run, and changes neither', async () => {
  const traces: Trace[] = [];
  const options = { seeds: 2, trace: (each: Trace) => traces.push(each) };
  expect((await runSim(options, scenario)).hash).toBe((await runSim({ seeds: 2 }, scenario)).hash);
  await expect(runSim(options, () => Promise.reject(new Error('mine')))).rejects.toThrow('mine');
  const violations = traces.map((each) => each.filter(({ type }) => type === 'violation'));
  expect(violations).toMatchObject([[], [{ check: 'scenario', message: 'mine' }]]);
});

describe('a trace', () => {
  test('survives a text round trip', () => {
    expect(readTrace(formatTrace(trace))).toEqual(trace);
  });

  test('links faults to process exits and starts, and grants to releases', () => {
    const byId = new Map(trace.map((event) => [event.id, event]));
    const killed = trace.find((event) => event.type === 'end' && event.killed === true);
    expect(byId.get(killed?.cause ?? '')).toMatchObject({ type: 'fault', phase: 'begins' });
    const again = trace.find((event) => isPeerEvent(event) && event.id === 'a#2:1');
    expect(byId.get(again?.cause ?? '')).toMatchObject({ type: 'fault', phase: 'ends' });
    const release = trace.find((event) => event.type === 'step' && event.input.type === 'release');
    expect(JSON.stringify(byId.get(release?.cause ?? ''))).toContain('"type":"granted"');
  });

  test('has vector clocks that count the events of each process in order', () => {
    const last = new Map<string, number>();
    for (const { process, clock } of trace.filter(isPeerEvent)) {
      expect(clock[process]).toBe((last.get(process) ?? 0) + 1);
      last.set(process, clock[process] ?? 0);
    }
    expect([...last.keys()].toSorted()).toEqual(['a', 'a#2', 'b', 'c']);
  });
});

describe('a timeline', () => {
  test('lists the holders of each lock, with the end of each hold and its reason', () => {
    const { holds, lanes, resources } = timelineOf(trace);
    expect(resources).toEqual(['x', 'y<b>']);
    const [first, second] = holds.filter(({ resource }) => resource === 'x');
    expect([lanes[first?.lane ?? -1], first?.end]).toEqual(['a', 'process ended']);
    expect([lanes[second?.lane ?? -1], second?.end]).toEqual(['b', 'released']);
    expect(second?.from).toBeGreaterThan(first?.to ?? 0);
  });

  test('lists faults with their start and end', () => {
    const { faults, events } = timelineOf(trace);
    const times = faults.map(({ from, to, lanes }) => {
      const lasted = (events[to]?.at ?? 0) - (events[from]?.at ?? 0);
      return [lanes, Math.round(lasted)];
    });
    expect(times).toEqual([
      [[0], 500],
      [[0, 2], 100],
      [[1, 2], 100],
      [[2, 0], 100],
      [[2, 1], 100],
    ]);
  });
});

test('Mermaid output has only valid lines, with no angle brackets in their text', () => {
  const [first, ...lines] = traceToMermaid(trace, { last: 30 }).trimEnd().split('\n  ');
  expect(first).toBe('sequenceDiagram');
  const form = /^(participant \w+|\w+->>\w+: [^<>]+|note over \w+(,\w+)?: [^<>]+)$/;
  expect(lines.filter((line) => !form.test(line))).toEqual([]);
  expect(lines).toHaveLength(3 + 1 + 30);
});

test('Mermaid shows a wait of a second or more, and no shorter one', async () => {
  let drawn = '';
  const draw = (recorded: Trace): void => {
    drawn = traceToMermaid(recorded);
  };
  await runSim({ network: 1, trace: draw }, async (sim) => {
    for (const ms of [900, 2_500]) {
      await sim.sleep(ms);
      await sim.node('a').peer.acquire(`after ${ms}`);
    }
  });
  expect(drawn.match(/[\d.]+ s later/g)).toEqual(['2.5 s later']);
});

test('the HTML page is self-contained, and escapes injected markup', () => {
  const html = traceToHtml(trace, { title: '</title><script>' });
  expect(html).not.toMatch(/\b(src|href)=/);
  expect(html.match(/<script/g)).toHaveLength(2);
  const [, json = ''] = /id="data">(.*?)<\/script>/s.exec(html) ?? [];
  expect(JSON.parse(json)).toMatchObject({ lanes: ['a', 'b', 'c'], resources: ['x', 'y<b>'] });
  const [, script = ''] = /<script>(.*?)<\/script>/s.exec(html) ?? [];
  expect(() => new Script(script)).not.toThrow();
});

describe('a malformed trace', () => {
  const start = (): string => formatTrace(trace.slice(0, 1));

  test.each([
    ['{"type":', /line 2: .*JSON/],
    ['[]', 'line 2: an event must be an object, received []'],
    ['{"type":"stop"}', 'type must be one of start, step, end, fault, violation, received "stop"'],
    ['{"type":"fault","at":-1}', 'line 2: at must be a number of milliseconds, received -1'],
  ])('is rejected with its line number: %s', (line, message) => {
    const reading = () => readTrace(`${start()}${line}\n`);
    expect(reading).toThrow(TraceSyntaxError);
    expect(reading).toThrow(message);
  });

  test('from a later version is rejected with a suggestion to update', () => {
    const text = start().replace('"version":3', '"version":4');
    expect(() => readTrace(text)).toThrow('at most 3, received 4. Update lockmesh');
  });

  test('is rejected for an invalid field inside a frame', () => {
    const text = formatTrace(trace).replace(
      '"type":"vote","round":1,',
      '"type":"vote","round":-1,',
    );
    expect(() => readTrace(text)).toThrow(
      /line \d+: frame must be a valid frame \(vote: round should be/,
    );
  });

  test('is accepted if a line is truncated because its process exited', () => {
    const text = formatTrace(trace);
    expect(readTrace(text.slice(0, -20))).toEqual(trace.slice(0, -1));
    const [first = '', second = ''] = text.split('\n');
    const goneOn = `${first.slice(0, -20)}\n\n${second}\n`;
    expect(readTrace(goneOn)).toEqual(readTrace(`${second}\n`));
  });
});

describe('a modified trace', () => {
  test('fails the replay at the step that differs from the core', () => {
    const granted = trace.find((event) => JSON.stringify(event).includes('"type":"granted"'));
    const changed = trace.map((event) => (event === granted ? { ...event, outputs: [] } : event));
    const { findings } = checkTrace(changed);
    expect(findings[0]).toMatchObject({ check: 'replay', event: granted?.id });
    expect(findings[0]?.message).toMatch(/Replayed: granted claim=\d+ token=/);
  });

  test.each([
    ['must not commit a round that was released in the turn of its grant', '', true],
    ['may commit it before a YIELD', ',{"type":"yield","round":999,"generation":1},$&', false],
  ])('%s', (_title, behind, isFound) => {
    const at = trace.findIndex((event) => event.type === 'step' && event.input.type === 'release');
    const [before, after] = [formatTrace(trace.slice(0, at)), formatTrace(trace.slice(at))];
    const release = /\{"type":"release",("round"[^}]*)\}/;
    const changed = before + after.replace(release, `{"type":"commit",$1}${behind}`);
    const messages = checkTrace(readTrace(changed)).findings.map(({ message }) => message);
    expect(messages.join().includes('released as soon as granted')).toBe(isFound);
  });

  test('must not contain the same incarnation twice', () => {
    const text = formatTrace(trace);
    const again = readTrace(text + formatTrace(trace.filter(({ id }) => id === 'a#2:1')));
    expect(checkTrace(again).findings).toMatchObject([
      {
        check: 'replay',
        message:
          'a#3 has the same peer id and incarnation as another process, ' +
          'but each start of a peer must have its own incarnation number',
      },
    ]);
  });

  test('is checked up to the first missing event', () => {
    const without = trace.filter(({ id }) => id !== 'b:40');
    const { findings, unjudged } = checkTrace(without);
    expect(unjudged).toEqual(['process b from event b:41 onward. Events 40 to 40 are missing']);
    expect(findings).toEqual([]);
  });

  test('is not checked for a process without a start event', () => {
    const { unjudged } = checkTrace(trace.filter(({ id }) => id !== 'c:1'));
    expect(unjudged).toEqual(['process c. Its trace has no start event (it begins at event c:2)']);
  });
});
