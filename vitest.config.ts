import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig, type ViteUserConfig } from 'vitest/config';

/** A test file belongs to the first project that matches its path. */
const projects = Object.entries({
  // `.ci/run --all`: long searches, limits at their real size, and earlier releases.
  slow: /\.slow\.test/,
  // `.ci/run`: whole programs, real sockets, the simulator itself and the benchmark.
  long: /(\.long|(?<!create-peer)\.integration)\.test|^test\/(bench\/|sim\/(?!schedules\/))/,
  // `npm run check`: the docs, the lists of exports and the planted bugs fit the code.
  tidy: /^test\/(tidy|bugs)\b/,
  // `npm test`: the protocol, the peer, the tools, and the simulator's scenarios of the mesh.
  // With create-peer, it also runs a mesh on real sockets.
  quick: /./,
});

/**
 * Test files share a process and its modules, because loading them takes longer than most tests.
 * A file that replaces timers or modules gets its own process, so the next file cannot meet them.
 */
const replacesSharedState =
  /useFakeTimers|mock\.timers|vi\.(mock|doMock|resetModules)\(|syncBuiltinESMExports/;

const files = readdirSync(join(import.meta.dirname, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.test.ts'))
  .map((path) => `test/${path.replaceAll('\\', '/')}`)
  .map((path) => ({
    path,
    project: projects.find(([, pattern]) => pattern.test(path))?.[0],
    isolate: replacesSharedState.test(readFileSync(join(import.meta.dirname, path), 'utf8')),
  }));

const config: ViteUserConfig = defineConfig({
  test: {
    // One more than cores: some tests wait for sockets and for other processes.
    maxWorkers: 3,
    restoreMocks: true,
    unstubEnvs: true,
    testTimeout: 60_000,
    hookTimeout: 60_000,
    projects: projects.flatMap(([project]) =>
      [false, true].flatMap((isolate) => {
        const own = files.filter((file) => file.project === project && file.isolate === isolate);
        const name = isolate ? `${project}-isolated` : project;
        const include = own.map(({ path }) => path);
        return own.length === 0 ? [] : [{ extends: true, test: { name, include, isolate } }];
      }),
    ),
  },
});

export default config;
