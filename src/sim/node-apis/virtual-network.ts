/** Implements Node's network functions on simulated TCP. Nothing reaches the real network. */

import type { EventEmitter } from 'node:events';
import { Agent } from 'node:http';
import { type Server, Socket } from 'node:net';
import tls from 'node:tls';
import { mockAdvice } from '../call-sites/real-world-error.ts';
import { type Clock, currentRun, reportEscape } from '../world/run-context.ts';
import type { Actor } from '../world/schedule.ts';
import type { Address } from '../world/tcp.ts';
import { guardWith, isCallable, type Patch, patch } from './patch.ts';
import type { StandIn } from './stand-in.ts';
import { virtualFetch } from './virtual-fetch.ts';
import { type Caller, VirtualServer } from './virtual-server.ts';
import { VirtualSocket } from './virtual-socket.ts';

/** The simulated network functions, by guard label. */
export const networkStandIns: Readonly<Record<string, StandIn>> = {
  'net.Server#listen': ({ clock, self }, ...args: unknown[]) => {
    const label = 'net.Server#listen';
    if (self instanceof tls.Server)
      throw reportEscape({ label, instead: 'use a server without TLS, even for HTTPS clients' });
    const { signal } = Object(args[0]);
    new VirtualServer(self as Server, callerOf(clock)).listen(addressOf(args, label), signal);
    return withListener(self as Server, 'listening', args);
  },
  // `net.connect` passes its arguments as one array.
  'net.Socket#connect': ({ clock, self }, ...args: unknown[]) => {
    if (self instanceof tls.TLSSocket)
      throw reportEscape({
        label: 'tls.TLSSocket#connect',
        instead: 'look tls.connect up at each call',
      });
    connect(clock, self as Socket, addressOf(args.flat(), 'net.connect'));
    return withListener(self as Socket, 'connect', args.flat());
  },
  // Nothing is encrypted, so the mock of an HTTPS API is a plain HTTP server on port 443.
  'tls.connect': ({ clock }, ...args: unknown[]) => {
    const socket = Object.assign(new Socket(), { authorized: true, encrypted: true });
    connect(clock, socket, addressOf(args, 'tls.connect'));
    socket.setTimeout(Object(args[0]).timeout ?? 0);
    socket.once('connect', () => socket.emit('secureConnect'));
    return withListener(socket, 'secureConnect', args);
  },
  // Fastify looks up `localhost` before it listens. Connections need no lookup.
  'dns.lookup': (_, host: string, ...args: unknown[]) => {
    if (host !== 'localhost')
      throw reportEscape({ label: 'dns.lookup', instead: `connect by name, or ${mockAdvice}` });
    const found = { address: '127.0.0.1', family: 4 };
    const results = Object(args[0]).all ? [[found]] : [found.address, found.family];
    process.nextTick(args.at(-1) as () => void, null, ...results);
  },
  fetch: virtualFetch,
};

const poolIds = new WeakMap<object, number>();
let lastPoolId = 0;

/** Gives each process, and the scenario, its own pool in the HTTP agents that they all share. */
export function patchAgentNames(): Patch {
  const guard = guardWith(Reflect.get(Agent.prototype, 'getName'), {
    apply: (target, agent, args) => {
      const name: unknown = Reflect.apply(target, agent, args);
      const run = currentRun();
      const owner = run?.clock?.application ?? run?.simulation;
      if (owner === undefined) return name;
      if (!poolIds.has(owner)) poolIds.set(owner, ++lastPoolId);
      return `${name}:simulated-${poolIds.get(owner)}`;
    },
  });
  return patch(Agent.prototype, 'getName', guard);
}

function connect(clock: Clock, socket: Socket, address: Address): void {
  const { process, tcp } = callerOf(clock);
  const end = tcp.connect(process, address);
  if (end === null) {
    const { host, port } = address;
    const instead =
      `${host}:${port} is unknown. Call listen(${port}, '${host}') on a mock server in the ` +
      `scenario, call sim.postgres(), or ${mockAdvice}`;
    throw reportEscape({ label: 'net.connect', instead });
  }
  // As in Node, a closed socket can connect again.
  if (socket.destroyed) Reflect.get(socket, '_undestroy').call(socket);
  new VirtualSocket(Object.assign(socket, { connecting: true }), { address, clock, end });
}

function callerOf(clock: Clock): Caller {
  const tcp = currentRun()?.simulation?.tcp;
  if (tcp === undefined) throw reportEscape({ label: 'a socket', instead: mockAdvice });
  // Only the clock of a process has an application, and that clock is the process itself.
  return { clock, process: clock.application ? (clock as Clock & Actor) : null, tcp };
}

function addressOf([first, second]: readonly unknown[], label: string): Address {
  const given = typeof first === 'object' ? Object(first) : { port: first, host: second };
  const port = isCallable(given.port) ? 0 : Number(given.port ?? 0);
  if (!(port >= 0 && port < 65_536) || given.path || given.socket || given.fd !== undefined) {
    const instead = 'use a TCP port, without a Unix socket, a file descriptor or a TLS upgrade';
    throw reportEscape({ label, instead });
  }
  return { host: typeof given.host === 'string' ? given.host : 'localhost', port };
}

function withListener<T extends EventEmitter>(
  target: T,
  event: string,
  args: readonly unknown[],
): T {
  const listener = args.find(isCallable);
  return listener ? target.once(event, listener as () => void) : target;
}
