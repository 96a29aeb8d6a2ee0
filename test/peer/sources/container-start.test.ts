/** The start time of a process's container (rule 13.19). */

import { expect, test, vi } from 'vitest';
import { containerStart } from '../../../src/peer/sources/kubernetes.ts';
import { readProc } from '../../../src/peer/sources/system-files.ts';

vi.mock('../../../src/peer/sources/system-files.ts', { spy: true });

const statOf = (ticks: number): string =>
  `1 (npm (run) start) S 0 1 1 0 -1 4194560 903 0 0 0 2 1 0 0 20 0 7 0 ${ticks} 73216000 11220`;

test.each([
  ['is that of process 1, and never later', statOf(50_000), '503.50 900.12', 96_490],
  ['is unknown without /proc', '', '', -Infinity],
  ['is unknown if a sandbox reports no start', statOf(0), '503.50 900.12', -Infinity],
  ['is unknown if the uptime is that of the container', statOf(50_000), '3.50 1.00', -Infinity],
])('the start time of a container %s', (_what, stat, uptime, startedAt) => {
  vi.mocked(readProc).mockImplementation((file) => (file === 'uptime' ? uptime : stat));
  expect(containerStart(100_000)).toBe(startedAt);
});
