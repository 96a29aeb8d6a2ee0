/** Scrapes the peers of a simulation, and evaluates the shipped alert rules with promtool. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { onTestFinished } from 'vitest';
import { importService } from '../../../src/peer/lazy-tools.ts';
import type { Sim, SimOptions, SimProcess } from '../../../src/sim/index.ts';
import { Process } from '../../../src/sim/world/process.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { projectRoot } from '../../support/project-root.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export const minute = 60_000;

export interface Incident {
  readonly minutes: number;
  /** The default is three instances on Kubernetes, with a long lease to save CPU time. */
  readonly options?: SimOptions;
  /** Runs on every instance. */
  readonly service?: (process: SimProcess) => unknown;
  /** What happens at each minute after midnight. */
  readonly events?: Readonly<Record<number, (sim: Sim) => unknown>>;
}

/** Each series has a value for every step, in promtool's notation. */
type Samples = Map<string, string[]>;

const midnight = Date.UTC(2026, 0, 1);
const rulesFile = join(projectRoot(), 'examples/monitoring/alerts.yaml');
const usedMetrics = new Set(readFileSync(rulesFile, 'utf8').match(/lockmesh_\w+/g));

/**
 * Peers are scraped at odd steps. As in production, no scrape then coincides with an evaluation,
 * which would give each range an extra sample.
 */
const stepMs = 15_000;

/** Returns the simulated time since midnight. */
export function elapsedMs(): number {
  return Date.now() - midnight;
}

/** Returns for how many minutes each alert fires. */
export async function simulatedAlerts(incident: Incident): Promise<Record<string, number>> {
  const { events = {}, minutes, options, service } = incident;
  const samples: Samples = new Map();
  const defaults: SimOptions = {
    checks: false,
    discovery: { source: 'kubernetes' },
    nodes: 3,
    peer: { lease: minute },
    shrink: false,
    startTime: midnight - 5 * minute,
    timeout: (minutes + 10) * minute,
  };
  await enablePeerQueries();
  await runSim({ ...defaults, ...options }, async (sim) => {
    await sim.sleep(-elapsedMs());
    sim.deployment.run((process) => scrape(process, samples, minutes));
    if (service) sim.deployment.run(service);
    for (const [at, event] of Object.entries(events)) {
      await sim.sleep(Number(at) * minute - elapsedMs());
      await event(sim);
    }
    await sim.sleep(minutes * minute - elapsedMs());
  });
  const isReady = [...samples].some(([series, values]) => {
    return series.startsWith('lockmesh_ready{') && values.at(-1) === '1';
  });
  assert.ok(isReady, 'The last scrape found no ready peer');
  return evaluate(samples, minutes);
}

/** A scrape asks the other peers for their schedules. Simulated peers normally do not answer. */
async function enablePeerQueries(): Promise<void> {
  Reflect.set(Process.prototype, 'isObservable', true);
  onTestFinished(() => void Reflect.deleteProperty(Process.prototype, 'isObservable'));
  // Virtual time would not wait for this import.
  await importService();
}

async function scrape(process: SimProcess, samples: Samples, minutes: number): Promise<void> {
  const registry = new Registry();
  registerMetrics(process.peer, registry);
  // Unused metrics only cost CPU time. This also drops the event loop histogram, which the rules
  // name with a suffix. A real timer samples it, so it is meaningless in virtual time.
  for (const { name } of registry.getMetricsAsArray()) {
    if (!usedMetrics.has(name)) registry.removeSingleMetric(name);
  }
  const length = (minutes * minute) / stepMs;
  const absent = Array.from({ length }, (_, step) => (step % 2 === 1 ? 'stale' : '_'));
  for (let step = 1; step < length; step += 2) {
    const waitMs = step * stepMs - elapsedMs();
    if (waitMs < 0) continue;
    await process.sleep(waitMs);
    const text = await registry.metrics();
    for (const [, series = '', value] of text.matchAll(/^(lockmesh_.*) (\S+)$/gm)) {
      const values = samples.get(series) ?? [...absent];
      // promtool's clock starts at zero.
      const origin = series.includes('_timestamp_') ? midnight / 1_000 : 0;
      values[step] = `${Number(value) - origin}`;
      samples.set(series, values);
    }
  }
}

function evaluate(samples: Samples, minutes: number): Record<string, number> {
  const firing = 'max by (alertname) (ALERTS{alertstate="firing"})';
  // promtool prints a result only if it is unexpected, so expect none and always return one.
  const expr = `count_over_time(${firing}[${minutes}m:1m]) or vector(0)`;
  const test = {
    interval: `${stepMs}ms`,
    input_series: Array.from(samples, ([series, values]) => ({ series, values: values.join(' ') })),
    promql_expr_test: [{ expr, eval_time: `${minutes}m`, exp_samples: [] }],
  };
  const file = join(temporaryFolder(), 'incident.json');
  writeFileSync(file, JSON.stringify({ rule_files: [rulesFile], tests: [test] }));
  const { error, stderr, stdout } = spawnSync('promtool', ['test', 'rules', file]);
  assert.ok(!error, `Cannot run promtool, which is part of Prometheus: ${error?.message}`);
  const [output, result] = `${stdout}${stderr}`.split('got:');
  assert.ok(result, `promtool printed no result: ${output}`);
  const alerts = result.matchAll(/alertname=\\?"(\w+)\\?"\} ([\d.E+]+)/g);
  return Object.fromEntries(Array.from(alerts, ([, name, count]) => [name, Number(count)]));
}
