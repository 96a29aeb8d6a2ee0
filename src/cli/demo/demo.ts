/**
 * `lockmesh demo`: three peers take turns at one lock. The holder is killed, paused beyond its
 * lease, and stopped cleanly. The exit code is 0 only if the register, a separate process, saw no
 * overlap and no decreasing token.
 */

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Failure, messageOf } from '../failure.ts';
import type { OutputFlags } from '../output.ts';
import { endAll, freePorts, isFree, killAll, trouble } from './children.ts';
import { moment } from './messages.ts';
import { bad, chapter, duration, good, say, switchToJson, table, title } from './screen.ts';
import { type Id, ids, lease, Stage } from './stage.ts';

export interface DemoFlags extends OutputFlags {
  readonly once?: true;
  readonly port?: number;
  readonly verbose?: true;
}

const startedAt = moment();
const defaultPort = 7480;
const storyMsMax = 90_000;

export async function demo(flags: DemoFlags): Promise<void> {
  if (flags.json) switchToJson();
  const pagePort = flags.once ? null : await choosePort(flags.port);
  process.once('exit', killAll);
  const interrupted = new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, resolve);
  });
  void interrupted.then(endAll).then(() => process.exit());
  const stage = new Stage({
    logFile: join(mkdtempSync(join(tmpdir(), 'lockmesh-demo-')), 'register.log'),
    verbose: flags.verbose === true,
    pagePort,
  });
  process.exitCode = 130; // until there is a verdict
  try {
    await play(stage);
  } catch (error) {
    const what = `The demo failed: ${messageOf(error)}`;
    throw new Failure('failed', what, 'Run it again with --verbose.');
  } finally {
    await endAll();
  }
}

async function play(stage: Stage): Promise<void> {
  const watchdog = sleep(storyMsMax, null, { ref: false }).then(() => {
    throw new Error(`there is no verdict after ${storyMsMax / 1_000} s`);
  });
  const isSafe = await Promise.race([run(stage), watchdog]);
  process.exitCode = isSafe ? 0 : 1;
  if (isSafe && stage.options.pagePort !== null) await keepRunning(stage);
}

async function choosePort(wanted: number | undefined): Promise<number> {
  if (await isFree(wanted ?? defaultPort)) return wanted ?? defaultPort;
  const [other] = wanted === undefined ? await freePorts(1) : [];
  if (other !== undefined) return other;
  throw new Failure('usage', `Cannot listen on port ${wanted}`, 'Give another --port.');
}

/** Spares `a`, which serves the page. Prints little, so that the commands stay on the screen. */
async function keepRunning(stage: Stage): Promise<never> {
  await stage.start('b');
  say('b', `started again as process ${stage.worker('b').pid}`);
  sayPage(stage);
  say(
    'demo',
    'import:catalog hangs. To see and free it, run in a second terminal, in this folder:',
  );
  say(
    'demo',
    `  export LOCKMESH_URL=ws://127.0.0.1:${stage.ports[0]} LOCKMESH_SECRET=${stage.secret}`,
  );
  say('demo', '  npx lockmesh locks import:catalog');
  say('demo', 'A holder is killed about every 20 s. Ctrl-C ends the demo.');
  for (let id: Id = 'c'; ; id = id === 'c' ? 'b' : 'c') {
    await stage.stays(id);
    const takenOver = stage.next('entered');
    const killedAt = moment();
    const [{ at }] = await Promise.all([takenOver, stage.worker(id).end('SIGKILL')]);
    await stage.start(id);
    const restart = `started again as process ${stage.worker(id).pid}`;
    say(id, `SIGKILL: ${good(`taken over after ${duration(at - killedAt)}`)}, ${restart}`);
    await Promise.race([sleep(15_000, null, { ref: false }), trouble]);
  }
}

