/** A peer in a worker of node:cluster or in a thread. It reports each event as a line. */

import { createServer } from 'node:http';
import { parentPort } from 'node:worker_threads';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { messageOf } from '../../../src/peer/api/thrown-values.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';

export interface WorkerSetup extends PeerOptions {
  /** The peer listens on an HTTP server with this port. */
  readonly serverPort?: number;
}

function say(line: string): void {
  if (parentPort === null) process.send?.(line);
  else parentPort.postMessage(line);
}

const warn = (_fields: unknown, message?: string): void => say(`warn ${message}`);
const logger = { debug() {}, info() {}, warn, error: warn };
const { serverPort, ...options }: WorkerSetup = JSON.parse(process.env.SETUP ?? '{}');
const server = serverPort === undefined ? null : createServer().listen(serverPort, '127.0.0.1');

try {
  const peer = await createPeer({ ...options, logger, ...(server && { listen: { server } }) });
  const answer = async (command: string): Promise<unknown> => {
    if (command === 'close') return peer.close();
    if (command === 'lock') return peer.locks.request('x', async () => peer.id);
    if (command === 'hold') return (await peer.acquire('x')).token;
    const { discovery, members, voters } = peer.status();
    const ids = voters.map(({ id }) => id);
    return { id: peer.id, voters: ids, members: members.length, foundedAt: discovery?.foundedAt };
  };
  (parentPort ?? process).on('message', (command: string) => {
    answer(command).then(
      (result) => say(`${command} ${JSON.stringify(result ?? null)}`),
      (error) => say(`error ${messageOf(error)}`),
    );
  });
  say('open');
} catch (error) {
  say(`error ${messageOf(error)}`);
}
