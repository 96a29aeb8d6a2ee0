/**
 * Short scripts that start together. Each takes one lock, and ends.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { projectRoot } from '../../test/support/project-root.ts';
import { releases, run, unpack } from '../../test/support/released.ts';
import type { Children } from '../children.ts';
import { clockMs } from '../clock.ts';
import { endedChildrenSeconds } from '../proc.ts';
import type { ScriptWay } from './names.ts';

interface ScriptFigures {
  /** From the first start until the last end. */
  readonly totalMs: number;
  /** Of all scripts together, Node included. */
  readonly cpuMs: number;
}

const script = fileURLToPath(new URL('./script.js', import.meta.url));
const scriptMsMax = 120_000;

let released: string | undefined;

/** Startup time depends on the bundle, so 0.3.0 is built by its own script. @returns its URL */
async function buildRelease(): Promise<string> {
  const folder = await unpack(
    releases.find(({ commit }) => commit === 'ff235ef4') ?? assert.fail(),
  );
  symlinkSync(join(projectRoot(), 'node_modules'), join(folder, 'node_modules'));
  await run(process.execPath, ['bundle.js'], folder);
  return pathToFileURL(join(folder, 'dist/package/index.cjs')).href;
}

export async function measureScripts(
  children: Children,
  way: ScriptWay,
  count: number,
): Promise<ScriptFigures> {
  const counter = join(children.folder, 'counter');
  writeFileSync(counter, '0');
  if (way === 'release') released ??= await buildRelease();
  const library = (way === 'release' && released) || 'lockmesh';
  const usedBefore = endedChildrenSeconds();
  const startedMs = clockMs();
  await Promise.all(Array.from({ length: count }, () => runScript(children, way, library)));
  const totalMs = clockMs() - startedMs;
  const counted = Number(readFileSync(counter, 'utf8'));
  if (counted !== count) throw new Error(`${count} scripts counted to ${counted} under the lock`);
  return { totalMs, cpuMs: 1_000 * (endedChildrenSeconds() - usedBefore) };
}

async function runScript(children: Children, way: ScriptWay, library: string): Promise<void> {
  const around = way === 'flock' ? ['flock', '--no-fork', join(children.folder, 'lock')] : [];
  const [program, ...args] = [...around, process.execPath, script, way, children.folder, library];
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'], timeout: scriptMsMax });
  children.add(child);
  const [[code, signal], errors] = await Promise.all([once(child, 'exit'), text(child.stderr)]);
  if (code === 0) return;
  throw new Error(`A script exited with ${signal ?? code}: ${errors.replaceAll('\n', ' ')}`);
}
