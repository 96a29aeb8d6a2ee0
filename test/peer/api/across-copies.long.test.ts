/** `instanceof` with errors from a second copy of the package. */

import { expect, test, vi } from 'vitest';

const modules = {
  'the main entry': () => import('../../../src/peer/api/errors.ts'),
  'lockmesh/sim': () => import('../../../src/sim/index.ts'),
  'lockmesh/observer': () => import('../../../src/tools/observer/index.ts'),
};

async function errorClassesOf(load) {
  vi.resetModules();
  return Object.values(await load()).filter((value) => value?.prototype instanceof Error);
}

test.each(Object.keys(modules))('%s classifies both copies alike', async (entry) => {
  const ours = await errorClassesOf(modules[entry]);
  const theirs = await errorClassesOf(modules[entry]);
  const table = (classes) =>
    classes.map(({ prototype }) => ours.map((Class) => Object.create(prototype) instanceof Class));
  expect(theirs[0]).not.toBe(ours[0]);
  expect(table(theirs)).toEqual(table(ours));
});

test("other values and an application's subclasses are not confused with our errors", async () => {
  const errors = await modules['the main entry']();
  class ConfigError extends Error {
    name = 'ConfigError';
    code = 'ERR_CONFIG';
  }
  for (const value of [new ConfigError(), null, undefined, 'ERR_CONFIG', Object.create(null)]) {
    expect(value instanceof errors.ConfigError).toBe(false);
  }
  class Shutdown extends errors.PeerClosedError {}
  expect(new errors.PeerClosedError() instanceof Shutdown).toBe(false);
  expect(new Shutdown()).toBeInstanceOf(Shutdown);
  expect(new Shutdown()).toBeInstanceOf(errors.PeerClosedError);
});
