/**
 * Only a process's exit frees its locks (rules 13.13 and 13.16). No lease expires in these cases.
 * The processes count as development, so no lock waits for rule 13.25.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, unlinkSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stallBootstrap } from '../../support/machine/exited-voters.ts';
import { type Holder, type Machine, settled } from '../../support/machine/machine.ts';
import { keepsLock } from '../../support/machine/unproven-ends.ts';
import { peerFilesIn } from '../../support/peer-files.ts';
import { until } from '../../support/until.ts';

export type MachineCases = Readonly<Record<string, (machine: Machine) => Promise<void>>>;

const secondMesh = 'Split brain: a peer bootstrapped a separate mesh';

export const ends: MachineCases = {
  async 'the kill of a member, and of the only voter, frees its lock'(machine) {
    const voter = await machine.start();
    await takeOver('a member', await machine.start(), voter);
    const last = await machine.start();
    await takeOver('the only voter', voter, last);
  },

  async 'an exit or an exception in a file operation frees the lock'(machine) {
    const voter = await machine.start();
    for (const how of ['exitInRead', 'crashInRead'] as const) {
      const holder = await machine.start();
      const token = await holder.ask('hold', how);
      await holder.end(how);
      assert((await voter.ask('hold', how)) > token);
    }
  },

  async 'the kill of one of three voters frees its lock'(machine) {
    const all = await Promise.all([machine.start(), machine.start(), machine.start()]);
    await settled(all);
    await takeOver('one of three voters', all[0], all[1]);
  },

  async 'after the kill of all, a new peer dials no old pipe, and leaves no file'(machine) {
    const all = await Promise.all([machine.start(), machine.start(), machine.start()]);
    const token = await all[0].ask('hold', 'x');
    const { file } = await all[0].ask('state');
    const pipe = pipeOf(file);
    const socket = connect(pipe);
    await once(socket, 'connect'); // so the name is right
    socket.destroy();
    await Promise.all(all.map((holder) => holder.end('kill')));
    let dials = 0;
    await once(createServer(() => dials++).listen(pipe), 'listening');
    const since = performance.now();
    const next = await machine.start();
    assert((await next.ask('hold', 'x')) > token);
    printTakeover('all, with the start of Node', since);
    await until('the old files are gone', async () => peerFilesIn(machine.folder).length === 1);
    await next.ask('release', 'x');
    await next.ask('close');
    assert.deepEqual([dials, peerFilesIn(machine.folder)], [0, []]);
  },

  async 'a lone start deletes the files of a crash loop before its bootstrap'(machine) {
    const program = `require('lockmesh').createPeer({ discover: process.argv[1] })
      .then(() => process.kill(process.pid, 'SIGKILL'))`;
    const args = ['-e', program, machine.folder];
    for (let count = 0; count < 3; count++) spawnSync(process.execPath, args);
    assert.equal(peerFilesIn(machine.folder).length, 1);
  },

  async 'a lock outlasts a bootstrap that a blocked process stalls'(machine) {
    assert.equal(await stallBootstrap(machine), 'kept');
  },

  'a blocked voter keeps its lock and its file': (machine) => blockVoter(machine),
  // So looks a peer in another container.
  'a voter without a pipe keeps its lock': (machine) => blockVoter(machine, 'without its pipe'),

  ...Object.fromEntries(
    ['a paused process', 'an ended thread', 'close() with unfinished work'].map((name) => [
      `${name} takes a lease`,
      async () => assert(await keepsLock(name)),
    ]),
  ),
};

function pipeOf(file: string): string {
  return `\\\\.\\pipe\\lockmesh-${basename(file)}`;
}

async function takeOver(role: string, holder: Holder, waiter: Holder): Promise<void> {
  const token = await holder.ask('hold', role);
  assert.equal(await waiter.ask('isFree', role), false);
  const since = performance.now();
  const [next] = await Promise.all([waiter.ask('hold', role), holder.end('kill')]);
  printTakeover(role, since);
  assert(next > token);
}

function printTakeover(role: string, since: number): void {
  console.log(`      ${((performance.now() - since) / 1_000).toFixed(2)} s to replace ${role}`);
}

async function blockVoter(machine: Machine, how?: 'without its pipe'): Promise<void> {
  const voter = await machine.start();
  const token = await voter.ask('hold', 'x');
  const { file, foundedAt } = await voter.ask('state');
  const member = await machine.start();
  const isSilent = async (): Promise<boolean> => {
    const state = await member.ask('state');
    assert.equal(state.foundedAt ?? foundedAt, foundedAt, secondMesh);
    assert.deepEqual(state.tokens, {}, secondMesh);
    return state.silent.includes(basename(file));
  };
  member.post('hold', 'x');
  voter.post('pause', how);
  await until('the voter is unresponsive', isSilent);
  // A blocked process accepts only four dials.
  for (let left = 4; left > 0; left--) connect(pipeOf(file)).on('error', () => {});
  await sleep(2_000); // time for a wrong founding
  await until('the voter is still unresponsive', isSilent);
  assert.throws(() => unlinkSync(file));
  assert(existsSync(file));
  voter.wake();
  assert.deepEqual((await voter.ask('state')).tokens, { x: token });
  const since = performance.now();
  await voter.end('kill');
  await until('the lock moves', async () => ((await member.ask('state')).tokens.x ?? 0) > token);
  printTakeover('the voter after its kill', since);
}
