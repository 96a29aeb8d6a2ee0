/** Runs the Deployments in examples/deploy with default options. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'vitest';
import { build, lastRelease } from '../../../support/released.ts';
import { removeAtExit } from '../../../support/remove-at-exit.ts';
import { Recipes } from '../../recipes/recipes.ts';
import { now } from '../messages.ts';
import { ControlPlane, search } from './control-plane.ts';
import { first, times } from './fleet.ts';
import { Kubelet } from './kubelet.ts';
import { type Cost, Logbook, seconds } from './logbook.ts';
import { Site } from './site.ts';

interface Cluster {
  readonly apiServer: ChildProcess;
  readonly kubelet: Kubelet;
  readonly logbook: Logbook;
  readonly plane: ControlPlane;
  readonly recipes: Recipes;
}

interface Deployment {
  readonly metadata: { readonly generation: number };
  readonly status: Readonly<Record<string, number>>;
}

/** Each step begins with the pods that the one before it has left. */
type Step = (cluster: Cluster) => Promise<void>;

/** The longest times without a grant. Kubernetes acts on a taint within 20 s. */
const msMax = { founding: 15_000, crash: 22_000, noCost: 1_000, taint: 23_000 + 20_000 + 22_000 };
const { lease } = times.defaults;
/** A bootstrap takes the `discoveryDelay` of Kubernetes and one lease (rules 13.7 and 13.18). */
const bootstrapMs = 2_000 + lease;
/** The last voter may stay for this long after it was given its vote (rule 13.12). */
const shutdownMs = 1_000;
/** Allows for one round of polling and a busy machine, but not for a query's timeout of 5 s. */
const marginMs = 2_000;
/** The cache of the DNS may hide the first pods. */
const cacheWarnings = ['no-list', 'not-listed', 'one-zone'];
const scale = 'scale deployment/billing --replicas';
const setImage = 'set image deployment/billing billing';
const voterPods = 'kubernetes-voter-pods.yaml';
/** What the level `restricted` asks of each container. */
const securityContext = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};

/** Resolves when the latest cluster has started. */
let lastStart: Promise<void> = Promise.resolve();

// The first case takes the most CPU time. It finishes before the second case's tightest limits.
testCluster('pods that query the DNS', [byName]);
testCluster(
  'pods that query the API',
  [updates, moves, lateAddress, crash, strangers, mistakes, outage],
  coldStart,
);
testCluster(
  'voter pods and a removed label, with the API',
  [skippedStep, addVoterPods, updatesWithVoterPods, removeVoterPods, removedLabel],
  narrowSelector,
);
testCluster('failures of pods, with the API', [admission, withoutClose, slowBoot, deadNode]);

/**
 * The clusters run concurrently, because their steps mostly wait. They start one at a time, because
 * a starting control plane saturates the CPU, and a cold start has a time limit.
 *
 * @param start a first step, which finishes before the next cluster starts
 */
function testCluster(title: string, steps: readonly Step[], start?: Step): void {
  test.concurrent(title, async () => {
    const previous = lastStart;
    const started = Promise.withResolvers<void>();
    lastStart = started.promise;
    await previous;
    const play = async (recipes: Recipes, site: Site): Promise<void> => {
      const cluster = await createCluster(recipes, site);
      await start?.(cluster);
      started.resolve();
      for (const step of steps) await step(cluster);
      cluster.logbook.judge();
    };
    const run = Recipes.use([], (it) => Site.use({ search }, (site) => play(it, site)));
    await run.finally(started.resolve);
  });
}

async function createCluster(recipes: Recipes, site: Site): Promise<Cluster> {
  removeAtExit(recipes.folder);
  const logbook = new Logbook(site.folder, 300_000);
  recipes.write('server.mjs', recipes.read('server.mjs') + logbook.snippet());
  recipes.write('voter.mjs', recipes.read('voter.mjs') + logbook.snippet('watch'));
  const plane = new ControlPlane(site, logbook);
  const apiServer = await plane.start();
  const kubelet = new Kubelet({ site, logbook, plane, project: recipes.folder });
  for (const node of ['node-1', 'node-2', 'node-3']) await kubelet.addNode(node);
  const secret = `--from-literal=LOCKMESH_SECRET=${randomUUID()}`;
  await plane.kubectl(`create secret generic billing ${secret}`);
  await plane.kubectl('label namespace default pod-security.kubernetes.io/enforce=restricted');
  return { apiServer, kubelet, logbook, plane, recipes };
}

