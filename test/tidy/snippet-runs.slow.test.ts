/** Runs the manual's code blocks. api-examples.slow.test.ts runs those of the API reference. */

import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { startPostgres } from '../support/postgres.ts';
import { root } from '../support/sources.ts';
import { inFolder, runCode, runInMesh } from './example-runs.ts';
import { inLanguage } from './manual-snippets.ts';

/** Saves a file where it can import lockmesh, and runs Node there. */
function runNode(file: string, code: string, args = [file], variables = {}) {
  mkdirSync(join(root, 'dist/snippets'), { recursive: true });
  const cwd = mkdtempSync(join(root, 'dist/snippets/run-'));
  const locks = mkdtempSync('/tmp/lockmesh-');
  onTestFinished(() => {
    for (const folder of [cwd, locks]) rmSync(folder, { recursive: true });
  });
  writeFileSync(join(cwd, file), code);
  const env = { LOCKMESH_DISCOVER: locks, NO_COLOR: '1', ...variables };
  const options = { cwd, env, timeout: 55_000 };
  return promisify(execFile)(process.execPath, args, options);
}

/** The first pattern that matches a TypeScript block selects the test that runs it. */
const kinds = Object.entries({
  // test/system/recipes runs these with the real packages, and with work that can fail.
  recipes: /'(fastify|prom-client)'|INTO billed|const run =|runOnce/,
  // recipes/deploy.slow.test.ts crashes a process that has this handler.
  crash: /uncaughtException/,
  // recipes/client-worker.long.test.ts runs this with a client that can fail.
  client: /createClient/,
  // recipes/customer-jobs.slow.test.ts runs this through a rolling update and a crash.
  customers: /listCustomers/,
  // recipes/streams.long.test.ts serves these to slow and disconnecting clients.
  stream: /function chat\(/,
  unit: /'vitest'/,
  program: /\b(createPeer|runSim)\(/,
  page: /peer\.page\(/,
  election: /election\.run\(/,
  call: /./,
});

function blocksOf(kind: string) {
  const found = inLanguage('ts').filter(({ code }) => {
    return kinds.find(([, pattern]) => pattern.test(code))?.[0] === kind;
  });
  expect(found).not.toEqual([]);
  return found;
}

test.each(blocksOf('program'))('$path:$line runs and exits on its own', async ({ code }) => {
  const compilerOptions = { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 };
  const { outputText } = ts.transpileModule(code, { compilerOptions });
  expect((await runNode('main.mjs', outputText)).stderr).toBe('');
});

test.each(blocksOf('unit'))('$path:$line passes', ({ code }) => runCode(code));

test.concurrent.each(blocksOf('call'))('$path:$line works on three instances', ({ code }) => {
  return runInMesh(code, inFolder);
});

test.each(blocksOf('election'))('$path:$line lets three instances lead in turn', ({ code }) => {
  const work = 'let hasLed = false; const work = () => { hasLed = true; void peer.close(); };';
  return runInMesh(`${work}\n${code}console.log(hasLed); // => true`, inFolder);
});

test.each(blocksOf('page'))('$path:$line serves the dashboard', ({ code }) => {
  const serve = code
    .replace('\ncreateServer', '\nconst server = createServer')
    .replace('process.env.DASHBOARD_PASSWORD', "'for the page'");
  const visit = `const headers = { authorization: 'Basic ' + btoa('me:for the page') };
    const { status } = await fetch('http://127.0.0.1:7480', { headers });
    server.close().closeAllConnections();
    console.log(status); // => 200`;
  return runInMesh((serve + visit).replaceAll('7480', '8080'), inFolder);
});

test.each(['the fence', 'the unique index'])(
  'the vitest example passes, and fails without %s',
  async (mark) => {
    const blocks = inLanguage('js').map(({ code }) => code);
    const [imports = ''] = blocks.find((it) => it.includes('// the fence'))?.split('\n\n') ?? [];
    const block = blocks.find((it) => it.includes(`// ${mark}`)) ?? '';
    const code = `${imports}\n${block.replace(imports, '')}`;
    const config = join(root, 'examples/simulate-vitest/vitest.config.ts');
    const args = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--root=.', '-c', config];
    expect((await runNode('example.test.mjs', code, args)).stdout).toContain('1 passed');
    const careless = runNode('example.test.mjs', code.replace(RegExp(`.*// ${mark}\n`), ''), args);
    await expect(careless).rejects.toThrow('To reproduce: LOCKMESH_SIM_REPLAY=');
  },
);

test('the test of an unchanged service passes in the billing example', async () => {
  const { code } = inLanguage('js').find((it) => it.code.includes('sim.postgres'));
  const server = await startPostgres();
  onTestFinished(server.stop);
  const env = { TEST_DATABASE_URL: server.url };
  const example = pathToFileURL(join(root, 'examples/billing/test/'));
  const placed = code.replace(/'(?=\.\.?\/)/g, `'${example}`).replace('seeds: 10', 'seeds: 1');
  const config = join(root, 'examples/simulate-vitest/vitest.config.ts');
  const args = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--root=.', '-c', config];
  expect((await runNode('billing.test.mjs', placed, args, env)).stdout).toContain('1 passed');
});
