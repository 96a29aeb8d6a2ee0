/**
 * Runs the demo's scripted tour. Identical workers take turns holding one lock, while they are
 * scaled up, killed, paused, replaced and scaled down.
 */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeMs } from '../../../peer/api/words.ts';
import { hasSignals } from './children.ts';
import { monotonicMs } from './messages.ts';
import { bad, chapter, good, say, table, title } from './screen.ts';
import { lease, type Stage } from './stage.ts';

const startedAt = monotonicMs();
const words = hasSignals
  ? { kill: 'SIGKILL', pause: 'SIGSTOP', resume: 'SIGCONT', stop: 'SIGTERM' }
  : { kill: 'is killed', pause: 'is paused', resume: 'is resumed', stop: 'stops' };

/** Runs the tour once the first worker has started. Resolves to whether all checks passed. */
export async function runTour(stage: Stage): Promise<boolean> {
  await scaleUp(stage);
  await killVoter(stage, stage.voters[0] ?? '');
  const detectedLoss = await pauseHolder(stage, stage.names[1] ?? '');
  await roll(stage);
  await scaleDown(stage);
  return evaluate(stage, detectedLoss);
}

function writesWanted(stage: Stage): number {
  return stage.options.isWatched ? 1 : 50;
}

async function scaleUp(stage: Stage): Promise<void> {
  chapter('2  Three more instances start, and all four take turns holding the lock');
  await Promise.all([stage.start(), stage.start(), stage.start()]);
  stage.show(4);
  await Promise.all([stage.untilVoters(3), stage.untilWritten(writesWanted(stage))]);
  say('register', `writes: ${stage.writesLine()}`);
}

async function killVoter(stage: Stage, name: string): Promise<void> {
  chapter('3  A voter is killed while it holds the lock');
  await killHolder(stage, name);
  say('demo', 'This is development mode. In production, the lock moves only after its lease.');
  await stage.untilVoters(3);
}

export async function killHolder(stage: Stage, name: string): Promise<void> {
  await stage.makeHold(name);
  await sleep(300);
  const takenOver = stage.next('enter');
  const killedAt = monotonicMs();
  say(name, words.kill);
  const [{ from, seenAt, token }] = await Promise.all([takenOver, stage.end(name, 'SIGKILL')]);
  say(
    from,
    `holds the lock (token ${token}): ${good(`took over after ${describeMs(seenAt - killedAt)}`)}`,
  );
}

/**
 * Pauses the holder until its lease expires. Resolves to whether it detected the loss immediately
 * on resuming, and the register rejected its stale write.
 */
async function pauseHolder(stage: Stage, name: string): Promise<boolean> {
  chapter('4  The holder is paused until its lease expires');
  await stage.makeHold(name);
  await sleep(300);
  const takenOver = stage.next('enter');
  const pausedAt = stage.pause(name);
  say(name, words.pause);
  const { from, seenAt, token } = await takenOver;
  say(
    from,
    `holds the lock (token ${token}): ${good(`took over after ${describeMs(seenAt - pausedAt)}`)}`,
  );
  await sleep(Math.max(0, pausedAt + lease + 1_000 - monotonicMs()));
  const awake = stage.next('woke');
  const resumedAt = monotonicMs();
  stage.resume(name);
  say(name, `${words.resume} after ${describeMs(resumedAt - pausedAt)}`);
  const { at: wokeAt, held, abortedAt, reason, lateWriteTaken } = await awake;
  const hasDetectedLoss = !held && !lateWriteTaken && reason === 'ERR_LOCK_LOST';
  say(
    name,
    `wakes up ${describeMs(wokeAt - resumedAt)} later, and lock.held is ${shown(!held, held)}`,
  );
  say(name, `lock.signal is aborted with ${reason} after ${describeMs(abortedAt - resumedAt)}`);
  const fate = lateWriteTaken ? 'accepted' : 'rejected';
  say(
    'register',
    `${shown(!lateWriteTaken, fate)} a stale write from ${name}, which ignored lock.held`,
  );
  return hasDetectedLoss;
}

async function roll(stage: Stage): Promise<void> {
  chapter('5  A rolling update replaces all instances');
  for (const name of stage.names) {
    await stage.start();
    await stopHolder(stage, name);
  }
  await Promise.all([stage.untilVoters(3), stage.untilWritten(writesWanted(stage))]);
}

async function scaleDown(stage: Stage): Promise<void> {
  chapter('6  The service scales down to one instance');
  for (const name of stage.names.slice(0, -1)) await stopHolder(stage, name);
  await stage.untilVoters(1);
}

async function stopHolder(stage: Stage, name: string): Promise<void> {
  await stage.makeHold(name);
  const left = stage.next('leave', ({ from }) => from === name);
  const handoff = stage.next('enter');
  const stopped = stage.end(name, 'SIGTERM');
  say(name, `${words.stop}: finishes its work and closes its peer`);
  const [{ seenAt: leftAt }, { from, seenAt, token }] = await Promise.all([left, handoff]);
  say(
    from,
    `holds the lock (token ${token}): ${good(`handoff took ${describeMs(seenAt - leftAt)}`)}`,
  );
  await stopped;
}

function evaluate(stage: Stage, detectedLoss: boolean): boolean {
  chapter('What the register saw');
  stage.register.isFinal = true;
  const { visitors, violationCount: violations, log } = stage.register;
  const logFile = join(mkdtempSync(join(tmpdir(), 'lockmesh-demo-')), 'register.log');
  writeFileSync(logFile, log.join(''));
  const rows = visitors.map((each) => [each.who, each.pid, each.entered, each.wrote, each.refused]);
  table([['instance', 'process', 'grants', 'writes', 'rejected'], ...rows]);
  const enough = visitors.every(({ wrote }) => wrote >= writesWanted(stage));
  const refused = visitors.reduce((sum, visitor) => sum + visitor.refused, 0);
  say('register', `full access log: ${logFile}`);
  if (!enough)
    say('register', bad(`an instance made too few writes (minimum: ${writesWanted(stage)})`));
  const { lossCount } = stage;
  say(
    'demo',
    `locks lost: ${shown(lossCount === 1, `${lossCount}`)} (expected: 1, from the pause)`,
  );
  const isSafe = violations === 0 && enough && refused === 1 && lossCount === 1 && detectedLoss;
  const seen =
    violations === 0
      ? good('no overlapping holders, tokens always increased')
      : bad('see TROUBLE above');
  say('register', `${seen}; stale writes rejected: ${refused}`);
  title(`${isSafe ? 'Safe' : 'NOT SAFE'}. Finished in ${describeMs(monotonicMs() - startedAt)}`);
  return isSafe;
}

function shown(isGood: boolean, value: boolean | string): string {
  return isGood ? good(`${value}`) : bad(`${value}`);
}
