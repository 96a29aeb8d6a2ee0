/** Does the work of the kubelets: runs each pod as a process on its own host, and reports on it. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Kubectl } from './control-plane.ts';
import type { Logbook } from './logbook.ts';
import type { Host, Site } from './site.ts';

/** The fields of a Pod that matter here. */
interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly spec: {
    readonly nodeName?: string;
    readonly terminationGracePeriodSeconds: number;
    readonly containers: readonly [Container];
  };
}

interface Container {
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly envFrom: readonly [{ readonly secretRef: { readonly name: string } }];
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: string[] } } };
  readonly readinessProbe: { readonly httpGet: { readonly path: string; readonly port: number } };
}

interface Running {
  readonly host: Host;
  readonly child: ChildProcess;
  isReady?: boolean;
  isStopping?: boolean;
}

export class Kubelet {
  readonly #site: Site;
  readonly #logbook: Logbook;
  readonly #kubectl: Kubectl;
  readonly #program: string;
  readonly #pods = new Map<string, Running>();

  constructor(parts: { site: Site; logbook: Logbook; kubectl: Kubectl; program: string }) {
    this.#site = parts.site;
    this.#logbook = parts.logbook;
    this.#kubectl = parts.kubectl;
    this.#program = parts.program;
  }

  async addNode(name: string): Promise<void> {
    const metadata = { name, labels: { 'kubernetes.io/hostname': name } };
    const status = { capacity: { cpu: '8', memory: '8Gi', pods: '100' } };
    const node = { apiVersion: 'v1', kind: 'Node', metadata, status };
    await this.#kubectl('create -f -', JSON.stringify(node));
  }

  /** Starts, probes and stops the pods, once. @returns how many pods exist */
  async sync(): Promise<number> {
    const pods: Pod[] = JSON.parse(await this.#kubectl('get pods -o json')).items;
    for (const pod of pods.filter(({ spec }) => spec.nodeName !== undefined)) {
      const running = this.#pods.get(pod.metadata.name) ?? (await this.#start(pod));
      if (running.isStopping) continue;
      if (pod.metadata.deletionTimestamp === undefined) await this.#probe(pod, running);
      else this.#stop(pod, running).catch((error) => this.#logbook.fail(error));
    }
    return pods.length;
  }

  async #start({ metadata, spec }: Pod): Promise<Running> {
    const [{ env: variables, envFrom }] = spec.containers;
    const secret = await this.#kubectl(`get secret ${envFrom[0].secretRef.name} -o json`);
    const secrets = Object.entries<string>(JSON.parse(secret).data);
    const env = Object.fromEntries([
      ['PATH', process.env.PATH],
      ['LOCKMESH_ZONE', spec.nodeName], // real nodes differ in their boot id
      ...secrets.map(([name, value]) => [name, atob(value)]),
      ...variables.map(({ name, value }) => [name, value]),
    ]);
    const host = await this.#site.addHost();
    const command = [process.execPath, this.#program];
    const child = this.#site.start(host, command, { env, stdio: ['ignore', 'ignore', 'inherit'] });
    child.on('exit', (code) => {
      if (code) this.#logbook.fail(new Error(`Pod ${metadata.name} ended with ${code}`));
    });
    const running = { host, child };
    this.#pods.set(metadata.name, running);
    return running;
  }

  async #probe({ metadata, spec }: Pod, running: Running): Promise<void> {
    const { path, port } = spec.containers[0].readinessProbe.httpGet;
    const ip = running.host.address;
    const curl = ['curl', '--fail', '--noproxy', '*', '-m', '5', `http://${ip}:${port}${path}`];
    const isReady = Boolean(await this.#site.run(this.#site.hub, curl).catch(() => ''));
    if (isReady === running.isReady) return;
    running.isReady = isReady;
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }];
    const status = { phase: 'Running', podIP: ip, podIPs: [{ ip }], conditions };
    const patch = JSON.stringify({ status });
    await this.#kubectl(`patch pod ${metadata.name} --subresource=status -p ${patch}`);
  }

  async #stop({ metadata, spec }: Pod, running: Running): Promise<void> {
    running.isStopping = true;
    const signal = AbortSignal.timeout(1_000 * spec.terminationGracePeriodSeconds);
    await this.#site.run(running.host, spec.containers[0].lifecycle.preStop.exec.command);
    assert(running.child.kill('SIGTERM'), `Pod ${metadata.name} ended before SIGTERM`);
    await once(running.child, 'exit', { signal });
    this.#site.removeHost(running.host);
    await this.#kubectl(`delete pod ${metadata.name} --grace-period=0 --force`);
  }
}
