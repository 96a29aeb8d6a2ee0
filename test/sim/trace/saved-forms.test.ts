/** Traces and histories as editors save them, and with hidden characters in names. */

import { beforeAll, describe, expect, test } from 'vitest';
import * as sim from '../../support/rule-checks/with-rules.ts';

const name = 'file:\u202egnp\u009b31m\u200b\u2028\u{e0041}\n';
const shown = 'file:\\u202egnp\\x9b31m\\u200b\\u2028\\u{e0041}';
const grant = { op: 'acquire', names: [name], call: 0, return: 1, result: 'ok' } as const;
const history = [
  { ...grant, client: name },
  { ...grant, client: 'b' },
];
let trace: sim.Trace = [];
let token = 0;

beforeAll(async () => {
  const keep = (recorded: sim.Trace): void => {
    trace = recorded;
  };
  await sim.runSim({ trace: keep }, async (mesh) => {
    token = (await mesh.node('a').peer.acquire(name)).token;
  });
});

describe.each([
  { kind: 'trace', text: () => sim.formatTrace(trace), read: sim.readTrace },
  { kind: 'history', text: () => sim.formatHistory(history), read: sim.parseHistory },
])('a $kind', ({ text, read }) => {
  test.each<[string, (text: string) => string]>([
    ['a byte order mark', (clean) => `\uFEFF${clean}`],
    ['the BOMs of joined files', (clean) => clean.replaceAll('\n', '\n\uFEFF')],
    ['CRLF', (clean) => clean.replaceAll('\n', '\r\n')],
    ['CR', (clean) => clean.replaceAll('\n', '\r')],
    ['blank lines', (clean) => `\r\n${clean.replaceAll('\n', '\n \t\r\n')}`],
    ['no final line break', (clean) => clean.trimEnd()],
  ])('with %s is parsed the same', (_, save) => {
    expect(read(save(text()))).toEqual(read(text()));
  });

  test.each<[string, (text: string) => string]>([
    ['The file is encoded as UTF-16', (clean) => String(Buffer.from(`\uFEFF${clean}`, 'utf16le'))],
    ['The line is truncated', (clean) => `${clean.slice(0, -20)}\n`],
    ['each JSON object on a single line', (clean) => clean.replace('{', '{\n')],
    ['Remove the trailing comma', (clean) => clean.replace('\n', ',\n')],
    ['too many arrays or objects', () => `{"a":${'['.repeat(200_000)}}\n`],
    ['must be an object', () => `${'['.repeat(40_000)}${']'.repeat(40_000)}\n`],
  ])('is rejected with the cause: %s', (cause, save) => {
    expect(() => read(save(text()))).toThrow(cause);
  });

  test('is rejected without quoting its content if it is a secret file', () => {
    expect(() => read('hunter2hunter2\n')).toThrow(/^(?!.*hunter).*line 1/);
  });
});

test.each<[string, () => unknown]>([
  ['the trace viewer', () => sim.traceToHtml(trace, { title: name })],
  ['Mermaid', () => sim.traceToMermaid(trace).replaceAll('#58;', ':')],
  ['a finding', () => sim.checkTrace(withOtherOutputs()).findings[0]?.message],
  ['a verdict', () => Object(sim.checkHistory(history)).message],
  ['the reason of a verdict', () => Object(sim.checkHistory(history)).reason],
  ['the error for a trace', () => errorOf(() => sim.readTrace(`${JSON.stringify([name])}\n`))],
  ['the error for a history', () => errorOf(() => sim.parseHistory(JSON.stringify([name])))],
])('%s shows hidden characters as escapes', (_, write) => {
  expect(write()).toContain(shown);
  expect(write()).not.toMatch(/[\u202e\u009b\u200b\u2028]|\u{e0041}/u);
});

test('a written trace or history has no hidden characters, and keeps each name', () => {
  expect(sim.formatTrace(trace) + sim.formatHistory(history)).toMatch(/^[ -~\n]+$/);
  expect(sim.readTrace(sim.formatTrace(trace))).toEqual(trace);
  expect(sim.parseHistory(sim.formatHistory(history))).toEqual(history);
});

test('the trace viewer formats tokens as the API does', () => {
  const html = sim.traceToHtml(trace);
  for (const text of [`"token":"${token}"`, `granted, token ${token}`, `token=${token}`]) {
    expect(html).toContain(text);
  }
  expect(html).not.toMatch(/token\W+\d+\.\d/);
});

/** Gives the acquire step outputs that no core produces, so that a finding names the call. */
function withOtherOutputs(): sim.Trace {
  return trace.map((event) => {
    const isAsking = event.type === 'step' && event.input.type === 'acquire';
    return isAsking ? { ...event, outputs: [{ type: 'quorum', present: false }] } : event;
  });
}

function errorOf(read: () => unknown): string {
  try {
    read();
  } catch (error) {
    return (error as Error).message;
  }
  return expect.fail('the text was read');
}