function sayPage({ options: { pagePort } }: Stage): void {
  if (pagePort !== null) say('demo', `Open the page: ${good(`http://127.0.0.1:${pagePort}`)}`);
}

function writesWanted(stage: Stage): number {
  return stage.options.pagePort === null ? 50 : 2;
}

async function run(stage: Stage): Promise<boolean> {
  title(`lockmesh: three peers, one lock, no server. The lease is ${lease / 1_000} s`);
  await stage.open();
  sayPage(stage);
  say('register', `process ${stage.registerPid}; takes writes with the greatest token only`);
  for (const [index, id] of ids.entries()) {
    say(id, `process ${stage.worker(id).pid}, listens on 127.0.0.1:${stage.ports[index]}`);
  }
  await takeTurns(stage);
  await killHolder(stage, 'b');
  const wokeWell = await pauseHolder(stage, 'c');
  await stopHolder(stage, 'b');
  return judge(stage, wokeWell);
}

async function takeTurns(stage: Stage): Promise<void> {
  chapter('1  They take turns');
  stage.show(Math.min(8, writesWanted(stage) * ids.length));
  await stage.untilWritten(writesWanted(stage));
  say('register', `writes: ${stage.writesLine()}`);
}

async function killHolder(stage: Stage, id: Id): Promise<void> {
  chapter('2  The holder is killed');
  await stage.stays(id);
  await sleep(300);
  const takenOver = stage.next('entered');
  const killedAt = moment();
  await stage.worker(id).end('SIGKILL');
  say(id, 'SIGKILL');
  const { who, at, token } = await takenOver;
  say(who, `holds, token ${token}: ${good(`taken over after ${duration(at - killedAt)}`)}`);
  const restartedAt = moment();
  await stage.start(id);
  const pid = stage.worker(id).pid;
  say(id, `started again as process ${pid}, ready after ${duration(moment() - restartedAt)}`);
  await stage.untilWritten(writesWanted(stage), [id]);
  say('register', `writes by the present processes: ${stage.writesLine()}`);
}

/** Whether the holder, on waking, knew at once that it had lost. */
async function pauseHolder(stage: Stage, id: Id): Promise<boolean> {
  chapter('3  The holder is paused beyond its lease');
  await stage.stays(id);
  await sleep(300);
  const takenOver = stage.next('entered');
  const pausedAt = stage.pause(id);
  say(id, 'SIGSTOP');
  const { who, at, token } = await takenOver;
  say(who, `holds, token ${token}: ${good(`taken over after ${duration(at - pausedAt)}`)}`);
  await sleep(Math.max(0, pausedAt + lease + 1_000 - moment()));
  const awake = stage.next('woke');
  const resumedAt = moment();
  stage.worker(id).resume();
  say(id, `SIGCONT after ${duration(resumedAt - pausedAt)}`);
  const { at: wokeAt, held, abortedAt, reason, lateWriteTaken } = await awake;
  const isWell = !held && !lateWriteTaken && reason === 'ERR_LOCK_LOST';
  say(id, `awake after ${duration(wokeAt - resumedAt)}, and lock.held is ${shown(!held, held)}`);
  say(id, `lock.signal aborts after ${duration(abortedAt - resumedAt)}, with ${reason}`);
  const fate = lateWriteTaken ? 'taken' : 'refused';
  say('register', `a late write of ${id}, made without looking: ${shown(!lateWriteTaken, fate)}`);
  return isWell;
}

async function stopHolder(stage: Stage, id: Id): Promise<void> {
  chapter('4  The holder is stopped cleanly');
  await stage.stays(id);
  await sleep(300);
  const left = stage.next('left');
  const handedOver = stage.next('entered');
  const stopped = stage.worker(id).end('SIGTERM');
  say(id, 'SIGTERM: leaves the register, and its peer closes');
  const [{ at: leftAt }, { at, who, token }] = await Promise.all([left, handedOver]);
  say(who, `holds, token ${token}: ${good(`handed over in ${duration(at - leftAt)}`)}`);
  await stopped;
}

async function judge(stage: Stage, wokeWell: boolean): Promise<boolean> {
  chapter('What the register saw');
  const { visitors, troubles } = await stage.report();
  const rows = visitors
    .toSorted((one, other) => one.who.localeCompare(other.who) || one.pid - other.pid)
    .map(({ who, pid, entered, wrote, refused }) => [who, pid, entered, wrote, refused]);
  table([['peer', 'process', 'entered', 'wrote', 'refused'], ...rows]);
  const enough = visitors.every(({ wrote }) => wrote >= writesWanted(stage));
  const refused = visitors.reduce((sum, visitor) => sum + visitor.refused, 0);
  say('register', `every enter and leave: ${stage.options.logFile}`);
  if (!enough) say('register', bad(`a process wrote fewer than ${writesWanted(stage)} times`));
  const isSafe = troubles === 0 && enough && refused === 1 && wokeWell;
  const seen = troubles === 0 ? good('no overlap, no token went back') : bad('see TROUBLE above');
  say('register', `${seen}; late writes refused: ${refused}`);
  title(`${isSafe ? 'Safe' : 'NOT SAFE'}, in ${duration(moment() - startedAt)}`);
  return isSafe;
}

function shown(isGood: boolean, value: boolean | string): string {
  return isGood ? good(`${value}`) : bad(`${value}`);
}
