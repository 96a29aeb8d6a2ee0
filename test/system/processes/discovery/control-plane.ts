/** Runs the real Kubernetes control plane and CoreDNS on a site's hub, without a kubelet. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Logbook } from './logbook.ts';
import type { Site } from './site.ts';

/** The API server writes its own authority to this file of the site. */
export const authority = 'certificates/apiserver.crt';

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

export class ControlPlane {
  readonly #site: Site;
  readonly #logbook: Logbook;

  constructor(site: Site, logbook: Logbook) {
    this.#site = site;
    this.#logbook = logbook;
  }

  /** @returns the process of the API server */
  async start(): Promise<ChildProcess> {
    writeAccess(this.#site);
    this.#start('etcd --data-dir=etcd --unsafe-no-fsync');
    const server = await this.startApiServer();
    this.#start('kubectl --kubeconfig=kubeconfig proxy --unix-socket=api');
    const client = '--kubeconfig=kubeconfig --leader-elect=false --secure-port=0';
    this.#start(`kube-scheduler ${client}`);
    const controllers = [
      'deployment,replicaset,job,endpoint,endpointslice,serviceaccount',
      'garbagecollector,podgc,disruption',
    ];
    this.#start(`kube-controller-manager ${client} --controllers=${controllers}`);
    this.#start(`coredns -conf ${this.#site.write('Corefile', corefile)}`);
    await this.#logbook.until('the controllers work', () => {
      return this.request('GET', 'serviceaccounts/default').catch(() => false);
    });
    return server;
  }

  async startApiServer(): Promise<ChildProcess> {
    const server = this.#start(`kube-apiserver --etcd-servers=http://127.0.0.1:2379
      --advertise-address=${this.#site.hub.address} --authorization-mode=RBAC
      --cert-dir=certificates --token-auth-file=tokens --service-cluster-ip-range=10.96.0.0/16
      --service-account-key-file=key --service-account-signing-key-file=key
      --service-account-issuer=site --disable-admission-plugins=TaintNodesByCondition`);
    await this.#logbook.until('the API server is ready', () => {
      return this.kubectl('get --raw /readyz').catch(() => false);
    });
    return server;
  }

  /** @param args are split at spaces, except in single quotes @returns its output */
  kubectl(args: string, input?: string): Promise<string> {
    const words = [...args.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
    const flags = ['--kubeconfig=kubeconfig', '--cache-dir=cache'];
    return this.#site.run(this.#site.hub, ['kubectl', ...flags, ...words], input);
  }

  /** Asks in the namespace `default`. Each start of kubectl would add to the measured times. */
  async request<T>(method: string, resource: string, body?: object): Promise<T> {
    const group = resource.startsWith('deployments') ? 'apis/apps' : 'api';
    const sent = request({
      socketPath: join(this.#site.folder, 'api'),
      method,
      path: `/${group}/v1/namespaces/default/${resource}`,
      headers: { 'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json` },
    });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    const answer = await text(response);
    assert(response.statusCode < 300, `${method} ${resource}: ${answer}`);
    return JSON.parse(answer);
  }

  #start(line: string): ChildProcess {
    const command = line.trim().split(/\s+/);
    const log = join(this.#site.folder, `${command[0]}.log`);
    const file = openSync(log, 'w');
    const child = this.#site.start(this.#site.hub, command, { stdio: ['ignore', file, file] });
    closeSync(file);
    return child.on('exit', (code) => {
      if (code === null) return; // a step has killed it, or the site has ended
      const end = readFileSync(log, 'utf8').slice(-1_000);
      this.#logbook.fail(new Error(`${command[0]} exited: ${end}`));
    });
  }
}

function writeAccess(site: Site): void {
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  site.write('key', String(privateKey.export({ type: 'pkcs1', format: 'pem' })));
  site.write('tokens', `${token},tester,tester,system:masters\n`);
  const server = `https://${site.hub.address}:6443`;
  const cluster = { server, 'certificate-authority': authority };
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
