/** When voters warn about their zones, their number and an unresponsive pod (rule 13.20). */

import { expect, test, vi } from 'vitest';
import { DiscoveryLog } from '../../../src/peer/discovery/discovery-log.ts';
import { Warnings } from '../../../src/peer/events/warnings.ts';

function open() {
  const clock = { now: 1_000_000 };
  const warn = vi.fn();
  const runtime = { monotonic: () => clock.now, wall: () => clock.now };
  const source = { kind: 'kubernetes', selector: 'app=billing', port: 7400 } as const;
  const warnings = new Warnings({ write() {} }, { emit: warn }, runtime.monotonic);
  return { clock, warn, log: new DiscoveryLog({ runtime, warnings } as never, source) };
}

test('voters in one availability zone warn once, and not during a rolling update', () => {
  const { clock, log, warn } = open();
  const counts = [true, true, false, true, true, true, true].map((isOneZone) => {
    log.onZones(isOneZone, true);
    clock.now += 200_000;
    return warn.mock.calls.length;
  });
  expect(counts).toEqual([0, 0, 0, 0, 0, 1, 1]);
});

test('a command that votes for a while postpones one-voter, but does not restart its delay', () => {
  const { clock, log, warn } = open();
  const counts = [true, false, false, true, true].map((isOnlyVoter) => {
    log.onCandidates(true, isOnlyVoter);
    clock.now += 200_000;
    return warn.mock.calls.length;
  });
  expect(counts).toEqual([0, 0, 0, 1, 1]);
});

test.each([
  ['that has been unresponsive for a minute', {}, 940_000, 1],
  ['that is briefly unresponsive while terminating', { deletedAt: 999_000 }, 995_000, 0],
  ['that should have terminated long ago', { deletedAt: 900_000 }, 995_000, 1],
  ['whose container has just started', { startedAt: 997_000 }, 900_000, 0],
])('the number of warnings for a pod %s', (_what, fields, since, count) => {
  const { log, warn } = open();
  const pod = { name: 'a', addresses: ['a:7400'], container: 'running', ...fields } as const;
  log.onUnresponsivePod(pod, { kind: 'silent', detail: 'no answer', cause: 'timeout', since });
  expect(warn).toHaveBeenCalledTimes(count);
});
