/**
 * The mesh continues without a frozen process, but the dashboard and the CLI must still show it.
 */

import { resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { doctor } from '../../../../src/tools/cli/doctor.ts';
import { status } from '../../../../src/tools/cli/status.ts';
import { type MeshView, observePeer } from '../../../../src/tools/observer/index.ts';
import { History } from '../../../../src/tools/page/history.ts';
import { describeMesh } from '../../../../src/tools/page/overview.ts';
import { Running, run } from '../../../support/command.ts';
import { eventually } from '../../../support/eventually.ts';
import { startPeer, untilSettled } from '../../../support/real-peers.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const lease = 4_000;

async function pageOf(view: MeshView) {
  const [report, locks] = await Promise.all([view.report(), view.locks()]);
  return describeMesh(report, locks, new History());
}

test('each peer reports a frozen third instance until it resumes', async () => {
  const discover = temporaryFolder();
  const peers = [await startPeer({ discover, lease }), await startPeer({ discover, lease })];
  const views = peers.map((peer) => observePeer(peer));
  const code = `require(process.argv[1]).createPeer(${JSON.stringify({ discover, lease })})`;
  const { child } = new Running(
    process.execPath,
    ['-e', code, resolve('dist/package/index.cjs')],
    {},
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  const untilHealthy = () => {
    const healthy = { health: 'good', votes: expect.stringContaining('3 of 3') };
    return eventually(async () => {
      expect(await Promise.all(views.map(pageOf))).toMatchObject([healthy, healthy]);
    });
  };
  await untilHealthy();

  child.kill('SIGSTOP');
  await untilSettled(peers);
  const votes = '1 listed instance is not participating.';
  for (const view of views) expect(await pageOf(view)).toMatchObject({ health: 'warning', votes });
  for (const view of views) {
    await eventually(async () => {
      const { discovery, faults } = await pageOf(view);
      expect(faults).toContainEqual(expect.objectContaining({ code: 'silent-address' }));
      expect(discovery?.addresses[0]?.result).toBe('silent');
    });
    const { exitCode, lines } = await status(view);
    expect([exitCode, lines[0]]).toMatchObject([0, { text: expect.stringContaining(votes) }]);
    expect(JSON.stringify((await doctor(view)).lines)).toContain('2 of 3 peers responded');
  }
  const { stdout } = await run(['doctor', '--discover', discover]);
  expect(stdout).toContain('2 of 3 peers responded');
  expect(stdout).toContain(`pid ${child.pid}`);
  expect(stdout.match(/Could not reach a peer/g)).toHaveLength(1);
  expect(stdout).not.toMatch(/✓ (Secrets|No peer has paused)/);

  child.kill('SIGCONT');
  await untilHealthy();
}, 180_000);

test('status shows the PID of a frozen member', async () => {
  const options = { discover: temporaryFolder(), lease: 30_000 };
  const voter = await startPeer(options);
  await voter.ready();
  const code = `require(process.argv[1]).createPeer(${JSON.stringify(options)})`;
  const { child } = new Running(
    process.execPath,
    ['-e', code, resolve('dist/package/index.cjs')],
    {},
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  await eventually(() => {
    const { discovery, members } = voter.status();
    expect(discovery?.addresses).toContainEqual(expect.objectContaining({ detail: members[0] }));
    expect(members).toHaveLength(1);
  });

  child.kill('SIGSTOP');
  const { stdout } = await run(['status', '--discover', options.discover]);
  expect(stdout).toMatch(new RegExp(` member +\\? +\\? +${child.pid}\n`));
});