/** The API server refuses only pods. For their template, it warns. */
async function admission({ plane, recipes }: Cluster): Promise<void> {
  const admit = (text: string) => {
    return plane.kubectl('apply --dry-run=server --warnings-as-errors -f -', text);
  };
  for (const variant of ['', '-dns', '-voter-pods', '-voters', '-members']) {
    const text = recipes.read(`kubernetes${variant}.yaml`);
    const asRoot = text.replace('runAsNonRoot: true', '');
    await assert.rejects(admit(asRoot), /violate PodSecurity "restricted.*runAsNonRoot/);
    await admit(text);
  }
  const misspelt = recipes.read('kubernetes.yaml').replace('periodSeconds', 'periodSecs');
  await assert.rejects(admit(misspelt), /unknown field.*periodSecs/);
  await assert.rejects(plane.kubectl('run root --image=report'), /forbidden: violates PodSecurity/);
}

/** Later rollouts go without `minReadySeconds`. That is quicker, and harder for the mesh. */
function hurry({ recipes }: Cluster): void {
  for (const file of ['kubernetes.yaml', 'kubernetes-dns.yaml', voterPods]) {
    recipes.write(file, recipes.read(file).replace(/minReadySeconds: \d+/, 'minReadySeconds: 0'));
  }
}

function coldStart(cluster: Cluster): Promise<void> {
  const start = () => rollOut(cluster, 3, apply(cluster, 'kubernetes.yaml'));
  return cluster.logbook.runStep('a cold start of 3 pods', 'nothing', start, msMax.founding);
}

async function updates(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  const update = () => rollOut(cluster, 3, `${setImage}=billing:2`);
  await logbook.runStep('a rolling update', 'nothing', update, msMax.noCost);
  const setStrategy = (type: string) => {
    const spec = { strategy: { type, rollingUpdate: null } };
    return plane.request('PATCH', 'deployments/billing', { spec });
  };
  await setStrategy('Recreate');
  const old = logbook.running();
  await runBootstrap(cluster, 'a Recreate', 'a founding', `${setImage}=billing:3`);
  // Kubernetes starts no pod until all old ones have exited, so a slow shutdown extends the outage.
  const lastGrantAt = Math.max(...old.map(({ grants }) => grants.at(-1) ?? 0));
  requireDuration('the shutdown of the old pods', kubelet.lastExitAt - lastGrantAt, shutdownMs);
  await setStrategy('RollingUpdate');
}

/**
 * Rolls out three pods that must bootstrap a mesh. The control plane, the kubelet and Node take
 * seconds to start the pods, depending on the machine's load. The bootstrap is therefore timed from
 * the start of the last peer that takes part, and the whole outage may be up to a lease longer.
 */
async function runBootstrap(cluster: Cluster, name: string, cost: Cost, command: string) {
  const { logbook } = cluster;
  const from = now();
  await logbook.runStep(name, cost, () => rollOut(cluster, 3, command), bootstrapMs + lease);
  const pages = logbook.pages().filter(({ startedAt }) => startedAt > from);
  const firstGrantAt = Math.min(...pages.map(({ grants }) => grants[0] ?? Infinity));
  const starts = pages.map(({ startedAt }) => startedAt).filter((at) => at < firstGrantAt);
  requireDuration(`the bootstrap in ${name}`, firstGrantAt - Math.max(...starts), bootstrapMs);
}

function requireDuration(name: string, ms: number, documentedMs: number): void {
  const limitMs = documentedMs + marginMs;
  console.log(`${seconds(ms)} for ${name}`);
  assert(ms < limitMs, `"${name}" must finish within ${limitMs} ms`);
}

/** The steps of docs/deploy.md. */
async function moves(cluster: Cluster): Promise<void> {
  const move = (name: string, file: string, unused: string, warnings: string[]) => {
    const step = async () => {
      await rollOut(cluster, 3, apply(cluster, file));
      await cluster.plane.kubectl(`delete ${unused} billing-peers`);
      return { warnings };
    };
    return cluster.logbook.runStep(name, 'nothing', step, msMax.noCost);
  };
  hurry(cluster);
  await move('a move to the DNS name', 'kubernetes-dns.yaml', 'role,rolebinding', cacheWarnings);
  await forgottenRole(cluster);
  await move('a move from the DNS name to the API', 'kubernetes.yaml', 'service', ['one-zone']);
}

/** The new pod joins, because the voters find it. It cannot vote, so the rollout must stop. */
async function forgottenRole(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  const step = async () => {
    await plane.kubectl('set env deployment/billing LOCKMESH_DISCOVER=kubernetes:app=billing:7400');
    await fourthPodSays(cluster, /HTTP 403.*a Role that allows the list verb on pods/);
    await kubelet.until('it takes locks', () => logbook.running()[3]?.grants.length);
    const end = now() + 2.5 * lease; // an unsettled peer is ready after two leases
    await kubelet.until('the time has passed', (pods) => {
      assert(!pods.some((pod) => pod.metadata.deletionTimestamp), 'The rollout did not stall');
      return now() > end;
    });
    await rollOut(cluster, 3, 'rollout undo deployment/billing');
    return { warnings: cacheWarnings };
  };
  await logbook.runStep('a move without the Role stops', 'nothing', step, msMax.noCost);
}

/** A third candidate would give three voters, after a lease at the latest (rule 13.18). */
async function lateAddress(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  const step = async () => {
    await rollOut(cluster, 2, `${scale}=2`);
    kubelet.isLate = true;
    await plane.kubectl(`${scale}=3`);
    await kubelet.until('the third pod takes locks', () => logbook.running()[2]?.grants.length);
    await sleep(lease);
    assert.equal(logbook.voters().length, 1, 'A pod without a podIP has become a voter');
    kubelet.isLate = false;
    await rollOut(cluster, 3, `${scale}=3`);
    return { warnings: ['not-listed', 'one-zone'] };
  };
  await logbook.runStep('3 → 2 → 3 pods, with a podIP 10 s late', 'nothing', step, msMax.noCost);
}

/** The other pod holds its home lock. The pod of the voter stays in the list. */
async function crash(cluster: Cluster): Promise<void> {
  const { kubelet, logbook } = cluster;
  await rollOut(cluster, 2, `${scale}=2`);
  const step = async (): Promise<void> => {
    const survivor = first(logbook.members());
    process.kill(first(logbook.voters()).pid, 'SIGKILL');
    await kubelet.until('the other pod votes', () => logbook.voters().includes(survivor));
    await logbook.settled(1);
  };
  const name = 'the voter of 2 crashes, and stays down';
  await logbook.runStep(name, 'the mesh', step, msMax.founding);
}

/** Kubernetes does not wait for the end of an old pod, so all voters are Terminating at once. */
async function withoutClose(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  hurry(cluster);
  await rollOut(cluster, 3, apply(cluster, 'kubernetes.yaml'));
  const step = async () => {
    await plane.kubectl(`${setImage}=billing:2`);
    await kubelet.until('all old pods are Terminating', (pods) => {
      return pods.filter((pod) => pod.metadata.deletionTimestamp).length === 3;
    });
    await kubelet.until('they have exited, and the new pods vote', (pods) => {
      return pods.length === 3 && logbook.voters().length === 3;
    });
    return rollOut(cluster, 3, `${scale}=3`);
  };
  kubelet.losesSignal = true;
  await runServing(cluster, 'a rolling update without close()', 'nothing', step, msMax.noCost);
  kubelet.losesSignal = false;
}

/** The container counts as running, while its port refuses. */
async function slowBoot(cluster: Cluster): Promise<void> {
  const { kubelet, logbook } = cluster;
  await rollOut(cluster, 2, `${scale}=2`);
  const step = async () => {
    await kubelet.restart(first(logbook.voters()).pid, 25_000);
    await kubelet.until('it has booted', () => logbook.running().length === 2);
    await rollOut(cluster, 2, `${scale}=2`);
  };
  const name = 'the voter of 2 restarts, and boots for 25 s';
  await runServing(cluster, name, 'the mesh', step, msMax.crash);
}

/** The pod stays Terminating. A mesh may run there, so only the operator can end the wait. */
async function deadNode(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  const taint = 'node.kubernetes.io/out-of-service';
  await rollOut(cluster, 3, `${scale}=3`);
  let dead = { pod: '', node: '' };
  const death = async () => {
    dead = await kubelet.unplug(first(logbook.voters()).pid);
    await plane.kubectl(`${scale}=2`); // deletes the unready pod, as an eviction would
    await kubelet.until('a warning names the pod, its node and the taint', () => {
      const incidents = logbook.running().flatMap((page) => page.incidents);
      return incidents.some(({ code, message }) => {
        const words = [dead.pod, dead.node, taint];
        return code === 'silent-address' && words.every((word) => message.includes(word));
      });
    });
    await logbook.settled(2);
  };
  await runServing(cluster, 'the node of a voter of 3 dies', 'some locks', death, msMax.noCost);
  const step = async () => {
    await kubelet.restart(first(logbook.voters()).pid, 0);
    const since = now() + msMax.noCost;
    const grants = () => logbook.running().some((page) => (page.grants.at(-1) ?? 0) > since);
    await kubelet.until('a bootstrap is overdue', () => now() > since + msMax.crash);
    assert(!grants(), 'A mesh was bootstrapped despite an unreachable pod');
    await plane.kubectl(`taint node ${dead.node} ${taint}:NoExecute`);
    await kubelet.until('the dead pod is gone, and grants return', grants);
    await rollOut(cluster, 2, `${scale}=2`);
  };
  const name = 'the voter of the other 2 restarts, and the dead node gets its taint 23 s later';
  await runServing(cluster, name, 'the mesh', step, msMax.taint);
}

/** Runs a step in which the Service must always have a pod. */
async function runServing({ kubelet, logbook }: Cluster, ...told: Parameters<Logbook['runStep']>) {
  const [name] = told;
  kubelet.unreadyMs = 0;
  await logbook.runStep(...told).finally(() => {
    console.log(`${seconds(kubelet.unreadyMs)} without a ready pod: ${name}`);
  });
  assert.equal(kubelet.unreadyMs, 0, `"${name}" has left the Service without a pod`);
}

/** The rollout adds one healthy pod, and waits for it. Six addresses refuse that pod. */
async function strangers(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  await plane.kubectl(`${scale}=0`);
  await kubelet.until('no pod is left', (pods) => pods.length === 0);
  await plane.kubectl(`${setImage}=broken`);
  await plane.kubectl(`${scale}=3`);
  const template = {
    metadata: { labels: { app: 'billing' } },
    spec: {
      restartPolicy: 'Never',
      containers: [{ name: 'report', image: 'report', securityContext }],
    },
  };
  const spec = { parallelism: 3, template };
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'report' }, spec };
  await plane.kubectl('create -f -', JSON.stringify(job));
  await kubelet.until('all pods have started', (pods) => pods.length === 6);
  const step = () => rollOut(cluster, 3, `${setImage}=billing:4`);
  const name = 'a start alongside 3 crashed pods and 3 pods of a job';
  await logbook.runStep(name, 'a founding', step, msMax.founding);
  await kubelet.until('the budget allows one eviction, alongside the pods of the job', async () => {
    return (await plane.kubectl('get pdb billing -o=jsonpath={..disruptionsAllowed}')) === '1';
  });
}

