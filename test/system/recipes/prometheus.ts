/** promtool checks the alert rules. Prometheus scrapes real processes, and its alerts fire. */

import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename, join } from 'node:path';
import { freePorts } from '../../support/free-ports.ts';
import { projectRoot } from '../../support/project-root.ts';
import { until } from '../../support/until.ts';
import { pm2, withPm2 } from './pm2.ts';
import { answers, pay, Recipes, secret } from './recipes.ts';

const rulesFile = join(projectRoot(), 'examples/monitoring/alerts.yaml');
const jobRuleFile = join(projectRoot(), 'examples/monitoring/job-alert.yaml');
const testsFile = join(projectRoot(), 'test/system/recipes/alerts-test.yaml');
const rules = readFileSync(rulesFile, 'utf8');
const manual = readFileSync(join(projectRoot(), 'docs/operating.md'), 'utf8');
const host = '127.0.0.1';

const troubledJobs = `
peer.schedule('yearly', '0 0 1 1 *', () => Promise.reject(new Error('full')), { catchUp: 4e10 });
const report = peer.singleton('report', () => {}, { per: 1_000, overlap: true });
await peer.ready().then(() => report(Date.now() - 1_000)).then(() => report());`;

const failingWorker = `
peer.singleton('inbox', () => Promise.reject(new Error('401')), { per: 'always' });`;

const laterRemoved = `
peer.schedule('digest', 1_000, () => {});
peer.singleton('outbox', ({ signal }) => sleep(1e9, null, { signal }), { per: 'always' });`;

/** Waits until a query has a result. */
type Finds = (query: string) => Promise<void>;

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

/** The rules for one job fire if its last run is too old or unknown, or if it keeps restarting. */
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
    {
      interval: '1m',
      input_series: [{ series: series.replace('payroll', 'outbox'), values: '0+60x20 1200+0x20' }],
      alert_rule_test: [
        {
          alertname: 'OutboxRestarting',
          eval_time: '20m',
          exp_alerts: [{ exp_labels: { job_name: 'outbox' } }],
        },
        { alertname: 'OutboxRestarting', eval_time: '30m' },
      ],
    },
  ];
  const file = { rule_files: [jobRuleFile], evaluation_interval: '5m', tests };
  recipes.write('own-test.yaml', JSON.stringify(file));
  await recipes.run('promtool', 'test', 'rules', join(recipes.folder, 'own-test.yaml'));
}

export function underPrometheus(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    const [http, metrics, ...ports] = await freePorts(11);
    const voters = votersOf(recipes, ports);
    // Only a peer with discover has the time of a bootstrap, which one alert rule needs.
    writeServer(recipes, 'discover', metrics);
    recipes.write('discover.mjs', recipes.read('discover.mjs') + troubledJobs + failingWorker);
    const folder = join(recipes.folder, 'locks');
    recipes.start(['discover.mjs'], { HOST: host, PORT: `${http}`, LOCKMESH_DISCOVER: folder });
    const targets = [...voters.map(({ target }) => target), `${host}:${metrics}`];
    await withPrometheus(recipes, targets, async (finds) => {
      await loseAndRegainQuorum(finds, voters);
      for (const target of [voters[0]?.target, `${host}:${metrics}`]) {
        const input = await (await fetch(`http://${target}/metrics`)).text();
        execFileSync('promtool', ['check', 'metrics'], { input });
      }
    });
  });
}

