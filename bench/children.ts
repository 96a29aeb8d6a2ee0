/**
 * All processes that a run starts, and the folder that their data is in: none outlives the run,
 * however it ends.
 */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export class Children {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'lockmesh-bench-'));
  readonly #children = new Set<ChildProcess>();

  readonly #onExit = (): void => {
    for (const child of this.#children) child.kill('SIGKILL');
    rmSync(this.folder, { recursive: true, force: true });
  };

  constructor() {
    process.once('exit', this.#onExit);
  }

  add(child: ChildProcess): void {
    this.#children.add(child);
    child.once('exit', () => this.#children.delete(child));
  }

  /** Ends them all, and removes the folder. */
  async end(): Promise<void> {
    await Promise.all([...this.#children].map(endChild));
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
    if (this.#children.size === 0) process.off('exit', this.#onExit);
  }
}

/** Runs `use` with processes of its own, and ends them afterwards. */
export async function withChildren<Result>(
  use: (children: Children) => Promise<Result>,
): Promise<Result> {
  const children = new Children();
  try {
    return await use(children);
  } finally {
    await children.end();
  }
}

async function endChild(child: ChildProcess): Promise<void> {
  if (hasEnded(child)) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}
