/**
 * Runs random scripts on the simulated `util.debounce` and `util.throttle`, and on Node's own code
 * with a virtual clock. It needs `--expose-internals`, and prints the outcomes that it has seen.
 */

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import util from 'node:util';
import * as fc from 'fast-check';
import { runSim } from '../../support/rule-checks/with-rules.ts';

type Limiter = (...args: unknown[]) => Record<string, unknown> & ((n: number) => Promise<unknown>);

const require = createRequire(import.meta.url);
const { internalBinding, primordials } = require('internal/test/binding');

/** Evaluates Node's source of a function again, with the current timers and clock. */
function nodeVersionOf(kind: string): Limiter {
  const source = internalBinding('builtins').natives[`internal/util/${kind}`];
  const clock = { getLibuvNow: () => Math.floor(performance.now()) };
  const bindingOf = (name: string) => (name === 'timers' ? clock : internalBinding(name));
  const module = { exports: undefined as unknown };
  const evaluate = new Function('primordials', 'internalBinding', 'require', 'module', source);
  evaluate(primordials, bindingOf, require, module);
  return module.exports as Limiter;
}

const optional = <T>(values: Record<string, fc.Arbitrary<T>>) =>
  fc.record(values, { requiredKeys: [] });

// Timers, work and steps end at different milliseconds, because their order in one is arbitrary.
const setups = fc.oneof(
  fc.record({
    kind: fc.constant('debounce'),
    args: fc.constantFrom([0], [103], [303]),
    options: optional({ leading: fc.boolean(), rejectOnCancel: fc.boolean() }),
  }),
  fc.record({
    kind: fc.constant('throttle'),
    args: fc.tuple(fc.integer({ min: 1, max: 3 }), fc.constantFrom(0, 103, 303)),
    options: optional<unknown>({
      concurrency: fc.integer({ min: 1, max: 2 }),
      maxPending: fc.nat(3),
      overflow: fc.constantFrom('drop', 'queue', 'queue'),
      strict: fc.boolean(),
    }),
  }),
);
const action = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom('return', 'throw', 'work') },
  { weight: 3, arbitrary: fc.constantFrom('cancel', 'flush', 'ref', 'unref') },
  { weight: 1, arbitrary: fc.constant('abort') },
);
const steps = fc.array(fc.tuple(action, fc.constantFrom(0, 0, 100, 200)), { minLength: 8 });
const scripts = await fc.sample(fc.record({ setup: setups, steps }), { numRuns: 1_000, seed: 1 });

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function play(create: Limiter, { setup, steps }: (typeof scripts)[number]) {
  const log: string[] = [];
  const start = performance.now();
  const note = (text: string) => log.push(`${text} at ${Math.round(performance.now() - start)}`);
  const controller = new AbortController();
  function save(this: unknown, index: number): unknown {
    note(`${index} starts, with ${this === limited ? 'its own' : 'a different'} this`);
    if (steps[index]?.[0] === 'throw') throw new Error('The work failed');
    return steps[index]?.[0] === 'work' ? sleep(170).then(() => index) : index;
  }
  const limited = create(save, ...setup.args, { ...setup.options, signal: controller.signal });
  const call = (method: string) => (limited[method] as (why: string) => unknown)?.('a reason');
  log.push(`${limited.name}/${limited.length} has ${Object.keys(limited).toSorted()}`);
  for (const [index, [action, ms]] of steps.entries()) {
    if (action === 'abort') controller.abort('a signal');
    else if (action in limited || action === 'flush') note(`${call(action) === limited}`);
    else {
      limited(index).then(
        (value) => note(`${index} returns ${value}`),
        ({ cause, code, message }) => note(`${index} throws ${code}: ${message}, for ${cause}`),
      );
    }
    const { activeCount, pending, pendingCount } = limited;
    note(`${index} leaves ${[activeCount, pending, pendingCount, call('hasImmediateCapacity')]}`);
    if (ms > 0) await sleep(ms);
  }
  await sleep(5_000);
  return log.toSorted();
}

const outcomes = new Set<string>();
await runSim({ seeds: 1, nodes: 1, timeout: 1e8 }, async () => {
  for (const script of scripts) {
    const expected = await play(nodeVersionOf(script.setup.kind), script);
    const found = await play(Reflect.get(util, script.setup.kind), script);
    assert.deepEqual({ script, log: found }, { script, log: expected });
    for (const line of found) outcomes.add(/ (returns|throws [^,]+)/.exec(line)?.[1] ?? 'returns');
  }
});
console.log([...outcomes].toSorted().join('\n'));
