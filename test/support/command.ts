/** Runs the built CLI as a child process, with pipes or on a real terminal. */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { eventually } from './eventually.ts';

export type Variables = Readonly<Record<string, string>>;

export interface Result {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const program = resolve('dist/package/cli.cjs');

export class Running {
  readonly child: ChildProcessWithoutNullStreams;
  readonly ended: Promise<Result>;
  stdout = '';
  stderr = '';

  constructor(file: string, args: readonly string[], variables: Variables) {
    this.child = spawn(file, args, {
      env: { PATH: process.env.PATH, TERM: 'xterm', ...variables },
    });
    for (const stream of ['stdout', 'stderr'] as const) {
      this.child[stream].setEncoding('utf8').on('data', (text) => {
        this[stream] += text;
      });
    }
    this.ended = new Promise((end) => {
      this.child.on('close', (code) => end({ code, stdout: this.stdout, stderr: this.stderr }));
    });
    onTestFinished(() => void this.child.kill());
  }

  until(text: RegExp | string): Promise<void> {
    return eventually(() => expect(this.stdout + this.stderr).toMatch(text));
  }

  type(keys: string): void {
    this.child.stdin.write(keys);
  }
}

export function start(args: readonly string[], variables: Variables = {}): Running {
  return new Running(process.execPath, [program, ...args], variables);
}

export function run(args: readonly string[], variables: Variables = {}): Promise<Result> {
  return start(args, variables).ended;
}

/** The terminal has 24 rows of 80 columns. Both outputs arrive as `stdout`. Needs util-linux. */
export function startOnTerminal(args: string, variables: Variables = {}): Running {
  const line = `stty rows 24 cols 80; exec "$NODE" "$PROGRAM" ${args}`;
  const all = { ...variables, NODE: process.execPath, PROGRAM: program };
  return new Running('script', ['-qefc', line, '/dev/null'], all);
}
