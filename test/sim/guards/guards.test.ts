/**
 * The guards of a simulated run: their error, their scope, and their complete removal.
 */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { RealWorldError } from '../../../src/sim/call-sites/real-world-error.ts';
import { guardedNames } from '../../../src/sim/guards/guarded-names.ts';
import { installGuards, runGuarded } from '../../../src/sim/guards/guards.ts';
import { outcomeOf, refusal } from './refusals.ts';

/** Taken before the guards are installed, so a run may call it. */
const realTurn = nextTurn;

let undo = () => {};

beforeEach(() => {
  undo = installGuards();
});

afterEach(() => {
  undo();
});

describe('RealWorldError', () => {
  test('names the call, its replacement and the call site', () => {
    const line = lineOf(new Error()) + 1;
    const error = refusal(() => Math.random());
    expect(error.code).toBe('ERR_SIM_REAL_WORLD');
    expect(error.name).toBe('RealWorldError');
    expect(error.callSite).toMatch(new RegExp(`^test.sim.guards.guards\\.test\\.ts:${line}:\\d+$`));
    expect(error.message).toBe(
      'Cannot call Math.random in a simulation: use crypto.randomBytes(), or make this call ' +
        `before the simulation starts (called at ${error.callSite})`,
    );
  });

  test('has a stack that begins with the caller', () => {
    function roll(): number {
      return Math.random();
    }
    const [title, first] = refusal(roll).stack?.split('\n') ?? [];
    expect(title).toMatch(/^RealWorldError: Cannot call Math\.random/);
    expect(first).toMatch(/^ +at roll \(.*guards\.test\.ts:\d+:\d+\)$/);
  });

  test('names the call site that passes a guarded function as a callback', () => {
    const error = refusal(() => [1].map(Math.random));
    expect(error.callSite).toContain('guards.test.ts');
  });

  test('names Node as the caller if the stack has no user code', async () => {
    const error: unknown = await runGuarded(() => {
      return new Promise((resolve) => Promise.resolve().then(Math.random).catch(resolve));
    });
    expect(error).toBeInstanceOf(RealWorldError);
    expect(error).toMatchObject({ callSite: null });
    expect(String(error)).toContain('the call came from Node itself');
  });

  test('is reported to the listener even if the caller swallows it', () => {
    const heard: RealWorldError[] = [];
    const rolled = runGuarded(
      () => {
        try {
          return Math.random();
        } catch {
          return 0.5;
        }
      },
      (error) => heard.push(error),
    );
    expect(rolled).toBe(0.5);
    expect(heard.map((error) => error.call)).toEqual(['Math.random']);
  });
});

describe('runGuarded()', () => {
  test('returns the result of its body, or rethrows its error', () => {
    expect(runGuarded(() => 7)).toBe(7);
    expect(() => runGuarded(() => JSON.parse('{'))).toThrow(SyntaxError);
  });

  test('guards all async work started inside it, and nothing else', async () => {
    const outcomes = await runGuarded(async () => {
      await Promise.resolve();
      const afterAwait = outcomeOf(() => Math.random());
      const inMicrotask = await new Promise((resolve) => {
        queueMicrotask(() => resolve(outcomeOf(() => process.uptime())));
      });
      const inTick = await new Promise((resolve) => {
        process.nextTick(() => resolve(outcomeOf(() => process.uptime())));
      });
      await realTurn();
      return [afterAwait, inMicrotask, inTick, outcomeOf(() => Math.random())];
    });
    expect(outcomes).toEqual(['refused', 'refused', 'refused', 'refused']);
    expect(outcomeOf(() => Math.random())).toBe('allowed');
  });

  test('when nested, reports to its own listener, or else to the outer listener', () => {
    const outer: string[] = [];
    const inner: string[] = [];
    runGuarded(
      () => {
        runGuarded(
          () => outcomeOf(() => Math.random()),
          (error) => inner.push(error.call),
        );
        runGuarded(() => outcomeOf(() => process.uptime()));
        outcomeOf(() => process.hrtime());
      },
      (error) => outer.push(error.call),
    );
    expect(inner).toEqual(['Math.random']);
    expect(outer).toEqual(['process.uptime', 'process.hrtime']);
  });

  test('keeps concurrent runs separate, and does not affect code outside them', async () => {
    const run = async (call: () => unknown): Promise<readonly string[]> => {
      const heard: string[] = [];
      const turns = async () => {
        for (let turn = 0; turn < 10; turn += 1) {
          outcomeOf(call);
          await realTurn();
        }
      };
      await runGuarded(turns, (error) => heard.push(error.call));
      return heard;
    };
    const world = async () => {
      const outcomes = new Set<string>();
      for (let turn = 0; turn < 10; turn += 1) {
        outcomes.add(outcomeOf(() => Math.random()));
        outcomes.add(outcomeOf(() => process.uptime()));
        await sleep(1);
      }
      return [...outcomes];
    };
    const [dice, clock, outside] = await Promise.all([
      run(() => Math.random()),
      run(() => process.uptime()),
      world(),
    ]);
    expect(new Set(dice)).toEqual(new Set(['Math.random']));
    expect(new Set(clock)).toEqual(new Set(['process.uptime']));
    expect([dice.length, clock.length]).toEqual([10, 10]);
    expect(outside).toEqual(['allowed']);
  });

  test('throws if the guards are not installed', () => {
    undo();
    const message =
      'Cannot start the simulation: the guards that block real timers and I/O are not installed';
    expect(() => runGuarded(() => 7)).toThrow(message);
  });
});

