/** Runs the user's command under a guard process, and stops the command before the lock is lost. */

import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lock } from '../../../peer/api/lock.ts';
import type { Peer } from '../../../peer/api/peer.ts';
import type {
  GuardMessage,
  GuardRequest,
  GuardResult,
  Program,
  SignalDeadlines,
} from './messages.ts';
import { printNotice } from './notice.ts';
import { blockUntilEnded, killAll } from './processes.ts';

/**
 * The bundled source of guard.ts, injected by scripts/bundle.js. The guard receives it as its first
 * message, because a new process may be unable to read the package: Yarn keeps it in a zip file.
 */
declare const GUARD_SCRIPT: string;
const loader = "process.once('message', (script) => vm.runInThisContext(script))";

/**
 * Fractions of the lease: how long before the lock's deadline the guard sends SIGTERM and SIGKILL,
 * and how often those times are renewed. A healthy holder always has at least three quarters of its
 * lease left (rule 6.2).
 */
const termBefore = 1 / 4;
const killBefore = 1 / 20;
const renewEvery = 1 / 20;
/**
 * Cap on the deadline, as a fraction of the lease from now. If this peer is the only voter, its
 * lock has no deadline, but the lock gets one as soon as other peers become voters.
 */
const deadlineFractionMax = 4 / 5;

export type Outcome = GuardResult | { readonly type: 'unguarded' };

export class GuardedCommand {
  readonly #guard: ChildProcess;
  readonly #outcome: Promise<Outcome>;
  /** The command's session IDs, or `null` until the guard reports that the command has started. */
  #sessions: readonly number[] | null = null;
  #killAt = 0;
  #isKilled = false;

  /** Spawns the guard in advance, so that the command can start right after the grant. */
  constructor() {
    const env = { ...process.env, NODE_OPTIONS: undefined }; // NODE_OPTIONS is for the command
    this.#guard = spawn(process.execPath, ['-e', loader, 'lockmesh-guard'], {
      env,
      detached: true,
      stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    });
    this.#send(GUARD_SCRIPT);
    this.#outcome = new Promise((resolve) => {
      this.#guard.on('message', (message: GuardMessage) => {
        if (message.type === 'running') this.#sessions = message.sessions;
        else if (message.type === 'outlived') printNotice(describeOutlived(message.isInterrupted));
        else resolve(message);
      });
      // Use `disconnect`, which follows the last message. `exit` may come before that message.
      for (const event of ['disconnect', 'error']) {
        this.#guard.on(event, () => resolve({ type: 'unguarded' }));
      }
    });
  }

  /** Runs the command, and resolves once all of its processes have exited. */
  async run(program: Program, lock: Lock, peer: Peer): Promise<Outcome> {
    let timer: NodeJS.Timeout | undefined;
    const nextLimits = (): SignalDeadlines => {
      const { lease } = peer.status();
      clearTimeout(timer);
      timer = setTimeout(renew, lease * renewEvery);
      const deadline = Math.min(Date.now() + lease * deadlineFractionMax, lock.deadline);
      this.#killAt = deadline - lease * killBefore;
      return { termAt: deadline - lease * termBefore, killAt: this.#killAt };
    };
    const renew = (): void => this.#send({ type: 'renew', limits: nextLimits() });
    const kill = (): void => this.#kill();
    this.#send({ type: 'start', program, limits: nextLimits() });
    lock.signal.addEventListener('abort', kill);
    peer.on('configuration', renew); // the lease may have become shorter
    const outcome = await this.#outcome;
    peer.off('configuration', renew);
    lock.signal.removeEventListener('abort', kill);
    clearTimeout(timer);
    // The guard may have died after starting the command, but before reporting its sessions.
    const sessions = this.#sessions ?? (this.#guard.pid ? [this.#guard.pid] : []);
    while (outcome.type === 'unguarded' && killAll(sessions)) await sleep(50);
    return this.#isKilled ? { type: 'cut-short' } : outcome;
  }

  forwardSignal(signal: NodeJS.Signals): void {
    this.#send({ type: 'signal', signal });
  }

  /** Makes the guard exit if it has not started a command. */
  close(): void {
    if (this.#guard.connected) this.#guard.disconnect();
  }

  /**
   * Kills the command synchronously. A stolen lock is released right after this call, so there is
   * no time to leave the kill to the guard.
   */
  #kill(): void {
    // After `killAt`, the guard has killed the command, and its PID may have been reused.
    if (this.#sessions !== null && Date.now() < this.#killAt) {
      this.#isKilled = killAll(this.#sessions);
    }
    this.#send({ type: 'kill' });
    // Only the guard knows whether the command has started, so wait until the guard's session is
    // empty.
    if (this.#sessions === null && this.#guard.pid) blockUntilEnded(this.#guard.pid, this.#killAt);
  }

  /** Sends a message to the guard. Errors are ignored, because `#outcome` reports a dead guard. */
  #send(order: GuardRequest | string): void {
    if (this.#guard.connected) this.#guard.send(order, () => {});
  }
}

function describeOutlived(isInterrupted: boolean): string {
  const waiting =
    'The command has exited. Waiting for its child processes to exit before releasing the lock.';
  return isInterrupted ? `${waiting} Press Ctrl-C again to stop them.` : waiting;
}
