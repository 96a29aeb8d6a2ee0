/**
 * Run with `npx vitest run --root examples/simulate-vitest`. Vitest lets Node load the packages in
 * node_modules. Here lockmesh is outside of node_modules, so this file must name it.
 */

import { defineConfig, type ViteUserConfig } from 'vitest/config';

const config: ViteUserConfig = defineConfig({
  test: { server: { deps: { external: [/\/dist\/package\//] } } },
});

export default config;
