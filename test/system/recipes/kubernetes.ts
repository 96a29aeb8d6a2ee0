/** The Kubernetes manifests match the schema, and their pods become ready as local processes. */

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import ts from 'typescript';
import { containersOf, type Declared } from './containers.ts';
import { answers, type Environment, pay, Recipes, secret } from './recipes.ts';
import { runReplicas } from './replicas.ts';

/** The fields that this check reads. Each kind has some of them. */
interface Manifest {
  apiVersion: string;
  kind: string;
  metadata: { name: string };
  data: Environment;
  spec: {
    clusterIP?: string;
    ingress: { ports: { port: number }[]; from?: object[] }[];
    podSelector: object;
    ports: [{ targetPort: number }];
    podManagementPolicy?: string;
    publishNotReadyAddresses?: boolean;
    replicas: number;
    selector: object;
    serviceName?: string;
    template: { metadata: { labels: { app: string } }; spec: { containers: [ContainerSpec] } };
  };
}

interface ContainerSpec {
  env: { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  envFrom: { configMapRef?: { name: string } }[];
  livenessProbe: { httpGet: { path: string } };
  ports: [{ containerPort: number }];
  readinessProbe: { httpGet: { path: string } };
  volumeMounts?: { mountPath: string }[];
}

interface Pod extends Declared {
  readonly livePath: string;
  readonly readyPath: string;
}

export function onKubernetes(): Promise<void> {
  return Recipes.use(['kubernetes-models@5.1.0', 'yaml@2.9.1'], async (recipes) => {
    const yaml = createRequire(join(recipes.folder, 'package.json'))('yaml');
    const parse = (text: string): Manifest[] => text.split('---\n').map((one) => yaml.parse(one));
    const files = ['kubernetes-voters.yaml', 'kubernetes-members.yaml'];
    const text = files.map((file) => recipes.read(file)).join('---\n');
    assert.equal(schemaErrors(recipes, parse(text)), '');

    const wrong = text
      .replace('periodSeconds: 2', 'periodSecs: 2')
      .replace('Policy: Parallel', 'Policy: Together')
      .replace("PORT: '7400'", 'PORT: 7400');
    const errors = schemaErrors(recipes, parse(wrong));
    for (const error of [/periodSecs/, /Together/, /'number' is not/]) assert.match(errors, error);

    await startAndUpdate(recipes, parse(text));

    const discovering = parse(recipes.read('kubernetes-dns.yaml'));
    for (const manifests of [parse(recipes.read('kubernetes.yaml')), discovering]) {
      assert.equal(schemaErrors(recipes, manifests), '');
      requireOpenPorts(manifests);
    }
    assert.equal(schemaErrors(recipes, parse(recipes.read('kubernetes-voter-pods.yaml'))), '');
    assert.match(recipes.read('Dockerfile'), /^USER [1-9]\d*:\d+$/m, 'runAsNonRoot needs a number');
    const shared = (file: string) => {
      const [, rest = assert.fail()] = recipes.read(file).split('kind: NetworkPolicy');
      return rest.replace(/.*(serviceAccountName|LOCKMESH_DISCOVER).*\n/g, '');
    };
    assert.equal(shared('kubernetes-dns.yaml'), shared('kubernetes.yaml'));
    await startDeployment(recipes, discovering);
  });
}

/** The suite `discovery/kubernetes` gives both Deployments to a real control plane. */
function startDeployment(recipes: Recipes, manifests: readonly Manifest[]): Promise<void> {
  const deployment = find(manifests, 'Deployment', 'billing');
  const name = 'billing-peers';
  requireHeadless(find(manifests, 'Service', name), deployment);
  const [{ env } = assert.fail()] = podsOf(manifests, deployment);
  return runReplicas(recipes, { name, count: deployment.spec.replicas, env });
}

/** All clients reach the port of the Service, and only the pods reach that of the peers. */
function requireOpenPorts(manifests: readonly Manifest[]): void {
  const { metadata, spec } = find(manifests, 'Deployment', 'billing').spec.template;
  const [{ targetPort }] = find(manifests, 'Service', 'billing').spec.ports;
  const { ingress, podSelector } = find(manifests, 'NetworkPolicy', 'billing').spec;
  const values = [metadata.labels.app, 'billing-voter'];
  assert.deepEqual(podSelector, { matchExpressions: [{ key: 'app', operator: 'In', values }] });
  assert.deepEqual(ingress, [
    { ports: [{ port: targetPort }] },
    { ports: [{ port: spec.containers[0].ports[0].containerPort }], from: [{ podSelector }] },
  ]);
}

/** Only then is a pod in the DNS before it is ready. */
function requireHeadless({ spec: service }: Manifest, workload: Manifest): void {
  assert.deepEqual(
    [service.clusterIP, service.publishNotReadyAddresses, service.selector],
    ['None', true, workload.spec.template.metadata.labels],
  );
}

/**
 * kubernetes-models has the OpenAPI schema of Kubernetes as types. The compiler checks against
 * them, because it also refuses unknown fields.
 */
function schemaErrors(recipes: Recipes, manifests: readonly Manifest[]): string {
  const lines = manifests.map((manifest) => {
    const { apiVersion, kind } = manifest;
    const type = `import('kubernetes-models/${apiVersion}/${kind}').I${kind}`;
    return `(${JSON.stringify(manifest)}) satisfies ${type};`;
  });
  recipes.write('manifests.mts', lines.join('\n'));
  const file = join(recipes.folder, 'manifests.mts');
  const options = {
    lib: ['lib.es5.d.ts'],
    module: ts.ModuleKind.NodeNext,
    strict: true,
    types: [],
  };
  const program = ts.createProgram([file], options);
  return ts
    .getPreEmitDiagnostics(program, program.getSourceFile(file))
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '))
    .join('\n');
}

async function startAndUpdate(recipes: Recipes, manifests: readonly Manifest[]): Promise<void> {
  const set = find(manifests, 'StatefulSet', 'billing');
  requireHeadless(find(manifests, 'Service', set.spec.serviceName), set);
  const workloads = [find(manifests, 'Deployment', 'billing-members'), set];
  const pods = await containersOf(
    recipes,
    workloads.flatMap((one) => podsOf(manifests, one)),
  );
  const voters = pods.slice(-set.spec.replicas);
  const [member = assert.fail()] = pods;
  for (const pod of pods) {
    pod.start();
    await answers(pod.origin + pod.livePath);
    if (pod === member) await answers(`${pod.origin}/joined`, 503);
    // Members start first, so they have no quorum yet.
    if (!voters.includes(pod)) await answers(pod.origin + pod.readyPath, 503);
    else if (set.spec.podManagementPolicy !== 'Parallel') await answers(pod.origin + pod.readyPath);
  }
  for (const pod of pods) await answers(pod.origin + pod.readyPath);
  for (const voter of voters.toReversed()) {
    await voter.stop();
    voter.start();
    for (const pod of pods) if (pod !== voter) await pay(pod.origin);
    await answers(voter.origin + voter.readyPath);
  }
  await Promise.all(pods.slice(1).map((pod) => pod.stop()));
  await answers(`${member.origin}/readyz`, 503);
  for (const path of ['/joined', '/livez']) await answers(member.origin + path);
  await member.stop();
}

function podsOf(manifests: readonly Manifest[], { metadata, spec }: Manifest): readonly Pod[] {
  const [container] = spec.template.spec.containers;
  const shared = container.envFrom.map(({ configMapRef }) => {
    return configMapRef
      ? find(manifests, 'ConfigMap', configMapRef.name).data
      : { LOCKMESH_SECRET: secret };
  });
  return Array.from({ length: spec.replicas }, (_, at) => {
    const pod = `${metadata.name}-${at}`;
    const own = container.env.map(({ name, value, valueFrom }) => {
      return { [name]: valueFrom?.fieldRef.fieldPath === 'metadata.name' ? pod : value };
    });
    return {
      host: spec.serviceName ? `${pod}.${spec.serviceName}` : pod,
      env: Object.assign({}, ...shared, ...own),
      mounts: container.volumeMounts?.map(({ mountPath }) => mountPath) ?? [],
      livePath: container.livenessProbe.httpGet.path,
      readyPath: container.readinessProbe.httpGet.path,
    };
  });
}

function find(manifests: readonly Manifest[], kind: string, name?: string): Manifest {
  const found = manifests.find((one) => one.kind === kind && one.metadata.name === name);
  return found ?? assert.fail(`The manifests have no ${kind} ${name}`);
}