describe('uninstalling the guards', () => {
  test('restores every property', () => {
    undo();
    const before = properties();
    const random = Math.random;
    const undoThis = installGuards();
    expect(Math.random).not.toBe(random);
    expect(properties()).not.toEqual(before);
    undoThis();
    expect(Math.random).toBe(random);
    const after = properties();
    expect(after.length).toBe(before.length);
    for (const [index, each] of before.entries()) {
      expect(isSame(after[index]?.descriptor, each.descriptor), each.property).toBe(true);
    }
  });

  test('takes effect at the last uninstall, and ignores a repeated call', () => {
    const undoSecond = installGuards();
    undo();
    undo();
    expect(outcomeOf(() => runGuarded(() => Math.random()))).toBe('refused');
    undoSecond();
    expect(() => runGuarded(() => 7)).toThrow(
      'the guards that block real timers and I/O are not installed',
    );
  });

  test('leaves the mocks of a test in place', () => {
    undo();
    const { random } = Math;
    undo = installGuards();
    const fake = vi.spyOn(Math, 'random').mockReturnValue(0.5);
    undo();
    expect(Math.random()).toBe(0.5);
    // Restoring the mock puts the old guard back. The next installation adopts that guard.
    fake.mockRestore();
    undo = installGuards();
    expect(refusal(() => Math.random()).call).toBe('Math.random');
    undo();
    expect(Math.random).toBe(random);
  });

  test('stops guarding the async work of a run that has no simulation', async () => {
    let late = Promise.resolve('');
    runGuarded(() => {
      late = realTurn().then(() => outcomeOf(() => Math.random()));
    });
    undo();
    expect(await late).toBe('allowed');
  });
});

function lineOf(error: Error): number {
  return Number(/guards\.test\.ts:(\d+)/.exec(error.stack ?? '')?.[1]);
}

interface Property {
  readonly property: string;
  readonly descriptor: PropertyDescriptor | undefined;
}

/** The current descriptors of all properties that the guards replace. */
function properties(): readonly Property[] {
  const names = [
    ...guardedNames(),
    { owner: globalThis, property: 'Date' },
    { owner: performance, property: 'now' },
    { owner: AbortSignal, property: 'timeout' },
    { owner: Date, property: 'now' },
    { owner: Date.prototype, property: 'constructor' },
  ];
  return names.map(({ owner, property }) => {
    const parent: object = Object.getPrototypeOf(owner);
    const holder = Object.hasOwn(owner, property) ? owner : parent;
    return { property, descriptor: Object.getOwnPropertyDescriptor(holder, property) };
  });
}

function isSame(a: PropertyDescriptor | undefined, b: PropertyDescriptor | undefined): boolean {
  const keys = ['value', 'get', 'set', 'writable', 'enumerable', 'configurable'] as const;
  return keys.every((key) => a?.[key] === b?.[key]);
}
