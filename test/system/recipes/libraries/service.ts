/** Three processes that share a `discover` directory, and run a page's snippets on request. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../../examples/service/free-ports.ts';
import { projectRoot } from '../../../support/project-root.ts';
import { until } from '../../../support/until.ts';
import type { Recipes } from '../recipes.ts';

export const leaseMs = 4_000;

/** TypeScript, by the name of its file. */
export type Files = Readonly<Record<string, string>>;

export const serviceFiles: Files = {
  'peer.ts': `
declare global { const peer: import('lockmesh').Peer }
export const close = () => peer.close();
export const voters = () => peer.status().voters.filter((it) => it.state === 'voting').length;
export const waiters = async (name?: string) => {
  return (await peer.query({ name, scope: 'mesh' })).pending.length;
};`,
};

/** The code in the row of a table that begins with `start`, after that text. */
export function codeInRow(page: string, start: string): string[] {
  const [, rest] = readFileSync(join(projectRoot(), 'docs', page), 'utf8').split(`\n| ${start} |`);
  const [row = ''] = rest?.split('\n') ?? assert.fail(`${page} has no row for ${start}`);
  return [...row.matchAll(/`(.+?)`/g)].map(([, code = '']) => code);
}

/** The first block of code after `text` in a page of the manual. */
export function snippet(page: string, text: string): string {
  const [, rest = ''] = readFileSync(join(projectRoot(), 'docs', page), 'utf8').split(text);
  return /^```\w+\n(.*?)^```/ms.exec(rest)?.[1] ?? assert.fail(`${page}: no code after ${text}`);
}

export class Instance {
  readonly child: ChildProcess;
  readonly #origin: string;

  constructor(child: ChildProcess, port: number) {
    this.child = child;
    this.#origin = `http://127.0.0.1:${port}`;
  }

  /** Calls an export, such as `peer/close`. Rejects with the code and the message of its error. */
  call<T>(path: string, ...args: readonly unknown[]): Promise<T> {
    const result = this.#post<T>(path, args);
    // A failed check leaves calls behind. They must not end this process before its children.
    result.catch(() => {});
    return result;
  }

  async #post<T>(path: string, args: readonly unknown[]): Promise<T> {
    const init = { method: 'POST', body: JSON.stringify(args), headers: { connection: 'close' } };
    const signal = AbortSignal.timeout(60_000);
    const response = await fetch(`${this.#origin}/${path}`, { ...init, signal });
    const { error, value } = (await response.json()) as { error?: Error; value: T };
    if (error) throw Object.assign(new Error(), error);
    return value;
  }
}

export type Service = readonly [Instance, Instance, Instance];

/** Runs `check` once all three instances vote. Ends them afterwards. */
export async function withService(
  recipes: Recipes,
  check: (service: Service) => Promise<void>,
): Promise<void> {
  const program = fileURLToPath(new URL('./instance.js', import.meta.url));
  const discover = mkdtempSync(join(recipes.folder, 'locks-'));
  const options = JSON.stringify({ allowSteal: true, discover, lease: leaseMs, logger: false });
  const start = (port = 0) => new Instance(recipes.start([program, `${port}`, options]), port);
  const [a, b, c] = await freePorts(3);
  const service = [start(a), start(b), start(c)] as const;
  try {
    for (const instance of service) {
      const voters = () => instance.call('peer/voters').catch(() => 0);
      await until('three instances vote', async () => (await voters()) === 3);
    }
    await check(service);
  } finally {
    for (const { child } of service) child.kill('SIGKILL');
  }
}
