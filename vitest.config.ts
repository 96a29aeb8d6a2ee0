import { defineConfig, type ViteUserConfig } from 'vitest/config';

const quick = ['test/**/*.test.ts'];
const long = ['test/**/*.long.test.ts'];
const slow = ['test/**/*.slow.test.ts'];

const config: ViteUserConfig = defineConfig({
  test: {
    // One more than cores: some tests wait for sockets and for other processes.
    maxWorkers: 3,
    // Nothing is left behind by a file: the same modules serve the next one.
    isolate: false,
    testTimeout: 60_000,
    hookTimeout: 60_000,
    projects: [
      { extends: true, test: { name: 'quick', include: quick, exclude: [...long, ...slow] } },
      // Searches, swarms and whole programs, for .ci/run.
      { extends: true, test: { name: 'long', include: long } },
      // Limits at their real size, and earlier releases, for .ci/run --all.
      { extends: true, test: { name: 'slow', include: slow } },
    ],
  },
});

export default config;
