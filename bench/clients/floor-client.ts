/**
 * The floor: sends each request to all servers, and continues at the first response. With two
 * servers and the client's own vote, that is a majority of three. Nothing is locked.
 *
 *     acquire ──▶ all ──▶ the first response; others are ignored
 *     release ──▶ all, no response
 */

import type { WebSocket } from 'ws';
import { asks, type BenchRecord, frameOf, idOf, releases } from '../record.ts';
import { dialWs } from '../ws-options.ts';
import type { Held, LockClient } from './lock-client.ts';
import type { FloorSetup } from './setup.ts';

export async function connectFloor(setup: FloorSetup): Promise<LockClient> {
  const sockets = await Promise.all(setup.ports.map(dialWs));
  return new FloorClient(sockets, setup);
}

class FloorClient implements LockClient {
  readonly #sockets: readonly WebSocket[];
  readonly #releases: boolean;
  readonly #waiting = new Map<number, (held: Held) => void>();
  #nextId = 1;

  constructor(sockets: readonly WebSocket[], { releases }: FloorSetup) {
    this.#sockets = sockets;
    this.#releases = releases;
    for (const socket of sockets) {
      socket.on('message', (data) => {
        if (Buffer.isBuffer(data)) this.#onAnswer(idOf(data));
      });
    }
  }

  acquire(key: string): Promise<Held> {
    return new Promise((resolve) => {
      const id = this.#nextId;
      this.#nextId += 1;
      this.#waiting.set(id, resolve);
      this.#send({ kind: asks, id, key });
    });
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.terminate();
  }

  #onAnswer(id: number): void {
    const resolve = this.#waiting.get(id);
    this.#waiting.delete(id);
    resolve?.({ release: async () => this.#release(id) });
  }

  #release(id: number): void {
    if (this.#releases) this.#send({ kind: releases, id, key: '' });
  }

  #send(record: BenchRecord): void {
    const frame = frameOf(record);
    for (const socket of this.#sockets) socket.send(frame);
  }
}
