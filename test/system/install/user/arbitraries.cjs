// A program of CommonJS gets arbitraries of its own fast-check, also if that is an ES module.
const assert = require('node:assert/strict');
const fc = require('fast-check');
const { lockCommands, simPlan } = require('lockmesh/sim/fast-check');

assert.ok(lockCommands() instanceof fc.Arbitrary);
// Since fast-check 5, `sample` returns a promise.
void Promise.resolve(fc.sample(simPlan(), { numRuns: 1, seed: 1 })).then(([plan]) => {
  const [smaller] = simPlan().shrink(plan);
  assert.equal(smaller.value.steps.length, plan.steps.length - 1);
});
