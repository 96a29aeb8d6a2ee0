/** The shipped Kubernetes manifests. Only the probe's volume is added. */

import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { startCluster } from './cluster.ts';
import { Service } from './service.ts';
import { sh } from './shell.ts';

const calm = { cost: 'some locks', count: 3, gap: 5 } as const;
const outage = { cost: 'the mesh', count: 3, gap: 45 } as const;

const scale = (count: number) => sh(`kubectl scale deploy/billing --replicas=${count}`);

export function kubernetesEvents(): Promise<void> {
  return Service.use(async (service) => {
    await sh('docker build --tag billing:1 .');
    appendFileSync('server.mjs', '// A new release\n');
    await sh('docker build --tag billing:2 .');
    await startCluster(['billing:1', 'billing:2']);
    const secret = '"$(docker run --rm billing:1 npx lockmesh keygen)"';
    await sh(`kubectl create secret generic billing --from-literal=LOCKMESH_SECRET=${secret}`);
    try {
      await deploy(service);
      await injectFaults(service);
      await addVoterPod(service);
    } catch (error) {
      console.log(await sh('kubectl get pods && kubectl events --types=Warning'));
      throw error;
    }
    console.log(service.logbook.judge());
  });
}

function applyWithProbe({ mount }: Service, file: string, container: string): Promise<string> {
  const spec = {
    volumes: [{ name: 'probe', hostPath: { path: mount } }],
    containers: [{ name: container, volumeMounts: [{ name: 'probe', mountPath: '/probe' }] }],
  };
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'any' } };
  const patch = JSON.stringify({ ...deployment, spec: { template: { spec } } });
  const patches = [{ patch, target: { kind: 'Deployment' } }];
  writeFileSync('kustomization.yaml', JSON.stringify({ resources: [file], patches }));
  return sh('kubectl apply --kustomize .');
}

async function deploy(service: Service): Promise<void> {
  await service.step('a cold start', outage, () => {
    return applyWithProbe(service, 'kubernetes.yaml', 'billing');
  });
  await service.step('scaling to five and back', calm, async () => {
    await scale(5);
    await service.logbook.settled(5);
    await scale(3);
  });
  await service.step('a voter is evicted', calm, () => evictVoter(service));
  await service.step('a new image', calm, async () => {
    await sh('kubectl set image deploy/billing billing=billing:2');
    await sh('kubectl rollout status deploy/billing');
  });
}

/** The kubelet delays a container's second restart, so each fault hits containers without one. */
async function injectFaults(service: Service): Promise<void> {
  const { logbook } = service;
  const fresh = logbook.running();
  await service.step('a holder is killed', calm, () => service.crashLeader({ min: 0, max: 15 }));
  await service.step('two of three crash', outage, () =>
    service.crash(logbook.running().filter((page) => fresh.includes(page))),
  );
  await service.step('two pods replace the others', { ...calm, count: 2 }, async () => {
    await scale(2);
    for (const pod of (await sh('kubectl get pods --output=name')).split('\n')) {
      await logbook.settled(2);
      await sh(`kubectl delete --ignore-not-found ${pod}`);
    }
  });
  await service.step('the voter of two crashes', { ...outage, count: 2 }, () => {
    return service.crash(logbook.voters());
  });
  // The pod's own grace period would add 60 s.
  await service.step('the voter of two hangs', { ...outage, count: 2, gap: 70 }, () => {
    return service.crash(logbook.voters(), 'SIGSTOP');
  });
}

/** With a third voter, the faults that stopped two pods must cost no running process a lock. */
async function addVoterPod(service: Service): Promise<void> {
  const { logbook } = service;
  const voters = (onlyVotes: boolean) =>
    logbook.voters().filter((it) => it.onlyVotes === onlyVotes);
  await service.step('a voter pod joins two pods', calm, () => {
    return applyWithProbe(service, 'kubernetes-voter-pods.yaml', 'voter');
  });
  // The voter pod keeps the mesh and its job history. The gap is the new pods' startup time.
  await service.step(
    '2 + 1 pods: both service pods are replaced',
    { ...calm, gap: 45 },
    async () => {
      await scale(0);
      await logbook.settled(1);
      await scale(2);
    },
  );
  await service.step('2 + 1 pods: the voter pod crashes', calm, () => service.crash(voters(true)));
  const [one = assert.fail(), other = assert.fail()] = voters(false);
  await service.step('2 + 1 pods: a service pod crashes', calm, () => service.crash([one]));
  await service.step('2 + 1 pods: a service pod hangs', calm, () => {
    return service.crash([other], 'SIGSTOP');
  });
  await service.step('2 + 1 pods: the voter pod hangs', calm, () => {
    return service.crash(voters(true), 'SIGSTOP');
  });
}

async function evictVoter(service: Service): Promise<void> {
  const name = service.voter();
  const eviction = JSON.stringify({
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name },
  });
  await sh("kubectl wait pdb/billing --for=jsonpath='{.status.disruptionsAllowed}'=1");
  const path = `/api/v1/namespaces/default/pods/${name}/eviction`;
  await sh(`echo '${eviction}' | kubectl create --raw ${path} --filename -`);
  await sh(`kubectl wait pod/${name} --for=delete --timeout=90s`);
}
