/** Starts a private PostgreSQL server on loopback, with password authentication. */

import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from './free-ports.ts';

/** Debian does not put the server's programs in PATH. */
const debianRoot = '/usr/lib/postgresql';

/** The server does not run as root. */
export const nobody = 65_534;

interface Cluster {
  /** The directory of the server's programs, or '' if they are in PATH. */
  readonly programs: string;
  /** A temporary directory that contains `data`. The caller removes it. */
  readonly cwd: string;
  run(name: string, ...args: string[]): void;
}

/** Creates a server's files. The user name and the password are both `test`. */
export function createCluster(): Cluster {
  const version = existsSync(debianRoot) ? readdirSync(debianRoot).at(-1) : undefined;
  const programs = version ? join(debianRoot, version, 'bin') : '';
  const cwd = mkdtempSync(join(tmpdir(), 'lockmesh-postgres-'));
  const user = process.getuid?.() === 0 && { uid: nobody, gid: nobody };
  if (user) chownSync(cwd, nobody, nobody);
  const run = (name: string, ...args: string[]): void => {
    execFileSync(join(programs, name), ['--pgdata=data', ...args], { cwd, stdio: 'pipe', ...user });
  };
  writeFileSync(join(cwd, 'password'), 'test');
  run('initdb', '--auth=scram-sha-256', '--username=test', '--pwfile=password', '--no-sync');
  return { programs, cwd, run };
}

export async function startPostgres(): Promise<{ url: string; stop(): void }> {
  const { cwd, run } = createCluster();
  const [port] = await freePorts(1);
  run('pg_ctl', '--log=log', '-o', `-F -h 127.0.0.1 -p ${port} -k ${cwd}`, 'start');
  const stop = (): void => {
    run('pg_ctl', '--mode=immediate', 'stop');
    rmSync(cwd, { recursive: true, force: true });
  };
  return { url: `postgres://test:test@127.0.0.1:${port}/postgres`, stop };
}
