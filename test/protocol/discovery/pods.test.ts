/** Tests how pod statuses affect discovery (rules 13.18 to 13.20). */

import { expect, test } from 'vitest';
import { evaluatePods, type Pod } from '../../../src/protocol/discovery/pods.ts';

/** Evaluates the pods as seen by `own`, whose container started at 100 s. */
function judge(own: Partial<Pod>, others: readonly Partial<Pod>[], wall = 110_000) {
  const pods = [own, ...others].map((fields, at): Pod => {
    const name = at === 0 ? 'own' : `other-${at}`;
    return { name, addresses: [name], container: 'running', startedAt: 100_000, ...fields };
  });
  const { list, podFacts } = evaluatePods(pods, { pod: pods[0], startedAt: 100_900, wall });
  return { list, ...podFacts };
}

test.each([
  ['trusts the status of its own container', 100_000, 110_000, []],
  ['counts as stopped if the status describes its previous container', 98_000, 110_000, ['own']],
  ['trusts any status after a minute', 98_000, 161_000, []],
])('a peer %s', (_what, startedAt, wall, stopped) => {
  expect(judge({ startedAt }, [], wall).stopped).toEqual(stopped);
});

test.each([
  ['a younger container that just restarted', 'restarted', 105_000, 110_000, ['other-1']],
  ['no container of the same age', 'restarted', 100_000, 110_000, []],
  ['no container that restarted over a minute ago', 'restarted', 105_000, 166_000, []],
  ['a younger container of a new pod', 'new', 105_000, 110_000, ['other-1']],
  ['no new pod of the same age', 'new', 100_000, 110_000, []],
  ['no container that has passed a readiness probe', 'running', 105_000, 110_000, []],
] as const)('the `booting` list has %s', (_what, container, startedAt, wall, booting) => {
  const isRestart = container === 'restarted';
  const expected = booting.map((address) => ({ address, startedAt, isRestart }));
  expect(judge({}, [{ container, startedAt }], wall).booting).toEqual(expected);
});

test('a Terminating pod stays listed, and a new pod at its address is not terminating', () => {
  const answer = judge({}, [{ deletedAt: 1 }, { deletedAt: 1, addresses: ['own'] }]);
  expect(answer).toMatchObject({ list: ['own', 'other-1'], stopped: [], terminating: ['other-1'] });
});

test.each([
  ['if only its own workload has the port', 'a', ['a', 'a'], true],
  ['even if a Job has the port', 'a', ['a', undefined], true],
  ['unless another workload keeps the port', 'a', ['a', 'b'], false],
  ['unless it is a worker', 'b', ['a'], false],
  ['unless it belongs to a Job', undefined, ['a', undefined], false],
])('a pod without the port blocks its rolling update %s', (_what, own, others, stops) => {
  const answer = judge(
    { container: null, workload: own },
    others.map((workload) => ({ workload })),
  );
  expect(answer).toMatchObject({ lacksPort: true, replacesAllVoters: stops });
});