/** Four processes in PM2's cluster mode run the manual's metrics code, through a reload. */
export function alertsUnderPm2(): Promise<void> {
  return withPm2(async (recipes) => {
    const [http] = await freePorts(1);
    const metrics = await consecutivePorts(4);
    linkClient(recipes);
    const deploy = (command: string, jobs: string): Promise<unknown> => {
      writeServer(recipes, 'measured', metrics[0]);
      recipes.write('measured.mjs', recipes.read('measured.mjs') + failingWorker + jobs);
      return recipes.run(pm2, command, 'ecosystem.config.cjs');
    };
    const config = recipes.read('ecosystem.config.cjs').replace('3000', `${http}`);
    const local = config.replace('homedir()', '__dirname').replace('server.', 'measured.');
    recipes.write('ecosystem.config.cjs', local);
    await deploy('start', laterRemoved);
    const targets = metrics.map((port) => `${host}:${port}`);
    await withPrometheus(recipes, targets, async (finds) => {
      const firing = (alert: string, job: string): string => {
        return `ALERTS{alertname="${alert}",alertstate="firing",job_name=~"${job}"}`;
      };
      await finds('count(lockmesh_worker_running{job_name="outbox"}) == 4');
      await finds(firing('LockmeshWorkerFailing', 'inbox'));
      await finds(`absent(${firing('OutboxNotRunning', '.*')})`);
      await finds('lockmesh_job_scheduled{job_name="digest"} == 1');
      await deploy('reload', '');
      await finds(firing('OutboxNotRunning', '.*'));
      await finds(firing('LockmeshJobNotScheduled', 'digest'));
      await finds(`absent(${firing('LockmeshJobOverdue', 'digest')})`);
      await finds('count(lockmesh_worker_failures_total{job_name="inbox"} > 0) == 4');
    });
  });
}

async function consecutivePorts(length: number): Promise<number[]> {
  const isFree = (port: number): Promise<boolean> =>
    new Promise((resolve) => {
      const server = createServer().on('error', () => resolve(false));
      server.listen(port, host, () => server.close(() => resolve(true)));
    });
  for (;;) {
    const [first = 0] = await freePorts(1);
    const ports = Array.from({ length }, (_, offset) => first + offset);
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return ports;
  }
}

async function withPrometheus(
  recipes: Recipes,
  targets: readonly string[],
  check: (finds: Finds) => Promise<void>,
): Promise<void> {
  const [port] = await freePorts(1);
  const config = {
    global: { evaluation_interval: '500ms', scrape_interval: '1s' },
    rule_files: ['alerts.yaml', 'job-alert.yaml'],
    scrape_configs: [{ job_name: 'billing', static_configs: [{ targets }] }],
  };
  recipes.write('prometheus.yaml', JSON.stringify(config));
  for (const file of [rulesFile, jobRuleFile]) {
    // promtool tests the real waiting times.
    const hurried = readFileSync(file, 'utf8')
      .replaceAll(/for: \w+/g, 'for: 1s')
      .replaceAll(/\) ([+>]) 60/g, ') $1 1')
      .replace('[2m]', '[3s]')
      .replace(':15s]', ':1s]');
    recipes.write(basename(file), hurried);
  }
  const flags = ['--config.file=prometheus.yaml', '--storage.tsdb.path=data', '--log.level=warn'];
  const prometheus = spawn('prometheus', [...flags, `--web.listen-address=${host}:${port}`], {
    cwd: recipes.folder,
    stdio: 'inherit',
  });
  await once(prometheus, 'spawn');
  const ended = once(prometheus, 'exit');
  const origin = `http://${host}:${port}`;
  const finds: Finds = (query) =>
    until(query, async () => {
      const response = await fetch(`${origin}/api/v1/query?${new URLSearchParams({ query })}`);
      return JSON.parse(await response.text()).data.result.length > 0;
    });
  try {
    await answers(`${origin}/-/ready`);
    await check(finds);
  } finally {
    prometheus.kill();
    await ended;
  }
}

function linkClient(recipes: Recipes): void {
  const client = 'node_modules/prom-client';
  symlinkSync(join(projectRoot(), client), join(recipes.folder, client));
}

/** The server of examples/deploy, with the metrics of docs/operating.md. */
function writeServer(recipes: Recipes, name: string, metricsPort: number | undefined): void {
  const [, code = ''] = /## Metrics.*?```ts\n[^\n]*'node:http';\n(.*?)```/s.exec(manual) ?? [];
  recipes.write(`${name}.mjs`, recipes.read('server.mjs') + code.replace('9464', `${metricsPort}`));
}

function votersOf(recipes: Recipes, ports: readonly number[]): readonly Voter[] {
  linkClient(recipes);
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

async function loseAndRegainQuorum(finds: Finds, voters: readonly Voter[]): Promise<void> {
  const firing = (alert: string) => `ALERTS{alertname="${alert}",alertstate="firing",peer="a"}`;
  const children = voters.map((voter) => voter.start());
  for (const { origin } of voters) await answers(`${origin}/readyz`);
  await Promise.all([...voters, ...voters].map(({ origin }) => pay(origin)));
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
