/** `readPlan()` returns the faults of a plan, and names the field that is invalid. */

import { expect, test } from 'vitest';
import { readPlan } from '../../../src/sim/options/read-plan.ts';
import { smallPlan } from '../../support/small-plan.ts';

const when = { point: 'commit sent', host: 1, nth: 2 } as const;
const act = { do: 'pause', host: 0, forMs: 20 } as const;
const look = { when: { atMs: 10 }, act: { do: 'look', host: 1, name: null } };
const plan = { ...smallPlan(), steps: [look, { when, act }] };

test('returns the faults without the lock operations', () => {
  expect(readPlan(plan).steps).toEqual([{ when, fault: act }]);
});

test('the canonical form does not depend on the order of the fields', () => {
  const reversed = JSON.parse(JSON.stringify(plan), (_key, value) => {
    const isRecord = value?.constructor === Object;
    return isRecord ? Object.fromEntries(Object.entries(value).reverse()) : value;
  });
  expect(JSON.stringify(readPlan(reversed).canonical)).toBe(JSON.stringify(plan));
});

test.each([
  [{ version: 1 }, 'version must be 2, received 1'],
  [{ mesh: null }, 'mesh must be an object, received null'],
  [{ mesh: { voters: 0 } }, 'mesh.voters must be an integer from 1'],
  [{ steps: 'none' }, 'steps must be an array, received "none"'],
])('rejects a plan with %j', (fields, message) => {
  expect(() => readPlan({ ...plan, ...fields })).toThrow(`Cannot read plan: ${message}`);
});

test.each([
  [{ when: { atMs: -1 } }, 'atMs must be an integer from 0'],
  [{ when: { ...when, point: 'noon' } }, 'point must be one of abort sent'],
  [{ when: { ...when, host: 3 } }, 'host must be an integer from 0 to 2, received 3'],
  [{ when: { ...when, nth: 0 } }, 'nth must be an integer from 1'],
  [{ act: { do: 'melt' } }, 'do must be one of acquire, look, crash, stop'],
  [{ act: { ...act, host: 7 } }, 'host must be a host index from 0 to 2, received 7'],
  [{ act: { ...act, forMs: -20 } }, 'forMs must be an integer from 0 to 86400000'],
  [{ act: { do: 'pause', host: 0 } }, 'forMs must be an integer from 0'],
])('rejects a step with %j', (fields, message) => {
  const read = () => readPlan({ ...plan, steps: [look, { when, act, ...fields }] });
  expect(read).toThrow(TypeError);
  expect(read).toThrow(`Cannot read plan: steps[1]: ${message}`);
});

test.each([undefined, null, 'plan', []])('rejects %j', (value) => {
  expect(() => readPlan(value)).toThrow('Cannot read plan: plan must be an object, received');
});
