/** A job crashes the only replica. Its retry needs the pod's /dev/shm to survive (rule 15.40). */

import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { startCluster } from './cluster.ts';
import { sandbox, sh, waitFor } from './shell.ts';

/** The pods of other cases keep running, and must not pass on the job's history. */
const namespace = 'crashing-job';
const kubectl = `kubectl --namespace=${namespace}`;

/** Process 1 cannot send itself SIGKILL. Like that signal, `reallyExit` runs no exit handler. */
const job = `const { appendFileSync, existsSync } = await import('node:fs');
function work({ attempt, due }) {
  const isFirst = !existsSync('/probe/attempts');
  const line = JSON.stringify({ attempt, due, pod: process.env.HOSTNAME });
  appendFileSync('/probe/attempts', line + '\\n');
  if (isFirst) process.reallyExit(137);
}
peer.schedule('report', '* * * * *', work, { retries: 2 });
`;

export async function crashingJob(): Promise<void> {
  const mount = mkdtempSync(`${sandbox}/probe-`);
  chmodSync(mount, 0o777);
  await buildImage();
  await startCluster(['billing:crashing']);
  await deploy(mount);
  try {
    await waitFor('kubelet', `test -s ${mount}/attempts`);
    await waitFor('kubelet', `test "$(wc -l < ${mount}/attempts)" -ge 2`);
    const lines = readFileSync(`${mount}/attempts`, 'utf8').split('\n', 2);
    const [first, second] = lines.map((line) => JSON.parse(line));
    console.log(lines.join('\n'));
    assert.equal(first.attempt, 1);
    assert.deepEqual(second, { ...first, attempt: 2 });
    const restarted = "--for=jsonpath='{.status.containerStatuses[0].restartCount}'=1";
    await sh(`${kubectl} wait pod/${first.pod} ${restarted}`);
  } catch (error) {
    console.log(await sh(`${kubectl} get pods && ${kubectl} logs --selector=app=billing`));
    throw error;
  }
}

async function buildImage(): Promise<void> {
  const server = readFileSync('server.mjs', 'utf8');
  writeFileSync('server.mjs', server + job);
  try {
    await sh('docker build --tag billing:crashing .');
  } finally {
    writeFileSync('server.mjs', server);
  }
}

/** Applies the shipped manifest with one replica, and a volume for the list of attempts. */
async function deploy(mount: string): Promise<void> {
  await sh(`kubectl create namespace ${namespace}`);
  const secret = '"$(docker run --rm billing:crashing npx lockmesh keygen)"';
  await sh(`${kubectl} create secret generic billing --from-literal=LOCKMESH_SECRET=${secret}`);
  const volumeMounts = [{ name: 'probe', mountPath: '/probe' }];
  const spec = {
    volumes: [{ name: 'probe', hostPath: { path: mount } }],
    containers: [{ name: 'billing', image: 'billing:crashing', volumeMounts }],
  };
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'billing' } };
  const patch = JSON.stringify({ ...deployment, spec: { replicas: 1, template: { spec } } });
  const kustomization = { namespace, resources: ['kubernetes.yaml'], patches: [{ patch }] };
  writeFileSync('kustomization.yaml', JSON.stringify(kustomization));
  await sh('kubectl apply --kustomize .');
}
