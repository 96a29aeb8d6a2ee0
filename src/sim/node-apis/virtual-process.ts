/** Applies a simulated process's exit, signals and listeners to that process, not the real one. */

import { EventEmitter } from 'node:events';
import { constants } from 'node:os';
import type { Application } from '../world/application.ts';
import { callCatching, currentApplication, currentRun } from '../world/run-context.ts';
import { type Callable, guardWith, isCallable, type Patch, patchOwn } from './patch.ts';

/** The application's handlers for the two errors are never called, because both fail the run. */
const ownEvents = /^(SIG[A-Z\d]+|beforeExit|exit|uncaughtException|unhandledRejection)$/;

const emitterMethods = [
  'addListener',
  'listenerCount',
  'listeners',
  'off',
  'on',
  'once',
  'prependListener',
  'prependOnceListener',
  'removeAllListeners',
  'removeListener',
] as const;

export function patchProcess(): Patch[] {
  return [
    ...emitterMethods.flatMap((method) =>
      inProcess(method, ({ events }, args, real) => {
        if (!ownEvents.test(String(args[0]))) return real();
        const result: unknown = Reflect.apply(EventEmitter.prototype[method], events, args);
        return result === events ? process : result;
      }),
    ),
    ...inProcess('exit', (application, [code]) => {
      const assigned = currentRun()?.simulation?.takeExitCode();
      return exit(application, Number(code ?? assigned ?? 0));
    }),
    ...inProcess('abort', (application) => terminate(application, 'aborts')),
    ...inProcess('kill', (application, [pid, signal = 'SIGTERM'], real) => {
      if (Number(pid) !== process.pid || signal === 0) return real();
      const [name = String(signal)] =
        Object.entries(constants.signals).find(([, number]) => number === signal) ?? [];
      const { events } = application;
      if (events.listenerCount(name) === 0) terminate(application, `kills itself with ${name}`);
      setImmediate(() => events.emit(name, name));
      return true;
    }),
    // A service's `process.send('ready')` is meant for PM2, but would reach the test runner.
    ...inProcess('send', ({ hasCreatedPeer }, _, real) => hasCreatedPeer || real()),
    patchOwn(process, 'emit', reportingRejections(process.emit)),
  ];
}

/**
 * Node does not allow a guard on `process.exitCode`, so a run must check it after each turn.
 *
 * @returns a function that undoes an assignment, and returns the assigned code or 0
 */
export function watchExitCode(): () => number {
  const before = process.exitCode;
  return () => {
    const { exitCode } = process;
    if (exitCode === before) return 0;
    process.exitCode = before;
    return Number(exitCode ?? 0);
  };
}

type Handler = (application: Application, args: unknown[], real: () => unknown) => unknown;

/** Lets `handle` take the calls that a simulated process makes to a method of `process`. */
function inProcess(method: string, handle: Handler): Patch[] {
  const original: unknown = Reflect.get(process, method);
  if (!isCallable(original)) return [];
  const guard = guardWith(original, {
    apply: (target, self, args) => {
      const application = currentApplication();
      const real = (): unknown => Reflect.apply(target, self, args);
      return application ? handle(application, args, real) : real();
    },
  });
  return [patchOwn(process, method, guard)];
}

function exit(application: Application, code: number): never {
  application.exitCode = code;
  const listeners = application.events.listeners('exit');
  // A listener may call `process.exit()` again.
  application.events.removeAllListeners('exit');
  for (const listener of listeners) callCatching(() => listener(code));
  return terminate(application, `exits with code ${code}`);
}

/** Ends the process. The error stops the caller, and nothing that catches it has any effect. */
function terminate(application: Application, how: string): never {
  application.hasExited = true;
  application.onExit(how);
  throw new Error('The simulated process has exited');
}

/** Guards `process.emit`. Node emits an unhandled rejection in the context of its promise. */
function reportingRejections(original: Callable): Callable {
  return guardWith(original, {
    apply: (target, self, [event, ...args]) => {
      const run = currentRun();
      if (event === 'unhandledRejection' && run?.onUncaught) {
        if (!run.clock?.application?.hasExited) run.onUncaught(args[0], run.clock?.name);
        return true;
      }
      const events = String(event).startsWith('SIG') && run?.clock?.application?.events;
      return events ? events.emit(event, ...args) : Reflect.apply(target, self, [event, ...args]);
    },
  });
}
