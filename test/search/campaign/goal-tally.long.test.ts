/** The campaign fails if a discovery story no longer reaches its situation. */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { GoalTally } from './goal-tally.ts';
import { parseRun } from './stories.ts';

const title = 'crash-folder-without-holders';

/** Runs the story once, after `change` has edited it in every thread. */
function campaign(change: string) {
  const source = `
    import { ofDiscovery } from '${new URL('./stories.ts', import.meta.url)}';
    const story = ofDiscovery.get('${title}');
    story.isBrief = true;
    ${change}`;
  const preload = `data:text/javascript,${encodeURIComponent(source)}`;
  const main = join(import.meta.dirname, 'main.ts');
  const args = ['--import', preload, main, '--discovery', '--only', title];
  return spawnSync(process.execPath, args, { encoding: 'utf8' });
}

test('a story that reaches its goal passes without further seeds', () => {
  const { status, stdout } = campaign('');
  expect(stdout).toContain('seeds: 1 passed, 0 failed');
  expect(status).toBe(0);
});

test('a story whose fault hits the wrong peer fails, although all its runs pass', () => {
  const { status, stdout } = campaign(`story.play = (run) => run.crash(run.pick('member'));`);
  expect(stdout).toContain('seeds: 28 passed, 0 failed');
  expect(stdout).toContain(
    `${title} misses its goal "only voter crashes, then survivor bootstraps"`,
  );
  expect(status).toBe(1);
});

test('a story gets further seeds until one run has all events of its goal', () => {
  const tally = new GoalTally();
  const progress = [1, 1, 2];
  for (const name of tally.retries(title)) {
    expect(parseRun(name).title).toBe(title);
    tally.add(name, [progress.shift() ?? expect.unreachable()]);
  }
  expect(progress).toEqual([]);
  expect(tally.missed(title)).toEqual([]);
});
