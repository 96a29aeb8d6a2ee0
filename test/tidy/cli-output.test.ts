/**
 * The CLI output in the manual comes from real peers on a manual clock. To regenerate it, run
 * `npx vitest run test/tidy/cli-output.test.ts --update`.
 */

import { expect, test, vi } from 'vitest';
import { listJobs } from '../../src/tools/cli/jobs.ts';
import { listLocks, showLock } from '../../src/tools/cli/locks.ts';
import type { CommandResult } from '../../src/tools/cli/output.ts';
import { status } from '../../src/tools/cli/status.ts';
import { RemoteObserver } from '../../src/tools/observer/remote-observer.ts';
import { Service } from '../peer/discovery/mesh-world.ts';
import { urlOf } from '../support/manual-network.ts';
import { answered, observable } from '../support/observed-mesh.ts';
import { textOf } from '../support/sources.ts';
import type { World } from '../support/world.ts';

const discover = 'billing-peers:7400';
const secret = 'the secret of the mesh';

function connect(world: World, machine: string) {
  const runtime = world.runtime(`cli-${machine}`);
  const setup = { urls: [urlOf(machine)], runtime, secrets: [secret], timeoutMs: 4_000 };
  return answered(world, RemoteObserver.open(setup));
}

async function startMesh() {
  vi.stubEnv('TZ', 'UTC');
  const service = new Service({ allowSteal: true, discover, lease: 10_000, secret });
  const { world } = service;
  world.wallAtZero = Date.UTC(2026, 11, 27, 8, 59);
  const a = await service.start('web-a', {}, observable);
  const b = await service.start('web-b', {}, observable);
  const c = await service.start('web-c', {}, observable);
  await world.advance(30_000);
  return { service, world, a, b, c, observer: await connect(world, 'web-a') };
}

/**
 * Returns what a terminal shows, with IP addresses for the machines and a fixed process ID. A steal
 * takes no time on the manual clock, so it gets a duration from a run with real processes.
 */
async function outputOf(world: World, command: Promise<CommandResult>): Promise<string> {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const { lines } = await answered(world, command);
  const warnings = stderr.mock.calls.map(([text]) => text);
  stderr.mockRestore();
  return [...warnings, ...lines.map((line) => `${typeof line === 'string' ? line : line.text}\n`)]
    .join('')
    .replace(/web-(\w):/g, (_, letter) => `10.9.0.${'abcd'.indexOf(letter) + 1}:`)
    .replace(/^(Stole .* in) 0 ms/m, '$1 62 ms')
    .replaceAll(`process ${process.pid}`, 'process 32239');
}

async function lockOutputs(): Promise<Record<string, string>> {
  const { world, a, b, c, observer } = await startMesh();
  const name = 'import:catalog';
  await world.run(c.acquire(name));
  for (const peer of [b, c]) {
    await world.run(peer.acquire('prices', { mode: 'shared' }));
    await world.run(peer.semaphore('smtp', 5).acquire());
  }
  await world.advance(3_000);
  void b.elect('scheduler').run(() => new Promise(() => {}));
  for (const peer of [b, a]) {
    void peer.acquire(name);
    await world.advance(5_500);
  }
  const fullStatus = await outputOf(world, status(observer));
  return {
    status: fullStatus.replace(/^ADDRESS.*/ms, '…\n'),
    locks: await outputOf(world, listLocks(observer, {})),
    [`locks ${name}`]: await outputOf(world, showLock(observer, name)),
  };
}

async function jobsOutput(): Promise<string> {
  const { world, a, b, c, observer } = await startMesh();
  const clock = world.runtime('clock');
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
  const fail = () => sleep(1_300).then(() => Promise.reject(new Error('The database is down')));
  const mail = b.schedule('send-mail', '* * * * *', () => sleep(42));
  a.schedule('report', '0 * * * *', fail, { retries: 2 });
  a.schedule('invoices', '0 23 * * *', () => {});
  c.schedule('import', '0 */3 * * *', () => sleep(3_600_000));
  await world.advance(40_000);
  await world.run(mail.stop(), 120_000);
  return await outputOf(world, listJobs(observer, {}));
}

test('operating.md quotes what each command prints', async () => {
  const outputs = new Map(Object.entries({ ...(await lockOutputs()), jobs: await jobsOutput() }));
  const quote = /^\$ npx lockmesh (.+)\n[^`]*/gm;
  const page = textOf('docs/operating.md');
  expect([...page.matchAll(quote)].map(([, command]) => command)).toEqual([...outputs.keys()]);
  const printed = page.replace(quote, (_, args) => `$ npx lockmesh ${args}\n${outputs.get(args)}`);
  await expect(printed).toMatchFileSnapshot('../../docs/operating.md');
});
