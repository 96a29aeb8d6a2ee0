/** Does the work of the kubelets: runs each pod as a process on its own host, and reports on it. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { now } from '../messages.ts';
import { authority, type ControlPlane } from './control-plane.ts';
import type { Logbook } from './logbook.ts';
import type { Host, Site } from './site.ts';

/** The fields of a Pod that matter here. */
interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly spec: {
    readonly nodeName?: string;
    readonly serviceAccountName: string;
    readonly terminationGracePeriodSeconds: number;
    readonly containers: readonly [Container];
  };
}

interface Container {
  readonly name: string;
  readonly image: string;
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  readonly envFrom?: readonly { readonly secretRef: { readonly name: string } }[];
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: string[] } } };
  readonly readinessProbe?: {
    readonly httpGet: { readonly path: string; readonly port: number };
    readonly periodSeconds: number;
  };
  /** The API server adds this mount, for the service account. */
  readonly volumeMounts: readonly [{ readonly mountPath: string }];
}

interface Running {
  readonly host: Host;
  readonly child: ChildProcess;
  probeAt: number;
  isReady: boolean;
  isStopping: boolean;
  reported: string;
}

/** Each other image runs the program. */
const images: Readonly<Record<string, string[]>> = {
  broken: ['false'],
  report: ['sleep', 'infinity'],
};

/** A container that has ended stays down, as in a long back-off. Its address then refuses. */
export class Kubelet {
  /** While set, the API gets no status. So a new pod runs, but has no `podIP`. */
  isLate = false;
  /** For the tokens of new pods. The API server refuses a token for another audience. */
  audiences: readonly string[] = [];
  readonly #site: Site;
  readonly #logbook: Logbook;
  readonly #plane: ControlPlane;
  readonly #program: string;
  readonly #pods = new Map<string, Running>();

  constructor(parts: { site: Site; logbook: Logbook; plane: ControlPlane; program: string }) {
    this.#site = parts.site;
    this.#logbook = parts.logbook;
    this.#plane = parts.plane;
    this.#program = parts.program;
  }

  async addNode(name: string): Promise<void> {
    const metadata = { name, labels: { 'kubernetes.io/hostname': name } };
    const status = { capacity: { cpu: '8', memory: '8Gi', pods: '100' } };
    const node = { apiVersion: 'v1', kind: 'Node', metadata, status };
    await this.#plane.kubectl('create -f -', JSON.stringify(node));
  }

  /** Starts, probes and stops the pods, until a condition holds. */
  until(what: string, isTrue: (pods: readonly Pod[]) => unknown): Promise<void> {
    return this.#logbook.until(what, async () => {
      const { items } = await this.#plane.request<{ items: Pod[] }>('GET', 'pods');
      const pods = items.filter(({ spec }) => spec.nodeName !== undefined);
      await Promise.all(pods.map((pod) => this.#sync(pod)));
      return isTrue(pods);
    });
  }

