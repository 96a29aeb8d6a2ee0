/**
 * Implements `lockmesh demo`: identical processes find each other in single-host mode, and take
 * turns holding one lock. The exit code is 0 only if the register (the store that the lock
 * protects) saw no overlapping holders and no decreasing token.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { messageOf } from '../../../peer/api/thrown-values.ts';
import { createObserver } from '../../observer/index.ts';
import { pageHandler } from '../../page/handler.ts';
import { Failure } from '../failure.ts';
import type { OutputFlags } from '../output.ts';
import { endAll, killAll, workerFailure } from './children.ts';
import { chapter, good, say, switchToJson, title } from './screen.ts';
import { lease, Stage } from './stage.ts';
import { killHolder, runTour } from './tour.ts';

export interface DemoFlags extends OutputFlags {
  readonly once?: true;
  readonly port?: number;
  readonly verbose?: true;
}

const defaultPort = 7480;
const tourMsMax = 120_000;

/** Maximum length of the temp directory's path. Socket paths must be short, except on Windows. */
const tmpdirBytesMax = process.platform === 'win32' ? Infinity : 60;

export async function demo(flags: DemoFlags): Promise<void> {
  if (flags.json) switchToJson();
  const server = flags.once ? null : await listen(flags.port);
  const isShort = Buffer.byteLength(tmpdir()) <= tmpdirBytesMax;
  const directory = mkdtempSync(join(isShort ? tmpdir() : '/tmp', 'lockmesh-'));
  process.once('exit', () => {
    killAll();
    // Retry, because on Windows a killed worker keeps its file open for a moment.
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  const interrupted = new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, resolve);
  });
  void interrupted.then(endAll).then(() => process.exit());
  const stage = new Stage({
    verbose: flags.verbose === true,
    directory,
    isWatched: server !== null,
  });
  process.exitCode = 130; // applies if the demo is interrupted before it has a result
  try {
    await play(stage, server);
  } catch (error) {
    const what = `The demo failed: ${messageOf(error)}`;
    throw new Failure('failed', what, 'Run it again with --verbose.');
  } finally {
    server?.close().closeAllConnections();
    await endAll();
  }
}

async function listen(wanted: number | undefined): Promise<Server> {
  for (const port of wanted === undefined ? [defaultPort, 0] : [wanted]) {
    const server = createServer().listen(port, '127.0.0.1');
    if (await once(server, 'listening').catch(() => null)) return server;
  }
  throw new Failure(
    'usage',
    `Cannot listen on port ${wanted ?? defaultPort}`,
    'Use a different --port.',
  );
}

async function play(stage: Stage, server: Server | null): Promise<void> {
  const watchdog = sleep(tourMsMax, null, { ref: false }).then(() => {
    throw new Error(`it did not finish within ${tourMsMax / 1_000} s`);
  });
  const isSafe = await Promise.race([run(stage, server), watchdog]);
  process.exitCode = isSafe ? 0 : 1;
  if (isSafe && server !== null) await keepRunning(stage, server);
}

async function run(stage: Stage, server: Server | null): Promise<boolean> {
  const { directory } = stage.options;
  title(
    `lockmesh: instances share one lock as they join and leave. The lease is ${lease / 1_000} s`,
  );
  say('register', `A shared store that rejects stale fencing tokens (process ${process.pid})`);
  say('demo', `Each instance calls createPeer({ discover: ${inspect(directory)} })`);
  chapter('1  One instance starts and bootstraps a mesh');
  await stage.start();
  await stage.untilVoters(1);
  if (server !== null) {
    // The tour replaces every instance, so the main process serves the dashboard.
    const observer = await createObserver({ discover: directory });
    const page = pageHandler(observer, { trustLoopback: true });
    server.on('request', page).once('close', () => observer.close());
    printDashboardUrl(server);
  }
  return runTour(stage);
}

/** Keeps a mesh running after the tour. Prints little, so the suggested commands stay visible. */
async function keepRunning(stage: Stage, server: Server): Promise<never> {
  await Promise.all([stage.start(), stage.start(), stage.start()]);
  await stage.untilVoters(3);
  printDashboardUrl(server);
  say('demo', 'The import:catalog lock is stuck. To investigate, run this in a second terminal:');
  for (const line of setEnvCommands(stage.options.directory)) say('demo', `  ${line}`);
  say('demo', '  npx lockmesh locks import:catalog');
  say('demo', 'A holder is killed about every 20 s. Press Ctrl-C to exit.');
  for (;;) {
    // Spare the oldest instance, because it holds import:catalog.
    await killHolder(stage, stage.names[1] ?? '');
    await stage.start();
    await Promise.race([sleep(15_000, null, { ref: false }), workerFailure]);
  }
}

function setEnvCommands(directory: string): readonly string[] {
  if (process.platform === 'win32') {
    return [
      `in cmd:        set "LOCKMESH_DISCOVER=${directory}"`,
      `in PowerShell: $env:LOCKMESH_DISCOVER = '${directory.replaceAll("'", "''")}'`,
    ];
  }
  const word = /^[\w./-]+$/.test(directory) ? directory : `'${directory.replaceAll("'", "'\\''")}'`;
  return [`export LOCKMESH_DISCOVER=${word}`];
}

function printDashboardUrl(server: Server): void {
  const { port } = server.address() as AddressInfo;
  say('demo', `Open the dashboard: ${good(`http://127.0.0.1:${port}`)}`);
}
