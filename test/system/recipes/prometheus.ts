/** promtool checks the alert rules. Prometheus scrapes three processes, and its alerts fire. */

import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../support/free-ports.ts';
import { projectRoot } from '../../support/project-root.ts';
import { until } from '../../support/until.ts';
import { answers, pay, Recipes, secret } from './recipes.ts';

const rulesFile = join(projectRoot(), 'examples/monitoring/alerts.yaml');
const jobRuleFile = join(projectRoot(), 'examples/monitoring/job-alert.yaml');
const testsFile = join(projectRoot(), 'test/system/recipes/alerts-test.yaml');
const rules = readFileSync(rulesFile, 'utf8');
const manual = readFileSync(join(projectRoot(), 'docs/operating.md'), 'utf8');
const host = '127.0.0.1';

const troubledJobs = `
peer.schedule('yearly', '0 0 1 1 *', () => Promise.reject(new Error('full')), { catchUp: 4e10 });
const report = peer.singleton('report', () => {}, { per: 'fire' });
await peer.ready().then(() => report()).then(() => report());`;

interface Voter {
  readonly origin: string;
  readonly target: string;
  start(): ChildProcess;
}

export function withPromtool(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    await recipes.run('promtool', 'check', 'rules', rulesFile, jobRuleFile);
    await recipes.run('promtool', 'test', 'rules', testsFile);
    const tested = readFileSync(testsFile, 'utf8').match(/(?<=alertname: )\w+/g);
    assert.deepEqual([...new Set(tested)].sort(), rules.match(/(?<=alert: )\w+/g)?.sort());
    await testJobRule(recipes);
  });
}

/** The rule for one job fires if its last run is too old, and if no run is known. */
async function testJobRule(recipes: Recipes): Promise<void> {
  const series = 'lockmesh_job_last_start_timestamp_seconds{job_name="payroll"}';
  const firesAfter = (hours: number, isFiring: boolean) => {
    const exp_alerts = isFiring ? [{ exp_labels: { job_name: 'payroll' } }] : [];
    return { alertname: 'PayrollStopped', eval_time: `${hours}h`, exp_alerts };
  };
  const input_series = [{ series, values: '0+0x1000' }];
  const tests = [
    {
      interval: '5m',
      input_series,
      alert_rule_test: [firesAfter(73, false), firesAfter(76, true)],
    },
    { interval: '5m', alert_rule_test: [firesAfter(1, true)] },
  ];
  const file = { rule_files: [jobRuleFile], evaluation_interval: '5m', tests };
  recipes.write('own-test.yaml', JSON.stringify(file));
  await recipes.run('promtool', 'test', 'rules', join(recipes.folder, 'own-test.yaml'));
}

export function underPrometheus(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    const [port, http, metrics, ...ports] = await freePorts(12);
    const voters = votersOf(recipes, ports);
    // Only a peer with discover has the time of a founding, which one alert rule needs.
    writeServer(recipes, 'discover', metrics);
    recipes.write('discover.mjs', recipes.read('discover.mjs') + troubledJobs);
    const folder = join(recipes.folder, 'locks');
    recipes.start(['discover.mjs'], { HOST: host, PORT: `${http}`, LOCKMESH_DISCOVER: folder });
    const targets = [...voters.map(({ target }) => target), `${host}:${metrics}`];
    const config = {
      global: { evaluation_interval: '500ms', scrape_interval: '1s' },
      rule_files: ['alerts.yaml'],
      scrape_configs: [{ job_name: 'billing', static_configs: [{ targets }] }],
    };
    recipes.write('prometheus.yaml', JSON.stringify(config));
    // promtool tests the real waiting times.
    const hurried = rules
      .replaceAll(/for: \w+/g, 'for: 1s')
      .replace(') + 60', ') + 1')
      .replace(':15s]', ':1s]');
    recipes.write('alerts.yaml', hurried);
    const flags = ['--config.file=prometheus.yaml', '--storage.tsdb.path=data', '--log.level=warn'];
    const prometheus = spawn('prometheus', [...flags, `--web.listen-address=${host}:${port}`], {
      cwd: recipes.folder,
      stdio: 'inherit',
    });
    await once(prometheus, 'spawn');
    const ended = once(prometheus, 'exit');
    try {
      await loseAndRegainQuorum(`http://${host}:${port}`, voters);
      for (const target of [voters[0]?.target, `${host}:${metrics}`]) {
        const input = await (await fetch(`http://${target}/metrics`)).text();
        execFileSync('promtool', ['check', 'metrics'], { input });
      }
    } finally {
      prometheus.kill();
      await ended;
    }
  });
}

/** The server of examples/deploy, with the metrics of docs/operating.md. */
function writeServer(recipes: Recipes, name: string, metricsPort: number | undefined): void {
  const [, code = ''] = /## Metrics.*?```ts\n[^\n]*'node:http';\n(.*?)```/s.exec(manual) ?? [];
  recipes.write(`${name}.mjs`, recipes.read('server.mjs') + code.replace('9464', `${metricsPort}`));
}

function votersOf(recipes: Recipes, ports: readonly number[]): readonly Voter[] {
  const client = 'node_modules/prom-client';
  symlinkSync(join(projectRoot(), client), join(recipes.folder, client));
  const ids = ['a', 'b', 'c'];
  return ids.map((id, at) => {
    const [http, metrics] = [ports[3 + at], ports[6 + at]];
    writeServer(recipes, id, metrics);
    const env = {
      HOST: host,
      PORT: `${http}`,
      LOCKMESH_ID: id,
      LOCKMESH_LISTEN_HOST: host,
      LOCKMESH_LISTEN_PORT: `${ports[at]}`,
      LOCKMESH_SECRET: secret,
      LOCKMESH_VOTERS: ids.map((voter, index) => `${voter}=ws://${host}:${ports[index]}`).join(),
    };
    const start = () => recipes.start([`${id}.mjs`], env);
    return { origin: `http://${host}:${http}`, target: `${host}:${metrics}`, start };
  });
}

async function loseAndRegainQuorum(prometheus: string, voters: readonly Voter[]): Promise<void> {
  const finds = (query: string): Promise<void> =>
    until(query, async () => {
      const response = await fetch(`${prometheus}/api/v1/query?${new URLSearchParams({ query })}`);
      return JSON.parse(await response.text()).data.result.length > 0;
    });
  const firing = (alert: string) => `ALERTS{alertname="${alert}",alertstate="firing",peer="a"}`;
  const children = voters.map((voter) => voter.start());
  for (const { origin } of voters) await answers(`${origin}/readyz`);
  await Promise.all([...voters, ...voters].map(({ origin }) => pay(origin)));
  await answers(`${prometheus}/-/ready`);
  await finds('count(lockmesh_grants_total{peer=~"a|b|c"} == 2) == 3');
  await finds('count(lockmesh_round_trip_seconds) == 6');
  await finds('sum(lockmesh_handover_duration_seconds_count) > 0');
  for (const metric of new Set(rules.match(/lockmesh_\w+/g))) await finds(metric);
  await finds(`absent(${firing('LockmeshNoQuorum')})`);
  await finds('ALERTS{alertname="LockmeshJobStopped",alertstate="firing",job_name="report"}');
  await finds('ALERTS{alertname="LockmeshJobFailed",alertstate="firing",job_name="yearly"}');

  for (const child of children.slice(1)) child.kill('SIGKILL');
  await finds(firing('LockmeshNoQuorum'));
  await finds(`count(${firing('LockmeshVoterMissing')}) == 2`);
  for (const voter of voters.slice(1)) voter.start();
  await finds(`absent(${firing('LockmeshNoQuorum')})`);
}
