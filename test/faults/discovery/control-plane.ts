/** The real control plane of Kubernetes, with CoreDNS, on the hub of a site. It has no kubelet. */

import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Logbook } from './logbook.ts';
import type { Site } from './site.ts';

/** Runs kubectl. @returns its output */
export type Kubectl = (args: string, input?: string) => Promise<string>;

/** What the resolver of a pod in the namespace `default` searches. */
export const search = 'default.svc.cluster.local svc.cluster.local cluster.local';

/** As kubeadm writes it, without a server for other names. */
const corefile = `.:53 {
  kubernetes cluster.local {
    kubeconfig kubeconfig site
    ttl 30
  }
  cache 30
}`;

export async function startControlPlane(site: Site, logbook: Logbook): Promise<Kubectl> {
  const { address } = site.hub;
  const start = (line: string): void => {
    const command = line.trim().split(/\s+/);
    const log = join(site.folder, `${command[0]}.log`);
    const file = openSync(log, 'w');
    const child = site.start(site.hub, command, { stdio: ['ignore', file, file] });
    closeSync(file);
    child.on('exit', (code) => {
      if (code === null) return; // the site has ended
      logbook.fail(new Error(`${command[0]} ended: ${readFileSync(log, 'utf8').slice(-1_000)}`));
    });
  };
  const kubectl: Kubectl = (args, input) => {
    const flags = ['--kubeconfig=kubeconfig', '--cache-dir=cache'];
    return site.run(site.hub, ['kubectl', ...flags, ...args.split(' ')], input);
  };
  writeAccess(site);
  start('etcd --data-dir=etcd');
  start(`kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=${address}
    --cert-dir=certificates --token-auth-file=tokens --service-cluster-ip-range=10.96.0.0/16
    --service-account-key-file=key --service-account-signing-key-file=key
    --service-account-issuer=site --disable-admission-plugins=TaintNodesByCondition`);
  await logbook.until('the API server is ready', () =>
    kubectl('get --raw /readyz').catch(() => ''),
  );
  const client = '--kubeconfig=kubeconfig --leader-elect=false --secure-port=0';
  start(`kube-scheduler ${client}`);
  const controllers = 'deployment,replicaset,endpoint,endpointslice,serviceaccount';
  start(`kube-controller-manager ${client} --controllers=${controllers}`);
  start(`coredns -conf ${site.write('Corefile', corefile)}`);
  return kubectl;
}

function writeAccess(site: Site): void {
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  site.write('key', String(privateKey.export({ type: 'pkcs1', format: 'pem' })));
  site.write('tokens', `${token},tester,tester\n`);
  const server = `https://${site.hub.address}:6443`;
  const cluster = { server, 'certificate-authority': 'certificates/apiserver.crt' };
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'site', cluster }],
    users: [{ name: 'tester', user: { token } }],
    contexts: [{ name: 'site', context: { cluster: 'site', user: 'tester' } }],
    'current-context': 'site',
  };
  site.write('kubeconfig', JSON.stringify(kubeconfig));
}