/** The real answers of the server must give the cure. Each pod has a label of its own. */
async function mistakes(cluster: Cluster): Promise<void> {
  const { kubelet, plane } = cluster;
  const explains = async (name: string, selector: string, cure: RegExp) => {
    const containers = [{ name, securityContext }];
    const spec = JSON.stringify({ spec: { serviceAccountName: 'billing', containers } });
    const flags = [
      `--image=billing:4 --port=7400 --override-type=strategic --overrides=${spec}`,
      `--env=LOCKMESH_DISCOVER=kubernetes:${selector}:7400 --env=LOCKMESH_SECRET=${randomUUID()}`,
    ];
    await plane.kubectl(`run ${name} ${flags.join(' ')}`);
    await fourthPodSays(cluster, cure);
    await plane.kubectl(`delete pod ${name} --wait=false`);
    await kubelet.until('it has exited', (pods) => pods.every((it) => it.metadata.name !== name));
  };
  await explains('bad-selector', 'run=(bad', /HTTP 400.*Correct the selector/);
  kubelet.audiences = ['another-server'];
  await explains(
    'bad-token',
    'run=bad-token',
    /HTTP 401.*This pod's service account token.*replace the pod/,
  );
  kubelet.audiences = [];
}

async function fourthPodSays({ kubelet, logbook }: Cluster, cure: RegExp): Promise<void> {
  const warning = () => logbook.running()[3]?.incidents.find(({ code }) => code === 'no-list');
  await kubelet.until('the fourth pod warns', warning);
  assert.match(warning()?.message ?? '', cure);
}

