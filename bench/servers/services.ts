/** Starts Redis on free ports of loopback, and waits until it serves. */

import { createConnection } from 'node:net';
import { until } from '../../test/support/until.ts';
import type { Children } from '../children.ts';
import { freePorts } from '../ports.ts';
import { programAt, startProgram } from './programs.ts';

/** A server that runs. */
export interface Service {
  readonly pid: number;
  readonly port: number;
}

/** So many Redis, each by itself, that write nothing to disk. */
export async function startRedis(children: Children, count: number): Promise<readonly Service[]> {
  const ports = await freePorts(count);
  return Promise.all(ports.map((port) => startOneRedis(children, port)));
}

async function startOneRedis(children: Children, port: number): Promise<Service> {
  const path = programAt('redis-server') ?? '';
  const settings = { port, bind: '127.0.0.1', save: '', appendonly: 'no', daemonize: 'no' };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  const pid = startProgram(path, args, children);
  await until('Redis answers', () => answersPing(port), 20_000);
  return { pid, port };
}

function answersPing(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host: '127.0.0.1', port }, () => socket.write('PING\r\n'));
    const end = (is: boolean): void => {
      socket.destroy();
      resolve(is);
    };
    socket.once('data', (data) => end(data.toString('latin1').startsWith('+PONG')));
    socket.once('error', () => end(false));
    socket.once('close', () => end(false));
    socket.setTimeout(1_000, () => end(false));
  });
}
