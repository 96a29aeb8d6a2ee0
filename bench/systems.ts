/**
 * The systems that are measured: what each needs, how it is started, and what can be asked of it.
 *
 * Contenders run in three client processes, of which the first is also the one that is measured
 * alone. Where a peer votes and locks, the client processes are the voters; where servers do, they
 * are processes of their own. No process is bound to a core.
 */

import type { Children } from './children.ts';
import { isInstalled } from './clients/packages.ts';
import type { ClientSetup } from './clients/setup.ts';
import { clientProcesses, startMesh } from './mesh.ts';
import { direct, type Route } from './ports.ts';
import type { Running } from './running.ts';
import { programAt } from './servers/programs.ts';
import { startRedis } from './servers/services.ts';
import type { ServiceSystem } from './service/names.ts';
import type { SystemName } from './system-names.ts';
import { startProcess } from './worker-process.ts';

export interface System {
  readonly name: SystemName;
  /** What must be installed. */
  readonly needs: readonly Need[];
  /** Whether it excludes; a floor does not. */
  readonly locks: boolean;
  readonly start: (children: Children) => Promise<Running>;
}

export type Need = 'redis-server' | 'ioredis' | 'redlock';

const mesh = { needs: [], locks: true };

const catalogue: Readonly<Record<SystemName, Omit<System, 'name'>>> = {
  'floor-two': { needs: [], locks: false, start: startFloor },
  'lockmesh-3': { ...mesh, start: (children) => startMesh(children, { voters: 3 }) },
  'lockmesh-5': { ...mesh, start: (children) => startMesh(children, { voters: 5 }) },
  'lockmesh-sealed': {
    ...mesh,
    start: (children) => startMesh(children, { voters: 3, seals: true }),
  },
  redis: redisSystem(false),
  'redis-pipelined': redisSystem(true),
  'redlock-3': {
    locks: true,
    needs: ['redis-server', 'ioredis', 'redlock'],
    start: startRedlock,
  },
};

function redisSystem(pipelines: boolean): Omit<System, 'name'> {
  return {
    locks: true,
    needs: ['redis-server', 'ioredis'],
    start: (children) => startOneRedis(children, pipelines),
  };
}

/** The systems of the suite service. Each link takes the route, and no lock is taken yet. */
export const routedStarts: Readonly<
  Record<ServiceSystem, (children: Children, route: Route) => Promise<Running>>
> = {
  'lockmesh-3': (children, route) => startMesh(children, { voters: 3, route, probes: false }),
  redis: (children, route) => startOneRedis(children, false, route),
  'redlock-3': startRedlock,
  'floor-two': startFloor,
};

async function startOneRedis(
  children: Children,
  pipelines: boolean,
  route = direct,
): Promise<Running> {
  const [server] = await startRedis(children, 1);
  const { pid, port } = server ?? { pid: 0, port: 0 };
  return startClients(children, { type: 'redis', port: await route(port), pipelines }, [pid]);
}

async function startRedlock(children: Children, route = direct): Promise<Running> {
  const servers = await startRedis(children, 3);
  const ports = await Promise.all(servers.map(({ port }) => route(port)));
  const pids = servers.map(({ pid }) => pid);
  return startClients(children, { type: 'redlock', ports }, pids);
}

export function systemOf(name: SystemName): System {
  return { name, ...catalogue[name] };
}

/** What the system needs and is not there. */
export function missingFor({ needs }: Pick<System, 'needs'>): readonly Need[] {
  return needs.filter((need) => !isThere(need));
}

export function skippedLine(name: string, missing: readonly Need[]): string {
  return `${name}: skipped, ${missing.join(' and ')} not installed (see bench/setup.sh)`;
}

function isThere(need: Need): boolean {
  return need === 'redis-server' ? programAt(need) !== null : isInstalled(need);
}

async function startClients(
  children: Children,
  setup: ClientSetup,
  pids: readonly number[],
): Promise<Running> {
  const starts = Array.from({ length: clientProcesses }, () => startProcess(setup, children));
  return { clients: await Promise.all(starts), others: [], services: pids };
}

/** With two servers there are as many processes as with three peers. */
async function startFloor(children: Children, route = direct): Promise<Running> {
  const others = await Promise.all(
    Array.from({ length: 2 }, () => startProcess({ type: 'echo-server' }, children)),
  );
  const ports = await Promise.all(others.map(({ port }) => route(port)));
  const setup: ClientSetup = { type: 'floor', ports, releases: true };
  return { clients: [await startProcess(setup, children)], others, services: [] };
}