/** This step is the last, because the controllers take long to return. */
async function outage({ apiServer, logbook, plane }: Cluster): Promise<void> {
  const allWaitFor = (code: string | null) => {
    return logbook.running().every(({ view }) => view?.waiting === code);
  };
  const step = async () => {
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const) {
      apiServer.kill(signal);
      await sleep(1.5 * lease);
    }
    await logbook.until('each pod has noticed', () => allWaitFor('no-list'));
    await plane.startApiServer();
    await logbook.until('each pod has a list again', () => allWaitFor(null));
    await logbook.settled(3);
    return { warnings: ['no-list', 'one-zone'] };
  };
  const name = 'the API server hangs for 15 s, and is down for 15 s';
  await logbook.runStep(name, 'nothing', step, msMax.noCost);
}

/** Starts two pods of the last release, with selectors that omit voter pods. */
async function narrowSelector(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, recipes } = cluster;
  const { entry, folder } = await build(lastRelease);
  removeAtExit(folder);
  recipes.write('released.mjs', recipes.read('server.mjs').replace("'lockmesh'", `'${entry}'`));
  kubelet.programs.set('billing:released', 'released.mjs');
  const manifest = recipes.read('kubernetes.yaml').replace('replicas: 3', 'replicas: 2');
  const narrow = manifest
    .replace('app in (billing,billing-voter)', 'app=billing')
    .replaceAll(
      /^( +)(matchExpressions:)\n.*billing-voter.*\n/gm,
      '$1matchLabels: { app: billing }\n$1$2\n',
    )
    .replace('billing:1', 'billing:released');
  recipes.write('released.yaml', narrow.replaceAll(/^ +matchExpressions:\n(?!.*key:)/gm, ''));
  recipes.write('kubernetes.yaml', manifest);
  const start = () => rollOut(cluster, 2, apply(cluster, 'released.yaml'));
  await logbook.runStep('a cold start of 2 pods of the last release', 'nothing', start);
}

