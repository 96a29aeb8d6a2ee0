/**
 * Keeps virtual time still while `import()` waits for the thread of the loader hooks, as it does on
 * Node 20. Node opens a channel for each request, and calls `unref` on that thread after the last
 * response. The channel cannot serve as the signal, because a failed request never closes it.
 */

import { Worker } from 'node:worker_threads';
import { stackOf } from '../call-sites/call-site.ts';
import { currentRun } from '../world/run-context.ts';
import { guardWith, type Patch, patch } from './patch.ts';

const hooksFile = 'node:internal/modules/esm/hooks';

const waiters: (() => void)[] = [];

/** @param stack where a message port was created */
export function awaitIfImport(stack: string): void {
  if (!stack.includes(hooksFile)) return;
  const idle = new Promise<void>((resolve) => waiters.push(resolve));
  void currentRun()?.simulation?.real('import()', () => idle);
}

export function patchHooksThread(): Patch {
  const guard = guardWith(Worker.prototype.unref, {
    apply: function apply(target, worker, args): unknown {
      if (waiters.length > 0 && stackOf(apply).includes(hooksFile))
        for (const resolve of waiters.splice(0)) resolve();
      return Reflect.apply(target, worker, args);
    },
  });
  return patch(Worker.prototype, 'unref', guard);
}
