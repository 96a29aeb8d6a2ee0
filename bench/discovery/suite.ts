/**
 * The suite discovery: what a mesh with `discover` costs, as a member, in a folder, and by size.
 */

import { type Children, withChildren } from '../children.ts';
import { leaseMs } from '../clients/lock-client.ts';
import { clockMs } from '../clock.ts';
import type { DiscoveryFlags } from '../flags.ts';
import { freshPrefix } from '../measures/span.ts';
import type { Running } from '../running.ts';
import { mediansOf, type Raw } from '../scale/raw.ts';
import { measurePaced } from '../service/paced.ts';
import type { Stage } from '../stage.ts';
import { type Step, takeRound } from '../steps.ts';
import { missingFor, type Need, skippedLine, startClients } from '../systems.ts';
import { discoveryRatios, discoveryTables } from './figures.ts';
import { formMesh, runningOf, startInstances } from './instances.ts';
import { type Load, measureHandOver, measureSize } from './measures.ts';
import { type DiscoveryMeasure, type ScriptWay, scriptCounts } from './names.ts';
import { measureScripts } from './scripts.ts';
import { killFlock, killInMesh, killLockfile } from './takeovers.ts';

/** The content of the line of JSON. */
export interface DiscoverySummary {
  readonly ratios: Raw;
  readonly medians: Raw;
}

const fullLoad = { handOvers: 200, settleMs: 10_000, idleMs: 10_000, leaseMs };
/** A mesh on ports forms only after a lease. */
const quickLoad = { handOvers: 20, settleMs: 0, idleMs: 1_000, leaseMs: 1_000 };

export async function runDiscovery(
  { measures, pairs, quick, rounds: roundCount }: DiscoveryFlags,
  { say }: Stage,
): Promise<DiscoverySummary> {
  const load = { pairs, ...(quick ? quickLoad : fullLoad) };
  const ifThere = (need: Need, step: Step): readonly Step[] => {
    if (missingFor({ needs: [need] }).length === 0) return [step];
    if (measures.some((name) => step.name.startsWith(name))) say(skippedLine(step.name, [need]));
    return [];
  };
  const steps: Readonly<Record<DiscoveryMeasure, readonly Step[]>> = {
    member: [roleStep('voter', load), roleStep('member', load)],
    folder: [
      folderStep(load),
      warmStep(load, quick ? 200 : 20_000),
      ...ifThere('proper-lockfile', lockfileStep(load)),
    ],
    takeover: [
      ...[2, 4].flatMap((count) => [killStep('voter', count), killStep('member', count)]),
      ...ifThere('flock', freshStep('takeover.flock', killFlock)),
      ...ifThere('proper-lockfile', freshStep('takeover.proper-lockfile', killLockfile)),
    ],
    scripts: scriptCounts
      .filter((count) => !quick || count <= 20)
      .flatMap((count) => [
        ...ifThere('flock', scriptStep('flock', count)),
        ...ifThere('proper-lockfile', scriptStep('proper-lockfile', count)),
        scriptStep('close', count),
        scriptStep('exit', count),
      ]),
    mesh3: [sizeStep(3, load)],
    mesh30: [sizeStep(30, load)],
    mesh100: [sizeStep(100, load)],
  };
  const rounds: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    const taken = measures.filter((name) => round === 1 || name !== 'mesh100');
    const title = `discovery, round ${round} of ${roundCount}`;
    rounds.push(
      await takeRound(
        title,
        taken.flatMap((name) => steps[name]),
        say,
      ),
    );
  }
  if (quick) say('A quick run has a lease of 1 s, and its figures are unreliable.');
  for (const table of discoveryTables(rounds)) say(`\n${table}`);
  const medians = mediansOf(rounds);
  return { ratios: discoveryRatios(medians), medians };
}

function roleStep(role: 'voter' | 'member', { pairs, leaseMs }: Load): Step {
  return freshStep(`member.${role}`, async (children) => {
    const all = await startInstances(children, { count: 4, source: 'ports', leaseMs });
    const { voters, members } = await formMesh(all);
    const running = role === 'voter' ? runningOf(voters, members) : runningOf(members, voters);
    return measurePaced(running, { pairs, busy: false });
  });
}

function folderStep(load: Load): Step {
  return freshStep('folder.lockmesh', async (children) => {
    const spec = { count: 3, source: 'folder', leaseMs: load.leaseMs } as const;
    const { voters, readyMs } = await formMesh(await startInstances(children, spec));
    return { readyMs, ...(await measureFolder(runningOf(voters), load)) };
  });
}

/** The same after `count` locks, when V8 has optimized the code. */
function warmStep({ leaseMs, pairs }: Load, count: number): Step {
  return freshStep('folder.warm', async (children) => {
    const spec = { count: 3, source: 'folder', leaseMs } as const;
    const running = runningOf((await formMesh(await startInstances(children, spec))).voters);
    await running.clients[0]?.call('paced', {
      fromMs: clockMs(),
      everyMs: 1,
      count,
      prefix: freshPrefix(),
    });
    return measurePaced(running, { pairs, busy: false });
  });
}

function lockfileStep(load: Load): Step {
  return freshStep('folder.proper-lockfile', async (children) => {
    const setup = { type: 'lockfile', folder: children.folder } as const;
    return measureFolder(await startClients(children, setup, []), load);
  });
}

async function measureFolder(running: Running, load: Load): Promise<object> {
  const paced = await measurePaced(running, { pairs: load.pairs, busy: false });
  return { ...paced, ...(await measureHandOver(running, load)) };
}

function killStep(role: 'voter' | 'member', count: number): Step {
  return freshStep(`takeover.${role}-of-${count}`, (children) => killInMesh(children, role, count));
}

function scriptStep(way: ScriptWay, count: number): Step {
  return freshStep(`scripts.${count}.${way}`, (children) => measureScripts(children, way, count));
}

function sizeStep(count: number, load: Load): Step {
  return freshStep(`instances.${count}`, (children) => measureSize(children, count, load));
}

function freshStep(name: string, measure: (children: Children) => Promise<object>): Step {
  return { name, take: () => withChildren(measure) };
}
