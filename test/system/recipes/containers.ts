/** Local processes in place of containers: each has its own ports on loopback, and its own disk. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { type Environment, type Recipes, terminate } from './recipes.ts';

/** What a manifest says of one container. */
export interface Declared {
  /** Its name in the DNS. */
  readonly host: string;
  readonly env: Environment;
  readonly mounts: readonly string[];
}

export interface Container {
  /** The URL of its HTTP server. */
  readonly origin: string;
  readonly disk: string;
  start(changed?: Environment): void;
  stop(): Promise<void>;
}

export async function containersOf<T extends Declared>(
  recipes: Recipes,
  declared: readonly T[],
): Promise<readonly (T & Container)[]> {
  const ports = await freePorts(2 * declared.length);
  const urls = declared.map(({ env, host }) => `ws://${host}:${portOf(env)}`);
  const toLoopback = (url: string): string => {
    assert.ok(urls.includes(url), `No container listens at ${url}`);
    return `ws://127.0.0.1:${ports[urls.indexOf(url)]}`;
  };
  return declared.map((container, at) => {
    const { listen, stateFile, voters = {} } = optionsFromEnv({}, container.env);
    const disk = join(recipes.folder, container.host);
    const isKept = container.mounts.some((mount) => stateFile?.startsWith(`${mount}/`));
    assert.ok(!listen || isKept, `${container.host} has no state file on a volume`);
    // The names of pods do not resolve here, so a list replaces the StatefulSet.
    const kept = Object.entries(container.env).filter(([name]) => !name.includes('STATEFULSET'));
    const list = Object.entries(voters).map(([id, url]) => `${id}=${toLoopback(url)}`);
    const env = {
      ...Object.fromEntries(kept),
      ...(listen && { LOCKMESH_LISTEN_HOST: '127.0.0.1', LOCKMESH_LISTEN_PORT: `${ports[at]}` }),
      ...(stateFile && { LOCKMESH_STATE_FILE: join(disk, stateFile) }),
      LOCKMESH_VOTERS: list.join(),
      HOST: '127.0.0.1',
      PORT: `${ports[declared.length + at]}`,
    };
    let child: ChildProcess;
    return {
      ...container,
      origin: `http://${env.HOST}:${env.PORT}`,
      disk,
      start(changed?: Environment): void {
        child = recipes.start(['server.mjs'], { ...env, ...changed });
      },
      stop: () => terminate(child),
    };
  });
}

function portOf(env: Environment): number | null {
  const { listen } = optionsFromEnv({}, env);
  return listen !== undefined && 'port' in listen ? listen.port : null;
}
