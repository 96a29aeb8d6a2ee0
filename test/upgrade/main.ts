/**
 * `npm run upgrade`: peers of the released version are replaced by today's, one after the other,
 * while all of them work; one is rolled back; then all are killed and start again. Also checks that
 * programs written for the released version work with today's.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { Crowd } from '../crowd/crowd.ts';
import type { Tallies } from '../crowd/messages.ts';
import { printTable } from '../crowd/table.ts';
import { freePorts } from '../harness/free-ports.ts';
import { projectRoot } from '../project-root.ts';
import { requirePrograms } from './programs.ts';
import { buildReleased, releasedCommit } from './released.ts';

/** How long all work together between two restarts. */
const workMs = 3_000;
/** A voter that restarts casts no vote for one lease. */
const lease = 3_000;
/** The wall clock after all have been killed. Only the state files keep the tokens rising. */
const clockBackMs = 600_000;

const startedAt = performance.now();
const voters = ['a', 'b', 'c'];
const all = [...voters, 'member'];
const stateFolder = mkdtempSync(join(tmpdir(), 'lockmesh-upgrade-'));
process.once('exit', () => rmSync(stateFolder, { recursive: true, force: true }));
const crowd = new Crowd();
const tallies: Tallies[] = [];
process.once('exit', () => void crowd.killAll());

try {
  say(`Building the released version, ${releasedCommit}`);
  const versions = { released: await buildReleased(), today: projectRoot() };
  say('Running its programs on the version of today');
  await requirePrograms(versions.released);
  await upgrade(versions);
  printTable(tallies);
  say(`ok: ${crowd.register.grants} grants`);
} catch (error) {
  console.error(`FAILED: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
await crowd.killAll();

type Versions = Readonly<Record<'released' | 'today', string>>;

async function upgrade(versions: Versions): Promise<void> {
  const ports = await freePorts(voters.length);
  const urls = voters.map((id, at) => [id, `ws://127.0.0.1:${ports[at]}`] as const);

  const start = (id: string, version: keyof Versions, clockBackMs = 0): void => {
    const at = all.indexOf(id);
    crowd.start({
      id,
      voters: Object.fromEntries(urls),
      port: ports[at] ?? null,
      stateFile: id === 'member' ? null : join(stateFolder, id),
      trace: null,
      lease,
      members: true,
      lockmesh: pathToFileURL(join(versions[version], 'dist/src/peer/index.js')).href,
      seed: at,
      callers: 6,
      isRough: false,
      clockBackMs,
    });
  };

  const replace = async (id: string, version: keyof Versions): Promise<void> => {
    say(`${id} restarts as ${version}`);
    crowd.restarting.add(id);
    tallies.push(await crowd.close(id));
    start(id, version);
    await crowd.tellAll('join');
    crowd.restarting.delete(id);
    await crowd.tell(id, 'work');
    await crowd.during(sleep(workMs));
    crowd.register.check();
  };

  say('All start as released');
  for (const id of all) start(id, 'released');
  await crowd.tellAll('join');
  await crowd.tellAll('work');
  await crowd.during(sleep(workMs));
  for (const id of all) await replace(id, 'today');
  await replace('b', 'released');
  await replace('b', 'today');

  say(`All are killed, and start with clocks set back by ${clockBackMs / 60_000} minutes`);
  await crowd.killAll();
  for (const id of all) start(id, 'today', clockBackMs);
  await crowd.tellAll('join');
  await crowd.tellAll('work');
  await crowd.during(sleep(workMs));
  tallies.push(...(await crowd.tellAll('rest')));
  for (const id of all) await crowd.tell(id, 'takeAll');
  crowd.register.check();
}

function say(what: string): void {
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
  console.log(`${seconds.padStart(6)} s  ${what}`);
}
