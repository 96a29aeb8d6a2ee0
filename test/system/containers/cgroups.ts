/** Creates cgroups below those of this process, so that its limits also apply to all containers. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../support/until.ts';

/** About how many processes in the sandbox need the CPU at the same time. */
const busyProcesses = 8;

export class Cgroups {
  readonly #paths: readonly string[];

  constructor(name: string) {
    const lines = readFileSync('/proc/self/cgroup', 'utf8').trim().split('\n');
    const parents = lines.map((line) => {
      const [, controller, path = ''] = line.split(':');
      return join('/sys/fs/cgroup', controller?.replace('name=', '') || 'unified', path);
    });
    this.#paths = parents.filter((parent) => existsSync(parent)).map((it) => join(it, name));
  }

  create(): void {
    for (const path of this.#paths) {
      mkdirSync(path);
      // A new cpuset is empty, and would accept no process.
      for (const file of ['cpuset.cpus', 'cpuset.mems']) {
        const own = join(path, file);
        if (existsSync(own)) writeFileSync(own, readFileSync(join(path, '..', file)));
      }
      // By default, all the daemons and containers together would get the CPU time of one process.
      const shares = join(path, 'cpu.shares');
      if (existsSync(shares)) writeFileSync(shares, `${busyProcesses * 1_024}`);
    }
  }

  /** A command that runs `command` in these cgroups. */
  wrap(command: readonly string[]): string[] {
    const script = 'while [ "$1" != -- ]; do echo $$ > "$1"; shift; done; shift; exec "$@"';
    const files = this.#paths.map((path) => join(path, 'cgroup.procs'));
    return ['sh', '-ec', script, 'sh', ...files, '--', ...command];
  }

  /** Succeeds only after the last process has exited. */
  remove(): Promise<void> {
    return until('the cgroups of the sandbox are removed', () => {
      for (const path of this.#paths) spawnSync('find', [path, '-type', 'd', '-delete']);
      return !this.#paths.some((path) => existsSync(path));
    });
  }
}