/** The new selector lists the old pods, which refuse the new ones. That blocks a bootstrap. */
async function skippedStep(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  const old = logbook.running();
  const step = async () => {
    for (const file of ['kubernetes.yaml', voterPods]) await plane.kubectl(apply(cluster, file));
    await kubelet.until('both new pods run', () => logbook.running().length === 4);
    const end = now() + 2.5 * lease;
    await kubelet.until('a bootstrap is overdue', () => now() > end);
    const ready = logbook.running().filter(({ readyAt }) => readyAt < Infinity);
    assert.deepEqual(ready, old, 'Only the old pods may be ready');
  };
  const name = 'the new manifests without the first step stall';
  await logbook.runStep(name, 'some locks', step, msMax.noCost);
  await plane.kubectl('delete deployment/billing-voter');
  await rollOut(cluster, 2, apply(cluster, 'released.yaml'));
}

/** Runs the commands in the manifest's header comment. */
async function addVoterPods(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane, recipes } = cluster;
  const text = recipes.read(voterPods).replaceAll(/\\\n# +/g, '');
  const commands = text.match(/(?<=^# +kubectl ).+/gm) ?? [];
  assert.equal(commands.length, 3);
  for (const command of commands) {
    const count = command.includes(voterPods) ? 3 : 2;
    const step = () => rollOut(cluster, count, command.replace('-f ', `-f ${recipes.folder}/`));
    await logbook.runStep(`kubectl ${command}`, 'nothing', step, msMax.noCost);
  }
  await requireThreeNodes(cluster);
  const get = (what: string, path: string) => plane.kubectl(`get ${what} -o=jsonpath=${path}`);
  await kubelet.until('the budget allows one eviction among three pods', async () => {
    return (await get('pdb billing', '{..expectedPods},{..disruptionsAllowed}')) === '3,1';
  });
  const served = await get('endpointslices', '{..targetRef.name}');
  assert.match(served, /^billing-(?!voter)\S+ billing-(?!voter)\S+$/);
  // No component enforces the policy here. The update must have left none of its old selectors.
  const selectors = await get('networkpolicy billing', '{..podSelector}');
  const both = { key: 'app', operator: 'In', values: ['billing', 'billing-voter'] };
  assert.equal(
    selectors,
    Array(2)
      .fill(JSON.stringify({ matchExpressions: [both] }))
      .join(' '),
  );
}

/** The scheduler must leave the pods on three nodes, although an update adds a fourth pod. */
async function updatesWithVoterPods(cluster: Cluster): Promise<void> {
  const { logbook, plane } = cluster;
  for (const name of ['billing', 'billing-voter']) {
    await plane.request('PATCH', `deployments/${name}`, { spec: { minReadySeconds: 0 } });
  }
  const update = async (sizes: string) => {
    for (const name of ['billing', 'billing-voter']) {
      const step = () => rollOut(cluster, 3, `rollout restart deployment/${name}`);
      await logbook.runStep(`an update of ${name}, ${sizes} pods`, 'nothing', step, msMax.noCost);
      await requireThreeNodes(cluster);
    }
  };
  await update('2 + 1');
  const resize = async () => {
    await rollOut(cluster, 2, `${scale}=1`);
    return rollOut(cluster, 3, 'scale deployment/billing-voter --replicas=2');
  };
  await logbook.runStep('2 + 1 → 1 + 2 pods', 'nothing', resize, msMax.noCost);
  await update('1 + 2');
}

async function requireThreeNodes({ plane }: Cluster): Promise<void> {
  const nodes = await plane.kubectl('get pods -o=jsonpath={..nodeName}');
  assert.deepEqual(nodes.split(' ').sort(), ['node-1', 'node-2', 'node-3']);
}

/** The first step of a move to DNS. Two of the three voters close at the same time. */
function removeVoterPods(cluster: Cluster): Promise<void> {
  const step = () => rollOut(cluster, 1, `delete -f ${join(cluster.recipes.folder, voterPods)}`);
  return cluster.logbook.runStep('both voter pods are deleted', 'nothing', step, msMax.noCost);
}

/** The ReplicaSet replaces the running pod, which must lose only its vote (rule 13.22). */
async function removedLabel(cluster: Cluster): Promise<void> {
  const { kubelet, logbook, plane } = cluster;
  for (const count of [1, 3]) {
    await rollOut(cluster, count, `${scale}=${count}`);
    const voter = first(logbook.voters());
    const pod = kubelet.podOf(voter.pid);
    const step = async () => {
      const since = now();
      await plane.kubectl(`label pod ${pod} app-`);
      await kubelet.until('the unlisted pod has warned, and others vote', () => {
        const hasWarned = voter.incidents.some((it) => it.code === 'not-listed' && it.at > since);
        const voters = logbook.voters();
        return hasWarned && voters.length === count && !voters.includes(voter);
      });
      const end = now() + 1.5 * lease;
      await kubelet.until('its deadline to resign has passed', () => now() > end);
      assert(logbook.members().includes(voter), 'The unlisted pod has become a voter again');
      await logbook.settled(count + 1);
      await rollOut(cluster, count, `delete pod ${pod} --wait=false`);
      // A single pod may get an empty list before its replacement exists.
      return { warnings: ['isolated', 'not-listed', 'one-zone'] };
    };
    await logbook.runStep(`a voter of ${count} loses its label`, 'nothing', step, msMax.noCost);
  }
}

async function byName(cluster: Cluster): Promise<void> {
  const rollOutStep = (name: string, count: number, command: string): Promise<void> => {
    return cluster.logbook.runStep(name, 'nothing', async () => {
      await rollOut(cluster, count, command);
      return { warnings: cacheWarnings };
    });
  };
  await rollOutStep('kubectl apply, 3 pods', 3, apply(cluster, 'kubernetes-dns.yaml'));
  await rollOutStep('3 → 8 pods', 8, `${scale}=8`);
  await rollOutStep('an update of 8 pods', 8, `${setImage}=billing:2`);
  await rollOutStep('8 → 1 pods', 1, `${scale}=1`);
  await rollOutStep('an update of 1 pod', 1, 'rollout restart deployment/billing');
}

function apply({ recipes }: Cluster, file: string): string {
  return `apply -f ${join(recipes.folder, file)}`;
}

/** Runs kubectl, and waits until only `count` updated pods are left, in one mesh. */
async function rollOut({ kubelet, logbook, plane }: Cluster, count: number, command: string) {
  await plane.kubectl(command);
  await kubelet.until('the rollout has finished', async (pods) => {
    const { items } = await plane.request<{ items: Deployment[] }>('GET', 'deployments');
    const total = (field: string) => items.reduce((sum, it) => sum + (it.status[field] ?? 0), 0);
    const own = pods.filter((pod) => pod.metadata.name.startsWith('billing-'));
    const counts = [own.length, ...['replicas', 'updatedReplicas', 'readyReplicas'].map(total)];
    const isObserved = items.every((it) => it.status.observedGeneration === it.metadata.generation);
    return isObserved && counts.every((it) => it === count);
  });
  await logbook.settled(count);
  return { warnings: ['one-zone'] }; // two voters may share a node for a time
}
