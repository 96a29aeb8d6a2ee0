/** A directory with the files from examples/deploy, in which tools and the example server run. */

import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { projectRoot } from '../../support/project-root.ts';
import { until } from '../../support/until.ts';

export type Environment = Readonly<Record<string, string>>;

export const secret = 'the first secret';
/** Without these, PM2 asks its makers for updates: at its first command, and then daily. */
const pm2Offline = { PM2_DISCRETE_MODE: 'true', PM2_DISABLE_VERSION_CHECK: 'true' };

export class Recipes {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'lockmesh-deploy-'));
  /** `LOCKMESH_SECRET` in the shell that runs the tools. */
  secret: string = secret;
  readonly #children: ChildProcess[] = [];

  /** Runs `check` in a new directory that has lockmesh and `packages`. */
  static async use<T>(
    packages: readonly string[],
    check: (recipes: Recipes) => Promise<T>,
  ): Promise<T> {
    const recipes = new Recipes();
    const { folder } = recipes;
    try {
      cpSync(join(projectRoot(), 'examples/deploy'), folder, { recursive: true });
      recipes.write('package.json', '{}');
      if (packages.length > 0) {
        const quietly = ['--prefer-offline', '--no-audit', '--no-fund', '--no-update-notifier'];
        await recipes.run('npm', 'install', ...quietly, ...packages);
      }
      mkdirSync(join(folder, 'node_modules'), { recursive: true });
      symlinkSync(projectRoot(), join(folder, 'node_modules/lockmesh'));
      return await check(recipes);
    } finally {
      for (const child of recipes.#children) child.kill('SIGKILL');
      // A framework has thousands of files, and concurrent tests share this event loop.
      await rm(folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** The variables of the shell that runs the tools. */
  get env(): NodeJS.ProcessEnv {
    const home = { PM2_HOME: join(this.folder, 'home') };
    return { ...process.env, LOCKMESH_SECRET: this.secret, ...home, ...pm2Offline };
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8');
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.folder, file), text);
  }

  /** Runs a tool to its end. Rejects unless it ends with 0. */
  run(command: string, ...args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
    return promisify(execFile)(command, args, { cwd: this.folder, env: this.env });
  }

  /** Starts Node. The process ends with the check at the latest. */
  start(args: readonly string[], env: Environment = {}): ChildProcess {
    const child = spawn(process.execPath, args, {
      cwd: this.folder,
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#children.push(child);
    return child;
  }
}

/** A file of examples/libraries. Only these checks have the packages to check its types. */
export function libraryExample(file: string): string {
  return readFileSync(join(projectRoot(), 'examples/libraries', file), 'utf8');
}

/** Sends SIGTERM. The process must end by itself, with 0. */
export async function terminate(child: ChildProcess): Promise<void> {
  assert.ok(child.kill('SIGTERM'), 'The process exited before SIGTERM');
  await until('the process exits', () => (child.exitCode ?? child.signalCode) !== null);
  assert.equal(child.exitCode, 0);
}

export function answers(url: string, status = 200): Promise<void> {
  return until(`${url} answers ${status}`, async () => {
    const response = await fetch(url).catch(() => null);
    await response?.text();
    return response?.status === status;
  });
}

/** Lets the server at `origin` take its lock, and returns the token. */
export async function pay(origin: string): Promise<number> {
  const text = await (await fetch(`${origin}/pay`, { method: 'POST' })).text();
  assert.match(text, /^paid with token \d+\n$/);
  return Number(text.split(' ').at(-1));
}
