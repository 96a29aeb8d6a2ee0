/**
 * Runs command sequences against the sequential lock model. Real peers must match the model, and a
 * faulty lock must be detected.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import { type LockSubject, lockCommands } from '../../../src/sim/fast-check.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

/** Returns the details of a property's run, instead of throwing if it fails. */
async function check(property, parameters) {
  let details: unknown;
  const onAllRunsComplete = (received: unknown): void => {
    details = received;
  };
  const plugins = [() => ({ onAllRunsComplete })];
  await fc.assert(property, { ...parameters, noDefaultPlugins: true, plugins });
  return details;
}

test.each([
  [3, 'majority', 3, false],
  [4, 'majority', undefined, true],
  [3, 'unanimous', 3, true],
  [5, 'majority', 3, true],
] as const)(
  'lockCommands(): %s peers (%s quorum, replicas: %s) match the model, stealing: %s',
  async (nodes, quorum, replicas, steals) => {
    const peer = { quorum, allowSteal: steals, ...(replicas === undefined ? {} : { replicas }) };
    let grants = 0;
    const property = fc.asyncProperty(lockCommands({ nodes, steals }), async (script) => {
      const report = await runSim({ nodes, peer }, (sim) => script.run(sim));
      grants += report.grants;
    });
    await fc.assert(property, { seed: 1, numRuns: 15 });
    expect(grants).toBeGreaterThan(25);
  },
);

test('lockCommands(): a lock that ignores its holder fails, shrunk to two commands', async () => {
  const everybody: LockSubject<Lock | null> = {
    isHeld: () => true,
    release: async (lock) => lock?.release(),
    tryAcquire: async ({ peer }, name, mode) => {
      // The deliberate bug: a lock that is already taken is reported as acquired.
      return (await peer.tryAcquire(name, { mode })) ?? (await peer.tryAcquire(`${name}?`));
    },
  };
  const property = fc.asyncProperty(lockCommands(), (script) => {
    return runSim({ shrink: false }, (sim) => script.run(sim, everybody)).then(() => {});
  });
  const { failed, counterexample } = await check(property, { seed: 1, numRuns: 60 });
  expect(failed).toBe(true);
  expect(counterexample?.[0].commands).toHaveLength(2);
});

/** The correct lock subject. Each row below breaks one of its methods. */
const peers: Required<LockSubject<Lock>> = {
  isHeld: ({ held }) => held,
  release: (lock) => lock.release(),
  tryAcquire: ({ peer }, name, mode) => peer.tryAcquire(name, { mode }),
  tryAcquireAny: async ({ peer }, names, mode) => {
    const held = await peer.tryAcquireAny(names.map((name) => ({ name, mode })));
    return held && { name: held.name, held };
  },
  downgrade: (lock) => lock.downgrade(),
  steal: ({ peer }, name) => peer.acquire(name, { steal: true }),
};

test.each([
  ['whose downgrade does nothing', { downgrade: async () => {} }, 'downgrade', 3],
  ['whose downgrade releases', { downgrade: peers.release }, 'downgrade', 2],
  [
    'that acquires all alternatives but reports one',
    {
      tryAcquireAny: async ({ peer }, names, mode) => {
        const [name = ''] = names;
        const held = await peer.tryAcquire(names.map((each) => ({ name: each, mode })));
        return held && { name, held };
      },
    },
    'acquire-any',
    2,
  ],
  [
    'that is granted on one name but reports a different name',
    {
      tryAcquireAny: async ({ peer }, names, mode) => {
        const held = await peer.tryAcquireAny(names.map((name) => ({ name, mode })));
        return held && { name: names.find((name) => name !== held.name) ?? '', held };
      },
    },
    'acquire-any',
    2,
  ],
  ['that still reports itself as held after a steal', { isHeld: () => true }, 'steal', 2],
  [
    'whose steal waits like a normal acquire',
    { steal: ({ peer }, name) => peer.acquire(name, { timeout: 5_000 }).catch(() => null) },
    'steal',
    2,
  ],
] satisfies readonly (readonly [string, Partial<LockSubject<Lock>>, string, number])[])(
  'lockCommands(): a lock %s fails, shrunk to the fewest commands',
  async (_, wrong, operation, count) => {
    const peer = { allowSteal: true };
    const property = fc.asyncProperty(lockCommands({ steals: true }), (script) => {
      const play = runSim({ peer, shrink: false }, (sim) =>
        script.run(sim, { ...peers, ...wrong }),
      );
      return play.then(() => {});
    });
    const { failed, counterexample } = await check(property, { seed: 2, numRuns: 100 });
    expect(failed).toBe(true);
    const commands = counterexample?.[0].commands ?? [];
    expect(commands.map((command) => command.do)).toContain(operation);
    expect(commands).toHaveLength(count);
  },
);

test('lockCommands(): calls only the methods that the subject implements', async () => {
  const { isHeld, release, tryAcquire } = peers;
  const property = fc.asyncProperty(lockCommands({ steals: true }), async (script) => {
    await runSim({}, (sim) => script.run(sim, { isHeld, release, tryAcquire }));
  });
  await fc.assert(property, { seed: 1, numRuns: 5 });
});

test('lockCommands(): rejects a non-boolean steals option', () => {
  const steals = 'yes' as unknown as boolean;
  expect(() => lockCommands({ steals })).toThrow(
    'Cannot generate commands: the "steals" option must be true or false, received "yes"',
  );
});
