// A program of CommonJS gets arbitraries of its own fast-check, also if that is an ES module.
const assert = require('node:assert/strict');
const fc = require('fast-check');
const { lockCommands } = require('lockmesh/sim/fast-check');

assert.ok(lockCommands() instanceof fc.Arbitrary);
// Since fast-check 5, `sample` returns a promise.
void Promise.resolve(fc.sample(lockCommands(), { numRuns: 20, seed: 1 })).then((scripts) => {
  assert.ok(scripts.some(({ commands }) => commands.length > 0));
});
