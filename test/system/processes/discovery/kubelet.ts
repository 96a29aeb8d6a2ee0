/** Emulates the kubelets: runs each pod as a process on its own host, and reports its status. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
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
  readonly status: { readonly conditions?: readonly { type: string; status: string }[] };
}

interface Container {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly ['node', string];
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  readonly envFrom?: readonly { readonly secretRef: { readonly name: string } }[];
  readonly lifecycle?: { readonly preStop: { readonly sleep: { readonly seconds: number } } };
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  /** The API server adds this mount, for the service account. */
  readonly volumeMounts: readonly [{ readonly mountPath: string }];
}

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: number };
  readonly periodSeconds: number;
  readonly failureThreshold: number;
}

type ProbeKind = 'startupProbe' | 'livenessProbe' | 'readinessProbe';

/** One run of a container. */
interface Life {
  readonly child: ChildProcess;
  readonly startedAt: string;
  readonly probes: Map<ProbeKind, { readonly nextAt: number; readonly failures: number }>;
  hasStarted: boolean;
  isReady: boolean;
  terminated?: { exitCode: number; startedAt: string; finishedAt: string };
}

interface Running {
  readonly pod: Pod;
  readonly host: Host;
  readonly earlier: Life[];
  life: Life;
  condition?: { type: 'Ready'; status: string; lastTransitionTime: string };
  state: 'running' | 'stopping' | 'unplugged';
  reported: string;
}

/** Each other image runs a program in the project's directory. */
const images: Readonly<Record<string, string[]>> = {
  broken: ['false'],
  report: ['sleep', 'infinity'],
};

/** A container that has ended stays down until `restart`, as in a back-off. Its address refuses. */
export class Kubelet {
  /** While set, the API gets no status. So a new pod runs, but has no `podIP`. */
  isLate = false;
  /** For the tokens of new pods. The API server refuses a token for another audience. */
  audiences: readonly string[] = [];
  /** While set, SIGTERM does not reach the program, as under a shell. SIGKILL then ends it. */
  losesSignal = false;
  /** By image, the program that runs instead of server.mjs. */
  readonly programs: Map<string, string> = new Map();
  /** For how long the API has shown no pod that a Service would use. */
  unreadyMs = 0;
  /** When a container last exited. */
  lastExitAt = 0;
  readonly #site: Site;
  readonly #logbook: Logbook;
  readonly #plane: ControlPlane;
  readonly #project: string;
  readonly #pods = new Map<string, Running>();

  constructor(parts: { site: Site; logbook: Logbook; plane: ControlPlane; project: string }) {
    this.#site = parts.site;
    this.#logbook = parts.logbook;
    this.#plane = parts.plane;
    this.#project = parts.project;
  }

  async addNode(name: string): Promise<void> {
    const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': `at-${name}` };
    const metadata = { name, labels };
    const status = { capacity: { cpu: '8', memory: '8Gi', pods: '100' } };
    const node = { apiVersion: 'v1', kind: 'Node', metadata, status };
    await this.#plane.kubectl('create -f -', JSON.stringify(node));
  }

  /** Starts, probes and stops the pods, until a condition holds. */
  until(what: string, isTrue: (pods: readonly Pod[]) => unknown): Promise<void> {
    let lookedAt = now();
    return this.#logbook.until(what, async () => {
      const { items } = await this.#plane.request<{ items: Pod[] }>('GET', 'pods');
      const pods = items.filter(({ spec }) => spec.nodeName !== undefined);
      if (!pods.some(serves)) this.unreadyMs += now() - lookedAt;
      lookedAt = now();
      await Promise.all(pods.map((pod) => this.#sync(pod)));
      return isTrue(pods);
    });
  }

  /** Kills a container, and starts it again in its pod. The program begins after `bootMs`. */
  async restart(pid: number, bootMs: number): Promise<void> {
    const running = this.#runningAs(pid);
    running.life.child.kill('SIGKILL');
    await once(running.life.child, 'exit');
    running.earlier.push(running.life);
    running.life = await this.#launch(running.pod, running.host, bootMs);
  }

  /** The node of this process dies. Its pod is silent, and still counts as running. */
  async unplug(pid: number): Promise<{ pod: string; node: string }> {
    const running = this.#runningAs(pid);
    const { metadata, spec } = running.pod;
    running.state = 'unplugged';
    await this.#site.run(running.host, ['ip', 'link', 'set', 'eth0', 'down']);
    running.life.child.kill('SIGKILL');
    // The controller of nodes would do this, after 50 s without a heartbeat.
    const status = { conditions: [{ type: 'Ready', status: 'False' }] };
    await this.#plane.request('PATCH', `pods/${metadata.name}/status`, { status });
    await this.#plane.kubectl(`cordon ${spec.nodeName}`);
    return { pod: metadata.name, node: spec.nodeName ?? assert.fail() };
  }

  podOf(pid: number): string {
    return this.#runningAs(pid).pod.metadata.name;
  }

  #runningAs(pid: number): Running {
    const found = [...this.#pods.values()].findLast(({ life }) => life.child.pid === pid);
    return found ?? assert.fail(`No pod has the process ${pid}`);
  }

