/**
 * Run with `npx vitest run --root examples/simulate-vitest`. Vitest normally leaves packages in
 * node_modules for Node to load. In this repository, lockmesh is outside node_modules, so it has to
 * be marked as external.
 */

import { defineConfig, type ViteUserConfig } from 'vitest/config';

const config: ViteUserConfig = defineConfig({
  test: { server: { deps: { external: [/\/dist\/package\//] } } },
});

export default config;
