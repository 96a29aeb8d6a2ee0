/** The `discovery` suite compares the right figures, and shows only what was measured. */

import { expect, test } from 'vitest';
import { discoveryRatios, discoveryTables } from './discovery/figures.ts';

const member = { 'member.member.pairP50Ms': 3, 'member.voter.pairP50Ms': 2 };

test('a member is compared with a voter, and single-host mode with proper-lockfile', () => {
  const raw = {
    ...member,
    'folder.lockmesh.pairP50Ms': 2,
    'folder.lockmesh.pairP99Ms': 9,
    'folder.lockmesh.handOverP50Ms': 1,
    'folder.proper-lockfile.pairP50Ms': 1,
    'folder.proper-lockfile.pairP99Ms': 3,
    'folder.proper-lockfile.handOverP50Ms': 2,
  };
  expect(discoveryRatios(raw)).toEqual({
    memberOverVoter: 1.5,
    folderOverLockfile: 2,
    folderP99OverLockfile: 3,
    handOverOverLockfile: 0.5,
  });
});

test('a measurement that was not taken has no ratio and no table', () => {
  const text = discoveryTables([member]).join('\n');
  expect(text).toMatch(/memberOverVoter +1\.500/);
  expect(text).not.toContain('folder');
});

test('a mesh that is measured only in the first round still appears in the tables', () => {
  const first = { ...member, 'instances.100.pairP50Ms': 4, 'instances.100.readyMs': 12_000 };
  const text = discoveryTables([first, member, member]).join('\n');
  expect(text).toMatch(/100 +4\.00/);
  expect(text).toMatch(/instances\.100\.readyMs +12,000/);
});

test('scripts are compared with the same number of scripts under flock', () => {
  const raw = {
    'scripts.1.close.totalMs': 500,
    'scripts.1.close.cpuMs': 200,
    'scripts.20.flock.totalMs': 400,
    'scripts.20.flock.cpuMs': 300,
    'scripts.20.close.totalMs': 800,
    'scripts.20.exit.totalMs': 600,
    'scripts.20.exit.cpuMs': 900,
  };
  expect(discoveryRatios(raw)).toEqual({
    closingScriptsOverFlock: 2,
    exitingScriptsOverFlock: 1.5,
  });
  const [one, twenty] = discoveryTables([raw]);
  expect(one).toMatch(/close\(\) +500 +– +200 +–/);
  expect(twenty).toMatch(/exit\(\) +600 +1\.50 +900 +3\.00/);
});
