/** The traces of real processes whose voters adopt a killed holder's lock (rule 13.25). */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { readTrace } from '../../../src/sim/trace/read-trace.ts';
import { timelineOf } from '../../../src/sim/trace/timeline.ts';
import type { Trace } from '../../../src/sim/trace/trace-event.ts';
import { Machine, settled } from '../../support/machine/machine.ts';
import { checkTrace } from '../../support/rule-checks/with-rules.ts';
import { until } from '../../support/until.ts';

describe.runIf(process.platform === 'linux').each([
  ['a takeover', 3, 2],
  ['a new mesh', 2, 1],
])('an adoption in %s', (_, count, adopters) => {
  let trace: Trace = [];
  let vanished = '';

  beforeAll(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'lockmesh-traces-'));
    await using machine = new Machine();
    // A peer lists its locks only outside tests and development.
    machine.env = { NODE_ENV: '', npm_lifecycle_event: '' };
    const start = (_: unknown, at: number) => {
      return machine.start({ lease: 4_000, trace: join(folder, `${at}.ndjson`) });
    };
    const [holder, ...others] = await settled(
      await Promise.all(Array.from({ length: count }, start)),
    );
    assert(holder && others[0]);
    vanished = (await holder.ask('state')).id;
    await holder.ask('hold', 'x');
    const lists = join(machine.folder, 'in-use');
    await until('x is listed', async () => textsIn(lists).some((text) => text.includes('"x"')));
    await Promise.all([others[0].ask('hold', 'x'), holder.end('kill')]);
    await others[0].ask('release', 'x');
    for (const other of others) await other.ask('close');
    trace = readTrace(...textsIn(folder));
    return () => rmSync(folder, { recursive: true });
  });

  test('is replayed without a finding', () => {
    const { findings, grants, notReplayed } = checkTrace(trace);
    expect({ findings, notReplayed }).toEqual({ findings: [], notReplayed: [] });
    expect(grants).toBeGreaterThan(0);
  });

  test('is described with the vanished holder', () => {
    const titles = timelineOf(trace).events.map(({ title }) => title);
    const adoptions = titles.filter((it) => it.includes(`x for the vanished peer ${vanished}`));
    expect(adoptions).toHaveLength(adopters);
  });

  test('adds no lock and no holder to the timeline', () => {
    const { holds, resources } = timelineOf(trace);
    expect(resources).toEqual(['x']);
    expect(holds).toHaveLength(checkTrace(trace).grants);
  });
});

function textsIn(folder: string): string[] {
  return readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
}
