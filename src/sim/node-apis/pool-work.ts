/** Keeps virtual time still while Node's thread pool works for simulated code. */

import asyncHooks, { AsyncResource, createHook, type HookCallbacks } from 'node:async_hooks';
import { type Clock, currentRun, enterRun, runIn } from '../world/run-context.ts';
import { isCallable } from './patch.ts';
import type { StandIn, StandInCall } from './stand-in.ts';
import { VirtualTimer } from './virtual-timers.ts';

declare const WebAssembly: Record<'Instance' | 'Module', new (...args: unknown[]) => object>;

/** A task takes some virtual time, so that a loop that polls a file lets that time advance. */
const taskMs = 0.01;

/** Watchers and iterators have no single result, and generated keys would be really random. */
const fileCall = /^(fs|sqlite)\.(?!.*(watch|promises\.glob|openAsBlob|opendir))/;
const computation = /^(zlib\.|crypto\.(subtle\.(?!generate)|argon2|checkPrime|hkdf|pbkdf2|scrypt))/;

/** The functions of `node:crypto` that use the pool only if they get a callback. */
export const maybeInPool: readonly string[] = [
  'decapsulate',
  'diffieHellman',
  'encapsulate',
  'sign',
  'verify',
];

/** The methods of a file handle and a disposable directory. */
const poolMethods =
  'appendFile chmod chown close datasync read readFile readv remove stat sync truncate utimes ' +
  'write writeFile writev';

/** Returns the simulated version of the function with this guard label, if it uses the pool. */
export function poolStandIn(label: string): StandIn | undefined {
  if (label === 'WebAssembly.compile') return compile;
  if (label === 'WebAssembly.instantiate') return instantiate;
  if (label === 'WebAssembly.compileStreaming') return fromResponse(compile);
  if (label === 'WebAssembly.instantiateStreaming') return fromResponse(instantiate);
  const standIn = inPool(label);
  if (/^fs\.promises\.(open|mkstemp|mkdtempDisposable)$/.test(label))
    return async (call, ...args) => withPoolMethods(Object(await standIn(call, ...args)));
  if (maybeInPool.some((name) => label === `crypto.${name}`))
    return (call, ...args) =>
      isCallable(args.at(-1)) ? standIn(call, ...args) : call.real(...args);
  return fileCall.test(label) || computation.test(label) ? standIn : undefined;
}

/** Compiles synchronously. A package compiles only once, so this must take no virtual time. */
async function compile(_: StandInCall, ...args: unknown[]): Promise<unknown> {
  return new WebAssembly.Module(...args);
}

async function instantiate(_: StandInCall, ...args: unknown[]): Promise<unknown> {
  const [source, imports, options] = args;
  const isModule = Object(source)[Symbol.toStringTag] === 'WebAssembly.Module';
  if (isModule) return new WebAssembly.Instance(source, imports);
  const module = new WebAssembly.Module(source, options);
  return { module, instance: new WebAssembly.Instance(module, imports) };
}

function fromResponse(withBytes: typeof compile): StandIn {
  return async (call, source: Promise<Response>, ...args: unknown[]) =>
    withBytes(call, await (await source).bytes(), ...args);
}

function inPool(label: string): StandIn {
  return ({ clock, real }, ...args: unknown[]) => {
    const callback = args.at(-1);
    if (!isCallable(callback)) return runTask(clock, label, () => real(...args));
    const start = (): Promise<unknown[]> => {
      const { promise: finished, resolve } = Promise.withResolvers<unknown[]>();
      real(...args.slice(0, -1), (...results: unknown[]) => resolve(results));
      return finished;
    };
    void runTask(clock, label, start)
      .catch((error) => [error])
      .then((results) => Reflect.apply(callback, undefined, results));
    return undefined;
  };
}

/** Settles in a task of the caller, so that a pause delays the result and a crash drops it. */
function runTask<T>(clock: Clock, label: string, start: () => T | Promise<T>): Promise<T> {
  const settle = () => Promise.allSettled([start()]);
  // A computation reads its input at once, as in Node. File calls take turns, to keep their order.
  const started = fileCall.test(label) ? undefined : runIn(undefined, settle);
  const finished = currentRun()?.simulation?.real(label, () => started ?? settle());
  return new Promise((resolve, reject) => {
    finished?.then(([result]) => {
      new VirtualTimer(clock, taskMs, () => {
        return result.status === 'fulfilled' ? resolve(result.value) : reject(result.reason);
      });
    }, reject);
  });
}

function withPoolMethods(result: Record<string, unknown>): object {
  // `mkstemp` returns a handle together with its path.
  const owner = Object(result.handle ?? result);
  for (const name of poolMethods.split(' ').filter((name) => name in owner)) {
    const real = owner[name].bind(owner);
    owner[name] = (...args: unknown[]) => {
      const clock = currentRun()?.clock;
      const start = (): unknown => real(...args);
      return clock ? runTask(clock, `fs.FileHandle#${name}`, start) : start();
    };
  }
  if ('remove' in owner) owner[Symbol.asyncDispose] = owner.remove;
  return result;
}

const nodeResourceTypes: object = Reflect.get(asyncHooks, 'asyncWrapProviders') ?? {};

/** Waits for the task of a native addon, such as bcrypt. An addon names its own resource type. */
export function awaitIfAddon(id: number, type: string, resource: object): void {
  if (type in nodeResourceTypes || resource instanceof AsyncResource) return;
  const run = currentRun();
  if (run?.simulation === undefined) return;
  const finished = new Promise<void>((resolve) => {
    const end = (ended: number): void => {
      if (ended !== id) return;
      hook.disable();
      resolve();
    };
    // An addon's callback has no async context.
    const before = (begun: number) => begun === id && enterRun(run);
    const callbacks = { before, after: end, destroy: end, trackPromises: false };
    const hook = createHook(callbacks as HookCallbacks).enable();
  });
  void run.simulation.real(`The native addon task "${type}"`, () => finished);
}
