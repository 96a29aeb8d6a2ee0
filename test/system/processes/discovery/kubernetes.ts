/** The `kubernetes` suite: runs the Deployments in examples/deploy with default options. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Recipes } from '../../recipes/recipes.ts';
import type { Case } from '../case.ts';
import { now } from '../messages.ts';
import { ControlPlane, search } from './control-plane.ts';
import { first, times } from './fleet.ts';
import { Kubelet } from './kubelet.ts';
import { Logbook, seconds } from './logbook.ts';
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
/** The cache of the DNS may hide the first pods. */
const cacheWarnings = ['no-list', 'not-listed', 'one-zone'];
const scale = 'scale deployment/billing --replicas';
const setImage = 'set image deployment/billing billing';
/** What the level `restricted` asks of each container. */
const securityContext = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};

export const deployments: readonly Case[] = [
  caseOf('pods that ask the API', [
    updates,
    moves,
    lateAddress,
    crash,
    strangers,
    mistakes,
    outage,
  ]),
  caseOf('failures of pods, with the API', [admission, withoutClose, slowBoot, deadNode]),
  caseOf('pods that ask the DNS', [byName]),
];

function caseOf(name: string, steps: readonly Step[]): Case {
  const play = async (recipes: Recipes, site: Site): Promise<string> => {
    const logbook = new Logbook(site.folder, 300_000);
    recipes.write('server.mjs', recipes.read('server.mjs') + logbook.snippet());
    const plane = new ControlPlane(site, logbook);
    const apiServer = await plane.start();
    const program = join(recipes.folder, 'server.mjs');
    const kubelet = new Kubelet({ site, logbook, plane, program });
    for (const node of ['node-1', 'node-2', 'node-3']) await kubelet.addNode(node);
    const secret = `--from-literal=LOCKMESH_SECRET=${randomUUID()}`;
    await plane.kubectl(`create secret generic billing ${secret}`);
    await plane.kubectl('label namespace default pod-security.kubernetes.io/enforce=restricted');
    for (const step of steps) await step({ apiServer, kubelet, logbook, plane, recipes });
    return logbook.judge();
  };
  const run = () => Recipes.use([], (it) => Site.use({ search }, (site) => play(it, site)));
  return { name, run };
}

/** The API server refuses only pods. For their template, it warns. */
async function admission({ plane, recipes }: Cluster): Promise<void> {
  const admit = (text: string) => {
    return plane.kubectl('apply --dry-run=server --warnings-as-errors -f -', text);
  };
  for (const variant of ['', '-dns', '-voters', '-members']) {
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
  for (const file of ['kubernetes.yaml', 'kubernetes-dns.yaml']) {
    recipes.write(file, recipes.read(file).replace(/minReadySeconds: \d+/, 'minReadySeconds: 0'));
  }
}

async function updates(cluster: Cluster): Promise<void> {
  const { logbook, plane } = cluster;
  const start = () => rollOut(cluster, 3, apply(cluster, 'kubernetes.yaml'));
  await logbook.runStep('a cold start of 3 pods', 'nothing', start, msMax.founding);
  const update = () => rollOut(cluster, 3, `${setImage}=billing:2`);
  await logbook.runStep('a rolling update', 'nothing', update, msMax.noCost);
  const setStrategy = (type: string) => {
    const spec = { strategy: { type, rollingUpdate: null } };
    return plane.request('PATCH', 'deployments/billing', { spec });
  };
  await setStrategy('Recreate');
  const recreate = () => rollOut(cluster, 3, `${setImage}=billing:3`);
  await logbook.runStep('a Recreate', 'a founding', recreate, msMax.founding);
  await setStrategy('RollingUpdate');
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
      assert(!pods.some((pod) => pod.metadata.deletionTimestamp), 'The rollout has gone on');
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
  await logbook.runStep('the voter of 2 crashes, and stays down', 'the mesh', step, msMax.crash);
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
    await kubelet.until('they have ended, and the new pods vote', (pods) => {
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
    await kubelet.until('a founding is overdue', () => now() > since + msMax.crash);
    assert(!grants(), 'A mesh was founded beside a silent pod');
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
  const name = 'a start beside 3 crashed pods and 3 pods of a job';
  await logbook.runStep(name, 'a founding', step, msMax.founding);
  await kubelet.until('the budget allows one eviction, beside the pods of the job', async () => {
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
    await kubelet.until('it has ended', (pods) => pods.every((it) => it.metadata.name !== name));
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

async function byName(cluster: Cluster): Promise<void> {
  const tell = (name: string, count: number, command: string): Promise<void> => {
    return cluster.logbook.runStep(name, 'nothing', async () => {
      await rollOut(cluster, count, command);
      return { warnings: cacheWarnings };
    });
  };
  await tell('kubectl apply, 3 pods', 3, apply(cluster, 'kubernetes-dns.yaml'));
  await tell('3 → 8 pods', 8, `${scale}=8`);
  await tell('an update of 8 pods', 8, `${setImage}=billing:2`);
  await tell('8 → 1 pods', 1, `${scale}=1`);
  await tell('an update of 1 pod', 1, 'rollout restart deployment/billing');
}

function apply({ recipes }: Cluster, file: string): string {
  return `apply -f ${join(recipes.folder, file)}`;
}

/** Runs kubectl, and waits until only `count` updated pods are left, in one mesh. */
async function rollOut({ kubelet, logbook, plane }: Cluster, count: number, command: string) {
  await plane.kubectl(command);
  await kubelet.until('the rollout has ended', async (pods) => {
    const { metadata, status } = await plane.request<Deployment>('GET', 'deployments/billing');
    const own = pods.filter((pod) => pod.metadata.name.startsWith('billing-'));
    const counts = [own.length, status.replicas, status.updatedReplicas, status.readyReplicas];
    return status.observedGeneration === metadata.generation && counts.every((it) => it === count);
  });
  await logbook.settled(count);
  return { warnings: ['one-zone'] }; // two voters may share a node for a time
}
