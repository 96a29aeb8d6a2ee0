/** The host environments, and how each one starts the application. docs/install.md lists them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import type { Project } from './projects.ts';

/** A shell runs the commands in the project. `$RUN_FOLDER` is outside, and has no packages. */
export interface Host {
  readonly project: Project;
  readonly build?: string;
  /** Starts both instances. What it prints is the host's log. */
  readonly start: string;
  /** A part of the log that proves that the host is at work. */
  readonly shows?: RegExp;
  /** In a test runner, a killed holder's locks move at once (rule 13.25). */
  readonly isTestRunner?: true;
}

const { dependencies } = JSON.parse(readFileSync(join(projectRoot(), 'package.json'), 'utf8'));

/** The newest ws is not pinned, because new users get it. */
const plain = { name: 'plain', packages: [] };
const oldWs = { name: 'old-ws', packages: [`ws@${dependencies.ws.replace('~', '')}`] };
const tools = {
  name: 'tools',
  packages: [
    '@happy-dom/jest-environment@21.0.4',
    'esbuild@0.28.2',
    'global-agent@3.0.0',
    'happy-dom@21.0.4',
    'jest@30.5.2',
    'jest-environment-jsdom@30.5.2',
    'jsdom@26.1.0',
    'msw@2.15.0',
    'nock@14.0.17',
    'pm2@7.0.4',
    'vite@7.3.8',
    'vitest@4.1.12',
    'webpack@5.114.4',
    'webpack-cli@6.0.1',
  ],
};
const newTools = {
  name: 'new-tools',
  packages: [
    '@opentelemetry/auto-instrumentations-node@0.82.0',
    'global-agent@4.1.10',
    'msw@3.0.13',
    'nock@15.0.7',
    'vite@8.4.6',
  ],
};
/** conda-forge has only Bun 1.3, whose sockets differ too much from those of Node. */
const bun = { name: 'bun', packages: ['bun@1.5.0'] };
const next = { name: 'next', packages: ['next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1'] };

function buildWithBun(flag: string): string {
  return `cp -r . "$RUN_FOLDER/copy" && cd "$RUN_FOLDER/copy" && \
    bun build ${flag} main.mjs --outfile ../main && rm -r "$RUN_FOLDER/copy"`;
}

/** Nothing listens there. */
const proxy = 'http://127.0.0.1:3128';
const refused = /A request gets .*ECONNREFUSED 127.0.0.1:3128/;
const banner =
  "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";

const globalAgent = {
  start: twice(`GLOBAL_AGENT_HTTP_PROXY=${proxy} node intercepted.mjs global-agent`),
  shows: refused,
};
const msw = { start: twice('node intercepted.mjs msw'), shows: /A request gets 418/ };
const nock = { start: twice('node intercepted.mjs nock'), shows: /A request gets 418/ };
const vite = {
  build: 'vite build --config vite-build.config.mjs --outDir "$RUN_FOLDER/out"',
  start: twice('node "$RUN_FOLDER/out/main.mjs"'),
};

export const hosts: Readonly<Record<string, Host>> = {
  'the newest ws': { project: plain, start: twice('node main.mjs') },
  'the oldest ws': { project: oldWs, start: twice('node main.mjs') },
  Bun: { project: bun, start: twice('bun --no-install main.mjs') },
  // Each is built in a copy of the project, which is deleted before the start.
  'a Bun executable': {
    project: bun,
    build: buildWithBun('--compile'),
    start: twice('"$RUN_FOLDER/main"'),
  },
  'a Bun bundle': {
    project: bun,
    build: buildWithBun('--target=bun'),
    start: twice('bun --no-install "$RUN_FOLDER/main"'),
  },
  Deno: { project: plain, start: twice('deno run --allow-all main.mjs') },
  pnpm: { project: { name: 'pnpm', packages: [], client: 'pnpm' }, start: twice('node main.mjs') },
  "Yarn's Plug'n'Play": {
    project: { name: 'yarn', packages: [], client: 'yarn' },
    build: 'test -f .pnp.cjs',
    start: twice('../clients/node_modules/.bin/yarn node main.mjs'),
  },
  'Jest without a DOM': inJest('node', /browser is undefined/),
  'Jest with jsdom': inJest('jsdom', /browser is .*jsdom/),
  'Jest with happy-dom': inJest('@happy-dom/jest-environment', /browser is .*HappyDOM/),
  'vitest without a DOM': inVitest('node', /browser is undefined/),
  'vitest with jsdom': inVitest('jsdom', /browser is .*jsdom/),
  'vitest with happy-dom': inVitest('happy-dom', /browser is .*HappyDOM/),
  'Vite 7': { ...vite, project: tools },
  'Vite 8': { ...vite, project: newTools },
  esbuild: {
    project: tools,
    build: `esbuild main.mjs --bundle --platform=node --format=esm --banner:js="${banner}" \
      --outfile="$RUN_FOLDER/main.mjs"`,
    start: twice('node "$RUN_FOLDER/main.mjs"'),
  },
  webpack: {
    project: tools,
    build: 'webpack ./main.mjs --mode production --target node --output-path "$RUN_FOLDER/out"',
    start: twice('node "$RUN_FOLDER/out/main.js"'),
  },
  'Next.js standalone': {
    project: next,
    build: 'next build && mv .next/standalone "$RUN_FOLDER/out"',
    start: twice('HOSTNAME=127.0.0.1 PORT=300$n node "$RUN_FOLDER/out/server.js"'),
  },
  "PM2's cluster mode": {
    project: tools,
    start: `pm2 start main.mjs --instances 2 --no-autorestart --merge-logs --log pm2.log &&
      tail -n +1 -F pm2.log`,
    shows: /cluster_mode/,
  },
  'msw 2': { ...msw, project: tools },
  'msw 3': { ...msw, project: newTools },
  'nock 14': { ...nock, project: tools },
  'nock 15': { ...nock, project: newTools },
  'global-agent 3': { ...globalAgent, project: tools },
  'global-agent 4': { ...globalAgent, project: newTools },
  HTTP_PROXY: {
    project: plain,
    start: twice(`HTTP_PROXY=${proxy} NODE_USE_ENV_PROXY=1 node intercepted.mjs`),
    shows: refused,
  },
  OpenTelemetry: {
    project: newTools,
    // The default detectors would ask the metadata servers of clouds.
    start: twice(`OTEL_NODE_RESOURCE_DETECTORS=none OTEL_TRACES_EXPORTER=console \
      OTEL_METRICS_EXPORTER=none OTEL_LOGS_EXPORTER=none \
      node --require @opentelemetry/auto-instrumentations-node/register intercepted.mjs`),
    shows: /traceId/,
  },
};

function twice(command: string): string {
  return `for n in 1 2; do ${command} & done`;
}

/** Jest has `import()` only with this flag. */
function inJest(environment: string, shows: RegExp): Host {
  const jest = 'node --experimental-vm-modules node_modules/.bin/jest';
  return {
    project: tools,
    start: twice(`${jest} --env ${environment}`),
    shows,
    isTestRunner: true,
  };
}

function inVitest(environment: string, shows: RegExp): Host {
  return {
    project: tools,
    start: twice(`vitest run --globals --environment ${environment}`),
    shows,
    isTestRunner: true,
  };
}
