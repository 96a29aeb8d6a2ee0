/** Implements `lockmesh run`: holds a lock while a command runs. help.ts lists the guarantees. */

import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { constants } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { ConfigError } from '../../../peer/api/errors.ts';
import type { Lock } from '../../../peer/api/lock.ts';
import type { PeerOptions } from '../../../peer/api/options.ts';
import type { Peer } from '../../../peer/api/peer.ts';
import { printableName } from '../../../peer/api/printable.ts';
import { messageOf } from '../../../peer/api/thrown-values.ts';
import { nameOf } from '../../../peer/options/checks.ts';
import { directoryPathOf, isDirectoryPath } from '../../../peer/options/directory-path.ts';
import { unreachable } from '../../../protocol/model/assert.ts';
import { Failure } from '../failure.ts';
import { GuardedCommand, type Outcome } from './guarded-command.ts';
import { joinMesh } from './join-mesh.ts';
import { printNotice } from './notice.ts';
import { type RunFlags, readOptions, seeHelp } from './run-options.ts';
import { takeLock } from './take-lock.ts';

const stopSignals = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'] as const;
/** Signals forwarded to the command. Without a listener, each would terminate this process. */
const forwardedSignals = [...stopSignals, 'SIGUSR1', 'SIGUSR2'] as const;

/**
 * Window in which a repeated signal is dropped as a duplicate. npm forwards a signal that its whole
 * process group has already received, and many commands abort on a second one. A person takes
 * longer than this to press Ctrl-C again.
 */
const duplicateSignalMsMax = 200;

export async function run(name: string, words: readonly string[], flags: RunFlags): Promise<void> {
  const [file = '', ...args] = words;
  requireUsable(name);
  const options = readOptions(flags);
  const held = lockHeldValue(name, options);
  const command = new GuardedCommand();
  const wait = new AbortController();
  let lock: Lock | undefined;
  let peer: Peer | undefined;
  const received = listenToSignals((signal) => {
    if (lock !== undefined) command.forwardSignal(signal);
    else if (signal !== 'SIGWINCH') wait.abort(signal);
  });
  try {
    peer = await joinMesh(options);
    lock = await takeLock(peer, { ...flags, name, signal: wait.signal });
    wait.signal.throwIfAborted();
    // No LOCKMESH_ prefix, because optionsFromEnv() in the command would reject unknown variables.
    const env = { ...process.env, LOCK_TOKEN: String(lock.token), LOCK_HELD: held };
    process.exitCode = exitCodeOf(await command.run({ file, args, env }, lock, peer), file, lock);
  } catch (error) {
    const signal = forwardedSignals.find((each) => each === error);
    if (error instanceof ConfigError) throw new Failure('usage', error.message, seeHelp);
    if (signal === undefined) throw error;
    process.exitCode = 128 + constants.signals[signal];
  } finally {
    command.close();
    await lock?.release();
    await peer?.close();
  }
  // Re-raise SIGINT, because a shell stops its script only if the program died from that signal.
  if (received.has('SIGINT') && process.exitCode === 128 + constants.signals.SIGINT) {
    process.removeAllListeners('SIGINT').kill(process.pid, 'SIGINT');
  }
}

function requireUsable(name: string): void {
  if (process.platform === 'win32') {
    throw new Failure('usage', '"lockmesh run" requires Linux or macOS', 'On Windows, use WSL.');
  }
  try {
    nameOf(name);
  } catch (error) {
    throw new Failure('usage', messageOf(error), seeHelp);
  }
}

/**
 * Returns the command's `LOCK_HELD` value: the locks of enclosing `lockmesh run` processes, plus
 * this one. Throws if one of them already holds this lock, because waiting would deadlock.
 */
function lockHeldValue(name: string, { discover, mesh = 'lockmesh', voters }: PeerOptions): string {
  const text = typeof discover === 'string' ? discover : JSON.stringify(voters);
  const source = isDirectoryPath(text) ? resolveLinks(directoryPathOf(text)) : text;
  const key = JSON.stringify([source, mesh, name]);
  const mark = createHash('sha256').update(key).digest('hex').slice(0, 16);
  const outer = process.env.LOCK_HELD?.split(',') ?? [];
  if (!outer.includes(mark)) return [...outer, mark].join(',');
  const what = `An enclosing "lockmesh run" already holds the lock ${printableName(name)}`;
  const fix =
    'Remove the nested "lockmesh run" and call the command directly. If the enclosing run has ' +
    'already exited, unset the LOCK_HELD environment variable and try again.';
  throw new Failure('usage', what, fix);
}

/**
 * Resolves symlinks in the part of `path` that exists. The outermost `lockmesh run` may call this
 * before the discovery directory is created.
 */
function resolveLinks(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    if (path === dirname(path)) return path; // Node's permission model may deny even the root
    return join(resolveLinks(dirname(path)), basename(path));
  }
}

/**
 * Installs signal handlers. Returns a map, which the handlers keep updating, from each signal to
 * the time at which it was last passed to `onSignal`.
 */
function listenToSignals(onSignal: (signal: NodeJS.Signals) => void): ReadonlyMap<string, number> {
  const received = new Map<string, number>();
  for (const signal of [...forwardedSignals, 'SIGWINCH'] as const) {
    const asksToStop = stopSignals.some((each) => each === signal);
    process.on(signal, () => {
      const now = performance.now();
      if (asksToStop && now - (received.get(signal) ?? -Infinity) < duplicateSignalMsMax) return;
      received.set(signal, now);
      onSignal(signal);
    });
  }
  // Ignore Ctrl-Z, because a suspended peer loses its lock and delays the other peers.
  process.on('SIGTSTP', () =>
    printNotice('"lockmesh run" cannot be suspended. Press Ctrl-C to stop it.'),
  );
  return received;
}

function exitCodeOf(outcome: Outcome, file: string, lock: Lock): number {
  const check = 'Check how far the command got before you run it again.';
  switch (outcome.type) {
    case 'exited':
      return outcome.exitCode;
    case 'unstarted': {
      const what = `Cannot start ${printableName(file)}: ${outcome.code}`;
      if (outcome.code !== 'ENOENT')
        throw new Failure('not-executable', what, 'Check that the file is executable.');
      const fix =
        'Check the name of the command and your PATH. ' +
        "To run a shell command, use: -- sh -c 'COMMAND'";
      throw new Failure('not-found', what, fix);
    }
    case 'cut-short': {
      const { aborted, reason } = lock.signal;
      const why = aborted
        ? messageOf(reason).replace(/\. Stop the .*/, '')
        : `The lease on ${printableName(lock.name)} was not renewed in time`;
      throw new Failure('lost', `The command was terminated. ${why}`, check);
    }
    case 'unguarded':
      throw new Failure(
        'lost',
        'The command was terminated because its guard process exited',
        check,
      );
    default:
      return unreachable(outcome);
  }
}
