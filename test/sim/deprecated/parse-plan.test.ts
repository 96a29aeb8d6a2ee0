/**
 * `parsePlan()` validates every field of a plan, and names the invalid one.
 */

import { describe, expect, test } from 'vitest';
import { parsePlan } from '../../../src/sim/deprecated/parse-plan.ts';
import { ask, smallPlan } from '../../support/small-plan.ts';

const plan = smallPlan([
  ask(10, 1),
  { when: { point: 'commit sent', host: 1, nth: 2 }, act: { do: 'pause', host: 0, forMs: 20 } },
]);

/** A JSON copy of the plan, with the value at `path` replaced. */
function spoilt(path: string, value: unknown): unknown {
  const copy: unknown = JSON.parse(JSON.stringify(plan));
  const keys = path.split('.');
  const last = keys.pop() ?? '';
  let at: unknown = copy;
  for (const key of keys) at = Reflect.get(Object(at), key);
  Reflect.set(Object(at), last, value);
  return copy;
}

describe('parsePlan()', () => {
  test('parses a plan after a JSON round trip', () => {
    expect(parsePlan(JSON.parse(JSON.stringify(plan)))).toEqual(plan);
  });

  test.each<[string, unknown, string]>([
    ['version', 1, 'version must be 2 (the only version that this release supports), received 1'],
    ['seed', -1, 'seed must be an integer from 0 to 9007199254740991, received -1'],
    ['mesh', null, 'mesh must be an object, received null'],
    ['mesh.voters', 0, 'mesh.voters must be an integer from 1 to 32, received 0'],
    ['mesh.quorum', 1, 'mesh.quorum must be an integer from 2 to 3, received 1'],
    ['mesh.prepareTimeoutMs', 500, 'mesh.prepareTimeoutMs must be an integer from 10 to 499'],
    [
      'mesh.clocks',
      [],
      'mesh.clocks must be a list with one clock per host (3 in total), received 0',
    ],
    ['mesh.clocks.1.driftPpm', 0.5, 'mesh.clocks[1].driftPpm must be an integer'],
    ['mesh.latency', { kind: 'slow' }, 'mesh.latency.kind must be one of constant, uniform'],
    ['mesh.latency.leastUs', '1', 'mesh.latency.leastUs must be an integer'],
    ['mesh.limits.lookAhead', 0, 'mesh.limits.lookAhead must be an integer from 1'],
    ['mesh.deadlockProbeMs', 0, 'mesh.deadlockProbeMs must be an integer from 1'],
    [
      'mesh.peers',
      3,
      'unknown field "peers" in mesh. Valid fields: voters, members, quorum, leaseMs',
    ],
    ['healAtMs', -5, 'healAtMs must be an integer from 0 to 86400000, received -5'],
    ['steps', 'none', 'steps must be a list, received "none"'],
    ['steps.0.when', { atMs: -1 }, 'steps[0].when.atMs must be an integer from 0'],
    [
      'steps.0.when',
      { atMs: 1, nth: 1 },
      'unknown field "nth" in steps[0].when. Valid fields: atMs',
    ],
    ['steps.1.when.point', 'noon', 'steps[1].when.point must be one of abort sent'],
    ['steps.1.when.host', 3, 'steps[1].when.host must be an integer from 0 to 2, received 3'],
    ['steps.1.when.nth', 0, 'steps[1].when.nth must be an integer from 1'],
    ['steps.0.act.do', 'melt', 'steps[0].act.do must be one of acquire, crash, stop'],
    ['steps.0.act.host', 7, 'steps[0].act.host must be a host index from 0 to 2, received 7'],
    ['steps.0.act.names', ['x', 'x'], 'steps[0].act.names must be a list of distinct names'],
    ['steps.0.act.mode', 'mine', "steps[0].act.mode must be 'exclusive' or 'shared'"],
    [
      'steps.0.act.colour',
      'red',
      'unknown field "colour" in steps[0].act. Valid fields: do, host, names',
    ],
    ['steps.1.act.forMs', -20, 'steps[1].act.forMs must be an integer from 0 to 86400000'],
    ['steps.1.act.forMs', undefined, 'steps[1].act.forMs must be an integer from 0'],
  ])('rejects an invalid %s: %j', (path, value, message) => {
    expect(() => parsePlan(spoilt(path, value))).toThrow(`Cannot read plan: ${message}`);
  });

  test.each([undefined, null, 'plan', []])('rejects %j', (value) => {
    expect(() => parsePlan(value)).toThrow('Cannot read plan: plan must be an object, received');
  });
});