  async #sync(pod: Pod): Promise<void> {
    const running = this.#pods.get(pod.metadata.name) ?? (await this.#start(pod));
    if (running.state !== 'running') return;
    if (pod.metadata.deletionTimestamp !== undefined) {
      this.#stop(running).catch((error) => this.#logbook.fail(error));
    } else if (!this.isLate) {
      await this.#probe(running);
      await this.#report(running);
    }
  }

  async #start(pod: Pod): Promise<Running> {
    const host = await this.#site.addHost();
    const life = await this.#launch(pod, host, 0);
    const running: Running = { pod, host, earlier: [], life, state: 'running', reported: '' };
    this.#pods.set(pod.metadata.name, running);
    return running;
  }

  async #launch(pod: Pod, host: Host, bootMs: number): Promise<Life> {
    const [env, container] = await Promise.all([this.#environment(pod), this.#contain(pod)]);
    const [{ image, command: [, file] = [] }] = pod.spec.containers;
    const program = join(this.#project, file ?? this.programs.get(image) ?? 'server.mjs');
    const other = images[image];
    const boot = ['sh', '-c', `sleep ${bootMs / 1_000} && exec "$@"`, 'sh'];
    const command = [...container, ...boot, ...(other ?? [process.execPath, program])];
    const child = this.#site.start(host, command, { env, stdio: ['ignore', 'ignore', 'inherit'] });
    const startedAt = new Date().toISOString();
    const life: Life = { child, startedAt, probes: new Map(), hasStarted: false, isReady: false };
    const { name } = pod.metadata;
    child.on('exit', (code, signal) => {
      this.lastExitAt = now();
      const exitCode = signal ? 128 + constants.signals[signal] : Number(code);
      life.terminated = { exitCode, startedAt, finishedAt: new Date().toISOString() };
      if (code && !other) this.#logbook.fail(new Error(`Pod ${name} exited with ${code}`));
    });
    return life;
  }

  async #environment({ spec }: Pod): Promise<NodeJS.ProcessEnv> {
    const [{ env: variables = [], envFrom = [] }] = spec.containers;
    const env: NodeJS.ProcessEnv = {
      PATH: process.env.PATH,
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
      KUBERNETES_SERVICE_HOST: this.#site.hub.address,
      KUBERNETES_SERVICE_PORT: '6443',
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

  async #probe(running: Running): Promise<void> {
    const { life, pod } = running;
    if (life.terminated) return;
    const isAlive = await this.#ask(running, life.hasStarted ? 'livenessProbe' : 'startupProbe');
    assert(isAlive !== false, `A probe would restart the pod ${pod.metadata.name}`);
    if (isAlive) life.hasStarted = true;
    if (!life.hasStarted) return;
    life.isReady = (await this.#ask(running, 'readinessProbe')) ?? life.isReady;
  }

  /** @returns `null` if the probe is not due, or has not failed often enough */
  async #ask({ host, life, pod }: Running, kind: ProbeKind): Promise<boolean | null> {
    const probe = pod.spec.containers[0][kind];
    if (!probe) return true;
    const last = life.probes.get(kind) ?? { nextAt: 0, failures: 0 };
    if (now() < last.nextAt) return null;
    const url = `http://${host.address}:${probe.httpGet.port}${probe.httpGet.path}`;
    const curl = ['curl', '--fail', '--noproxy', '*', '-m', '5', url];
    const passes = Boolean(await this.#site.run(this.#site.hub, curl).catch(() => ''));
    const failures = passes ? 0 : last.failures + 1;
    life.probes.set(kind, { nextAt: now() + 1_000 * probe.periodSeconds, failures });
    return passes || failures >= probe.failureThreshold ? passes : null;
  }

  async #report(running: Running): Promise<void> {
    const container = containerStatusOf(running);
    const ready = container.ready ? 'True' : 'False';
    if (running.condition?.status !== ready) {
      const lastTransitionTime = new Date().toISOString(); // `minReadySeconds` counts from here
      running.condition = { type: 'Ready', status: ready, lastTransitionTime };
    }
    const ip = running.host.address;
    const end = running.life.terminated?.exitCode === 0 ? 'Succeeded' : 'Failed';
    const status = {
      phase: running.state === 'stopping' ? end : 'Running',
      podIP: ip,
      podIPs: [{ ip }],
      conditions: [running.condition],
      containerStatuses: [container],
    };
    if (JSON.stringify(status) === running.reported) return;
    running.reported = JSON.stringify(status);
    await this.#plane.request('PATCH', `pods/${running.pod.metadata.name}/status`, { status });
  }

  async #stop(running: Running): Promise<void> {
    const { metadata, spec } = running.pod;
    const { child, terminated } = running.life;
    const graceMs = 1_000 * spec.terminationGracePeriodSeconds;
    running.state = 'stopping';
    if (!terminated && this.losesSignal) {
      await sleep(graceMs);
      assert(child.kill('SIGKILL'), `Pod ${metadata.name} exited before SIGKILL`);
      await once(child, 'exit');
    } else if (!terminated) {
      const signal = AbortSignal.timeout(graceMs);
      await sleep(1_000 * (spec.containers[0].lifecycle?.preStop.sleep.seconds ?? 0));
      assert(child.kill('SIGTERM'), `Pod ${metadata.name} exited before SIGTERM`);
      await once(child, 'exit', { signal });
    }
    await this.#report(running);
    this.#site.removeHost(running.host);
    await this.#plane.request('DELETE', `pods/${metadata.name}?gracePeriodSeconds=0`);
  }
}

function containerStatusOf({ earlier, life, pod, state }: Running) {
  const [{ name, image }] = pod.spec.containers;
  const { startedAt, terminated } = life;
  const status = {
    name,
    image,
    started: !terminated && life.hasStarted,
    ready: !terminated && life.isReady,
    restartCount: earlier.length,
    lastState: { terminated: earlier.at(-1)?.terminated },
    state: terminated ? { terminated } : { running: { startedAt } },
  };
  if (!terminated || state === 'stopping') return status;
  const waiting = { reason: 'CrashLoopBackOff' };
  return { ...status, lastState: { terminated }, state: { waiting } };
}

function serves({ metadata, status: { conditions = [] } }: Pod): boolean {
  const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  return isReady && metadata.deletionTimestamp === undefined;
}
