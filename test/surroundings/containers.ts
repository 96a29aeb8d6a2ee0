/** Local processes in place of containers: each has its own ports on loopback, and its own disk. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { freePorts } from '../harness/free-ports.ts';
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
  const urls = declared.map(({ env, host }) => `ws://${host}:${env.PEER_PORT}`);
  const toLoopback = (url: string): string => {
    assert.ok(urls.includes(url), `No container listens at ${url}`);
    return `ws://127.0.0.1:${ports[urls.indexOf(url)]}`;
  };
  return declared.map((container, at) => {
    const { PEER_PORT, STATE_FILE, VOTERS = '' } = container.env;
    const disk = join(recipes.folder, container.host);
    const isKept = container.mounts.some((mount) => STATE_FILE?.startsWith(`${mount}/`));
    assert.ok(!PEER_PORT || isKept, `${container.host} has no state file on a volume`);
    const env = {
      ...container.env,
      ...(PEER_PORT && { PEER_PORT: `${ports[at]}` }),
      ...(STATE_FILE && { STATE_FILE: join(disk, STATE_FILE) }),
      HOST: '127.0.0.1',
      PORT: `${ports[declared.length + at]}`,
      VOTERS: VOTERS.replaceAll(/(?<==)[^,]+/g, toLoopback),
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
