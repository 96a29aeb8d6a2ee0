/** A service with a mistake that the simulation would hide does not pass silently. */

import nodeConsole from 'node:console';
import { expect, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { swarm } from '../../../src/sim/index.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

/** @returns the notices */
async function simulate(program, options = {}) {
  const warn = vi.spyOn(nodeConsole, 'warn').mockImplementation(() => {});
  await runSim({ seeds: 2, ...options }, async (sim) => {
    for (const node of sim.nodes) void node.run(program);
    await sim.sleep(3_000);
  });
  return warn.mock.calls.flat();
}

test.each([
  ['standalone', () => createPeer({ mesh: 'billing' })],
  ['leese', () => createPeer({ discover: '~/.locks', leese: 1 })],
  ['waiterMax', () => createPeer({ discover: '~/.locks', limits: { waiterMax: 1 } })],
  ['nextInvoice', ({ peer }) => peer.schedule('bill', 1_000, () => peer.nextInvoice())],
  ['poll', ({ peer }) => peer.singleton('inbox', () => peer.poll(), { per: 'always' })],
  [
    'non-zero',
    ({ peer, sleep }) => {
      return peer.withLock('x', () => sleep(900), { maxHold: 500 }).catch(() => process.exit(1));
    },
  ],
  [
    'ignored its signal',
    ({ peer, sleep }) => {
      const options = { maxHold: 200, retries: 1, retryDelay: 100 };
      peer.schedule('slow', 1_000, () => sleep(5_000), options);
    },
  ],
])('one notice mentions "%s"', async (text, program) => {
  expect(await simulate(program)).toEqual([expect.stringContaining(text)]);
});

test.each([
  [1, () => {}],
  [0, ({ request }) => request(() => {}).catch(() => {})],
])('aimed faults cause a notice only if no seed makes a request (%i)', async (count, program) => {
  const faults = swarm({ for: 1_000, kinds: [], resets: true });
  const notices = await simulate(program, { faults });
  expect(notices).toEqual(Array(count).fill(expect.stringContaining('no node made a request')));
});

const aimed = { faults: swarm({ for: 600_000, kinds: ['pause'], requests: true }) };
async function write({ request, sleep }) {
  await sleep(1);
  await request(() => {}).catch(() => {});
}

test.each([
  [1, { nodes: 2 }],
  [1, { nodes: 3, peer: { quorum: 'unanimous' } }],
  [0, { nodes: 3 }],
  [0, { nodes: ['a', 'b', { id: 'm', votes: false }] }],
  [0, { nodes: 2, discovery: { source: 'folder' } }],
])('there are %i notices that no node can take over with %j', async (count, options) => {
  const notices = await simulate(write, { ...aimed, ...options });
  expect(notices).toEqual(Array(count).fill(expect.stringContaining('no write is ever late')));
});

async function transfer(process) {
  for (const label of ['debit', 'credit']) await process.request(() => {}, label).catch(() => {});
}

test.each([
  [1, 'runs once without retries', '2 0 0 * * *', {}, transfer],
  [0, 'has retries', '2 0 0 * * *', { retries: 4 }, transfer],
  [0, 'runs often', 1_000, {}, transfer],
  [0, 'writes nothing', '2 0 0 * * *', {}, () => {}],
  [0, 'makes one write', '2 0 0 * * *', {}, write],
  [0, 'only waits while the service writes', '2 0 0 * * *', {}, ({ sleep }) => sleep(500)],
])('there are %i notices about a job that %s', async (count, _, when, options, work) => {
  const program = async (process) => {
    process.peer.schedule('payout', when, () => work(process), options);
    for (;;) await process.sleep(100).then(() => write(process));
  };
  const faults = swarm({ for: 1, kinds: [], resets: true });
  const notices = await simulate(program, { faults });
  expect(notices).toEqual(Array(count).fill(expect.stringContaining('"payout" ran only once')));
});

test.each([
  () => createPeer({ discover: process.env.NO_SUCH_VARIABLE }),
  () => createPeer({ ...optionsFromEnv({ mesh: 'billing' }, {}) }),
  () => createPeer(optionsFromEnv({}, { LOCKMESH_VOTERS: 'alone' })),
])('correct options %# cause no notice', async (program) => {
  expect(await simulate(program)).toEqual([]);
});

test.each([
  ['the mesh names "a" and "b"', ({ id }) => createPeer({ discover: '~/.locks', mesh: id })],
  ['exits with code 3 before any fault', () => process.exit(3)],
  ['exits with code 4 before any fault', () => Object.assign(process, { exitCode: 4 }).exit()],
  ['set process.exitCode to 5', () => void Object.assign(process, { exitCode: 5 })],
])('a run fails with: %s', async (text, program) => {
  const { exitCode } = process;
  await expect(simulate(program)).rejects.toThrow(text);
  expect(process.exitCode).toBe(exitCode);
});
