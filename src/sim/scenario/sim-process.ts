/** The simulated environment of a program: its peer, clocks, random numbers and network. */

import type { Peer } from '../../peer/api/peer.ts';
import { functionOf, knownOptions, msOf } from '../refusals.ts';
import type { RunState } from '../run/run-state.ts';
import type { Host } from '../world/host.ts';
import { Stream } from '../world/random.ts';
import { callOutside } from './outside.ts';
import { connectTo, listenOn, type SimChannel } from './sim-channel.ts';

/** How to sleep. */
export interface SimSleepOptions {
  /** Ends the sleep early: it then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The environment of a program, from the start of its process to the end. The functions do not use
 * `this`, so you can pass them separately to the service under test.
 *
 * `Date`, `performance.now()`, `performance.timeOrigin` and `AbortSignal.timeout()` follow the
 * clocks of the node. Such a timeout fires late after a pause, and never after a crash. The
 * scenario and the function of a `request` read true time, which begins at 2026-01-01T00:00Z.
 *
 * pino works with stdout, stderr, a stream in memory or `pino.destination(file)`, but not with a
 * `transport`. If you create the destination within a run, set `sync: true`.
 */
export interface SimProcess {
  /** The id of the node. */
  readonly id: string;
  /** The peer of this process. */
  readonly peer: Peer;
  /**
   * Aborts when the scenario or a swarm stops the node gracefully, before the peer closes. It
   * does not abort in a crash.
   */
  readonly signal: AbortSignal;
  /**
   * Opens a channel to a service that listens on another node.
   *
   * @throws `TypeError` for an unknown node
   */
  readonly connect: (node: string, service: string) => SimChannel;
  /** Calls `onChannel` for each channel that is opened to `service` on this node. */
  readonly listen: (service: string, onChannel: (channel: SimChannel) => void) => void;
  /** What the monotonic clock of the node shows, in milliseconds. */
  readonly now: () => number;
  /** Returns a random number from the seed: at least 0 and less than 1. */
  readonly random: () => number;
  /**
   * Calls a system outside the mesh, such as a database. `act` runs after one network delay, even
   * if this process has crashed by then. Its result or error arrives after a second delay.
   */
  readonly request: <Result>(act: () => Result | Promise<Result>) => Promise<Result>;
  /**
   * Waits for `ms` on this node's clock. Returns late after a pause, and never after a crash.
   *
   * @throws `TypeError` for an invalid time
   */
  readonly sleep: (ms: number, options?: SimSleepOptions) => Promise<void>;
  /** What the wall clock of the node shows, in milliseconds since 1970. */
  readonly wall: () => number;
}

/** A program that runs on a node. It starts again after each restart of the node. */
export type SimService<Result> = (process: SimProcess) => Result | Promise<Result>;

interface ProgramStart {
  readonly peer: Peer;
  readonly signal: AbortSignal;
  readonly stream: string;
  /** Receives the errors of the program's listeners. */
  readonly onError: (error: unknown) => void;
}

/** Creates the argument of a program, for one start. */
export function createSimProcess(
  runState: RunState,
  host: Host,
  { peer, signal, stream, onError }: ProgramStart,
): SimProcess {
  const { process } = host;
  const chance = Stream.of(runState.seed, stream);
  return {
    id: host.name,
    peer,
    signal,
    connect: (node, service) => connectTo(runState, process, { node, service }),
    listen: (service, onChannel) => listenOn(runState, process, { service, onChannel, onError }),
    now: () => process.monotonic(),
    random: () => chance.next() / 0x1_0000_0000,
    request: (act) => callOutside(runState, process, functionOf('call', act, 'the request')),
    sleep: (ms, options = {}) => {
      // The owner of a signal, such as a lock or this process, has other members.
      if (!('signal' in Object(options))) knownOptions('sleep', options, ['signal']);
      return sleepOn(runState, process, { ms, ...options });
    },
    wall: () => process.wall(),
  };
}

function sleepOn(
  runState: RunState,
  process: Host['process'],
  { ms, signal }: SimSleepOptions & { readonly ms: number },
): Promise<void> {
  msOf('sleep', ms);
  if (signal?.aborted === true) {
    return runState.world.onAsk(process.name, true) ?? Promise.reject(signal.reason);
  }
  const wait = runState.waits.begin(process, `sleeps for ${ms} ms`);
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      if (!process.isAlive) return;
      timer.cancel();
      if (process.machine.isPaused) {
        process.endOfTurn(onAbort);
        return;
      }
      runState.waits.end(wait);
      runState.world.kernel.noteMicrotasks();
      reject(signal?.reason);
    };
    const timer = process.sleep(ms, () => {
      signal?.removeEventListener('abort', onAbort);
      runState.waits.end(wait);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}
