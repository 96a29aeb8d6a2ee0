/** Extracts the quick start from README.md, and checks its output. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from './project-root.ts';

const readme = readFileSync(join(projectRoot(), 'README.md'), 'utf8');
const [program = '', _demo, install = '', start = '', output = ''] = [
  ...readme.matchAll(/^```\w+\n([\s\S]*?)^```$/gm),
].map(([, code]) => code);

/** The quick start blocks of README.md, and the name under which the reader saves the program. */
export const firstLock: Readonly<
  Record<'program' | 'install' | 'file' | 'start' | 'output', string>
> = { program, install, start, output, file: /as `(\w+\.mjs)`/.exec(readme)?.[1] ?? '' };

/** The program with a different directory, to isolate runs and keep the home directory clean. */
export function programIn(folder: string): string {
  assert.match(program, /'~\/\.first-lock'/);
  return program.replace("'~/.first-lock'", () => JSON.stringify(folder));
}

/** Requires that three processes had the lock one after the other, with rising tokens. */
export function requireTurns(printed: string): void {
  const turns = printed
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [, time = '', pid, token] = /^(\S+) process (\d+) has token (\d+)$/.exec(line) ?? [];
      assert.ok(pid, `Unexpected output line: "${line}" in\n${printed}`);
      return { at: Date.parse(time), pid, token: Number(token) };
    });
  assert.equal(turns.length, 3, printed);
  assert.equal(new Set(turns.map(({ pid }) => pid)).size, 3, printed);
  turns.reduce((before, turn) => {
    assert.ok(turn.token > before.token, `The tokens do not increase:\n${printed}`);
    // The work takes a second. A slow machine only lengthens it.
    assert.ok(turn.at - before.at > 900, `Two processes worked at once:\n${printed}`);
    return turn;
  });
}
