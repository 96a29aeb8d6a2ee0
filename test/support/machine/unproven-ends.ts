/**
 * Cases in which a holder's work may still be running, so its locks must not be freed (rule 13.16).
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { until } from '../until.ts';
import type { HolderCalls } from './holder-program.ts';
import { type Holder, Machine } from './machine.ts';

/** Lets a member take the lock `x`, and then lose its link. */
type Case = (machine: Machine) => Promise<void>;

export const unprovenEnds: Readonly<Record<string, Case>> = {
  'a paused process': paused(undefined, 'accepts'),
  'a full backlog': paused('with a full backlog', 'EAGAIN'),
  'a full backlog on macOS': paused('with a full backlog', 'EAGAIN'),
  'a deleted file': paused('without its file', 'ENOENT'),
  'an ended thread': async (machine) => {
    const holder = await machine.start({}, 'thread');
    await holder.ask('hold', 'x');
    // A thread that is terminated while it opens its token floor leaves that file open in this
    // process, and Windows then cannot remove the directory.
    const floor = join(machine.folder, 'token-floor');
    await until(
      'the floor is saved',
      async () => existsSync(floor) && readdirSync(floor).length > 0,
    );
    await holder.ask('state');
    await holder.end('kill');
  },
  'a killed lockmesh run': async (machine) => (await machine.run('x')).end('kill'),
  'an exit with a marked socket file': async (machine) => {
    const holder = await machine.start();
    // A closed peer leaves this mode if it cannot delete its file.
    chmodSync((await holder.ask('state')).file, 0o700);
    await holdAndEnd(holder, 'exit');
  },
  'an exit, before its proof': async (machine) => {
    await holdAndEnd(await machine.start({ discoveryDelay: 60_000 }), 'exit');
  },
  'an exit with an abort listener that releases': async (machine) => {
    const holder = await machine.start({ discoveryDelay: 60_000 });
    await holder.ask('hold', 'x');
    await holder.ask('onAbort', 'x', 'release');
    await holder.end('exit');
  },
  'an exception, before its proof': async (machine) => {
    await holdAndEnd(await machine.start({ discoveryDelay: 60_000 }), 'crash');
  },
  'close() with unfinished work': async (machine) => {
    const holder = await machine.start();
    await holder.ask('work', 'x');
    await holder.ask('close');
  },
  'a long discoveryDelay': async (machine) => {
    await holdAndEnd(await machine.start({ discoveryDelay: 60_000 }), 'kill');
  },
};

/**
 * After the case, another holder is killed. When the voter has taken over that later lock, it has
 * had the time to take over `x`, too.
 */
export async function keepsLock(name: string): Promise<boolean> {
  await using machine = new Machine();
  if (name.endsWith('on macOS')) machine.system = 'macOS';
  const voter = await machine.start();
  await (unprovenEnds[name] ?? assert.fail(`No case is named ${name}`))(machine);
  await until('the link has closed', async () => (await voter.ask('state')).members === 0);
  const witness = await machine.start();
  await witness.ask('hold', 'y');
  await witness.end('kill');
  await voter.ask('hold', 'y');
  return !(await voter.ask('isFree', 'x'));
}

function paused(how: Parameters<HolderCalls['pause']>[0], expected: string): Case {
  return async (machine) => {
    const holder = await machine.start();
    await holder.ask('hold', 'x');
    const { file } = await holder.ask('state');
    holder.post('pause', how);
    if (process.platform === 'win32') return; // its file is no socket
    await until(`a dial gives ${expected}`, async () => (await dial(file)) === expected);
  };
}

async function holdAndEnd(holder: Holder, how: Parameters<Holder['end']>[0]): Promise<void> {
  await holder.ask('hold', 'x');
  await holder.end(how);
}

function dial(file: string): Promise<string> {
  const socket = connect(file);
  return once(socket, 'connect')
    .then(
      () => 'accepts',
      ({ code }) => code,
    )
    .finally(() => socket.destroy());
}
