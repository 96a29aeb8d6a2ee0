/** One Kubernetes node with a real kubelet. It has no DNS, and enforces no network policy. */

import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { hostAddress, sandbox, sh, startDaemon, waitFor } from './shell.ts';

const directory = `${sandbox}/kube`;
const criSocket = `${directory}/cri.sock`;
const kubeconfig = 'config.json';
const ca = `${directory}/certs/apiserver.crt`;

const controllers = [
  'deployment',
  'disruption',
  'garbagecollector',
  'nodelifecycle',
  'replicaset',
  'root-ca-cert-publisher',
  'serviceaccount',
];

let starting: Promise<void> | undefined;

/**
 * Starts the cluster, unless an earlier case has.
 *
 * @param images are copied from Docker, so that the kubelet pulls nothing
 */
export async function startCluster(images: readonly string[]): Promise<void> {
  starting ??= startDaemons();
  await starting;
  await copyImages(images);
}

async function startDaemons(): Promise<void> {
  mkdirSync(`${directory}/cni`, { recursive: true });
  await Promise.all([startControlPlane(), startRuntime(), createNetwork()]);
  save('kubelet.json', {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${criSocket}`,
    volumePluginDir: `${directory}/volumes`,
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    // The kubelet changes no limit of the host, and ignores how full its disk is.
    oomScoreAdj: 0,
    maxOpenFiles: Number(await sh('ulimit -Hn')),
    protectKernelDefaults: true,
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'memory.available': '1Mi' },
  });
  startDaemon('kubelet', { config: 'kubelet.json', kubeconfig, 'node-ip': hostAddress }, directory);
  await waitFor('kubelet', 'kubectl wait node/sandbox --for=condition=Ready');
}

async function startControlPlane(): Promise<void> {
  const name = 'sandbox';
  const token = randomUUID();
  save('tokens.csv', `${token},tester,tester,system:masters\n`);
  save(kubeconfig, {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [
      { name, cluster: { server: `https://${hostAddress}:6443`, 'certificate-authority': ca } },
    ],
  });
  await sh(`openssl genrsa -out ${directory}/key.pem 2048`);
  startDaemon('etcd', { 'data-dir': 'etcd', 'unsafe-no-fsync': true }, directory);
  const server = {
    'etcd-servers': 'http://127.0.0.1:2379',
    'advertise-address': hostAddress,
    'authorization-mode': 'RBAC',
    'cert-dir': 'certs',
    'token-auth-file': 'tokens.csv',
    'service-cluster-ip-range': '10.96.0.0/16',
    'service-account-issuer': name,
    'service-account-key-file': 'key.pem',
    'service-account-signing-key-file': 'key.pem',
  };
  startDaemon('kube-apiserver', server, directory);
  await waitFor('kube-apiserver', 'kubectl get --raw /readyz');
  const client = { kubeconfig, 'leader-elect': false, 'secure-port': 0 };
  startDaemon('kube-scheduler', client, directory);
  startDaemon('kube-controller-manager', { ...client, controllers, 'root-ca-file': ca }, directory);
}

async function startRuntime(): Promise<void> {
  const config = `version = 2
root = "${directory}/containerd"
state = "/run/cri"
grpc.address = "${criSocket}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:1"
restrict_oom_score_adj = true
cni = { bin_dir = "${sandbox}/debian/usr/lib/cni", conf_dir = "${directory}/cni" }
`;
  save('containerd.toml', config);
  startDaemon('containerd', { config: 'containerd.toml' }, directory);
  await waitFor('containerd', `test -S ${criSocket}`);
  const pause = 'ENTRYPOINT ["/bin/sleep", "86400"]';
  await sh(`tar -C ../image -c bin | docker import --change '${pause}' - pause:1`);
  await copyImages(['pause:1']);
}

async function copyImages(images: readonly string[]): Promise<void> {
  const load = `ctr --address ${criSocket} --namespace k8s.io images import -`;
  await sh(`docker save ${images.join(' ')} | ${load}`);
}

async function createNetwork(): Promise<void> {
  const ipam = { type: 'host-local', subnet: '10.88.0.0/24' };
  const plugins = [{ type: 'bridge', bridge: 'cni0', isDefaultGateway: true, ipam }];
  save('cni/pods.conflist', { cniVersion: '1.0.0', name: 'pods', plugins });
  // Without a fixed MAC address, the bridge changes it as pods come and go.
  await sh('ip link add cni0 address 02:00:00:00:00:01 type bridge');
  await sh('iptables -I FORWARD -i cni0 -o cni0 -j ACCEPT');
  // This rule replaces kube-proxy, for the Service of the API server.
  const toApi = `-d 10.96.0.1 -p tcp --dport 443 -j DNAT --to ${hostAddress}:6443`;
  await sh(`iptables -t nat -I PREROUTING ${toApi}`);
}

function save(name: string, content: string | object): void {
  writeFileSync(
    `${directory}/${name}`,
    typeof content === 'string' ? content : JSON.stringify(content),
  );
}