  async #sync(pod: Pod): Promise<void> {
    const running = this.#pods.get(pod.metadata.name) ?? (await this.#start(pod));
    if (running.isStopping) return;
    if (pod.metadata.deletionTimestamp !== undefined) {
      this.#stop(pod, running).catch((error) => this.#logbook.fail(error));
    } else if (!this.isLate) {
      await this.#probe(pod, running);
      await this.#report(pod, running);
    }
  }

  async #start(pod: Pod): Promise<Running> {
    const [host, env, container] = await Promise.all([
      this.#site.addHost(),
      this.#environment(pod),
      this.#contain(pod),
    ]);
    const other = images[pod.spec.containers[0].image];
    const command = [...container, ...(other ?? [process.execPath, this.#program])];
    const child = this.#site.start(host, command, { env, stdio: ['ignore', 'ignore', 'inherit'] });
    const { name } = pod.metadata;
    child.on('exit', (code) => {
      if (code && !other) this.#logbook.fail(new Error(`Pod ${name} ended with ${code}`));
    });
    const running = { host, child, probeAt: 0, isReady: false, isStopping: false, reported: '' };
    this.#pods.set(name, running);
    return running;
  }

  async #environment({ spec }: Pod): Promise<NodeJS.ProcessEnv> {
    const [{ env: variables = [], envFrom = [] }] = spec.containers;
    const env: NodeJS.ProcessEnv = {
      PATH: process.env.PATH,
      KUBERNETES_SERVICE_HOST: this.#site.hub.address,
      KUBERNETES_SERVICE_PORT: '6443',
      KUBERNETES_SERVICE_PORT_HTTPS: '6443',
      LOCKMESH_ZONE: spec.nodeName, // real nodes differ in their boot id
    };
    for (const { secretRef } of envFrom) {
      const secret = await this.#plane.request<{ data: object }>(
        'GET',
        `secrets/${secretRef.name}`,
      );
      for (const [name, value] of Object.entries(secret.data)) env[name] = atob(value);
    }
    for (const { name, value } of variables) env[name] = value;
    return env;
  }

  /** @returns the start of a command that has the pod's name, and alone sees its token */
  async #contain({ metadata: { name }, spec }: Pod): Promise<string[]> {
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name };
    const { status } = await this.#plane.request<{ status: { token: string } }>(
      'POST',
      `serviceaccounts/${spec.serviceAccountName}/token`,
      { spec: { audiences: this.audiences, boundObjectRef } },
    );
    cpSync(join(this.#site.folder, authority), join(this.#site.folder, name, 'ca.crt'));
    this.#site.write(`${name}/token`, status.token);
    this.#site.write(`${name}/namespace`, 'default');
    const [{ mountPath }] = spec.containers[0].volumeMounts;
    const script = `hostname ${name} && mount -n -t tmpfs tmpfs /var/run && mkdir -p ${mountPath} &&
      mount -n --bind -o ro ${name} ${mountPath} && exec "$@"`;
    return ['unshare', '--uts', '--mount', '--propagation=private', 'sh', '-c', script, 'sh'];
  }

  async #probe({ spec }: Pod, running: Running): Promise<void> {
    const [{ readinessProbe }] = spec.containers;
    if (!readinessProbe || now() < running.probeAt) return;
    running.probeAt = now() + 1_000 * readinessProbe.periodSeconds;
    const { path, port } = readinessProbe.httpGet;
    const url = `http://${running.host.address}:${port}${path}`;
    const curl = ['curl', '--fail', '--noproxy', '*', '-m', '5', url];
    running.isReady = Boolean(await this.#site.run(this.#site.hub, curl).catch(() => ''));
  }

  async #report({ metadata, spec }: Pod, running: Running): Promise<void> {
    const [{ name, image }] = spec.containers;
    const ip = running.host.address;
    const started = runs(running.child);
    const ready = started && running.isReady;
    const state = started ? { running: {} } : { waiting: { reason: 'CrashLoopBackOff' } };
    const status = {
      phase: 'Running',
      podIP: ip,
      podIPs: [{ ip }],
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      containerStatuses: [{ name, image, ready, started, state }],
    };
    if (JSON.stringify(status) === running.reported) return;
    running.reported = JSON.stringify(status);
    await this.#plane.request('PATCH', `pods/${metadata.name}/status`, { status });
  }

  async #stop({ metadata, spec }: Pod, running: Running): Promise<void> {
    running.isStopping = true;
    if (runs(running.child)) {
      const signal = AbortSignal.timeout(1_000 * spec.terminationGracePeriodSeconds);
      const [{ lifecycle }] = spec.containers;
      if (lifecycle) await this.#site.run(running.host, lifecycle.preStop.exec.command);
      assert(running.child.kill('SIGTERM'), `Pod ${metadata.name} ended before SIGTERM`);
      await once(running.child, 'exit', { signal });
    }
    this.#site.removeHost(running.host);
    await this.#plane.request('DELETE', `pods/${metadata.name}?gracePeriodSeconds=0`);
  }
}

function runs({ exitCode, signalCode }: ChildProcess): boolean {
  return (exitCode ?? signalCode) === null;
}
