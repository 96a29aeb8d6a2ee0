/** Host lookups leave thread pool capacity for the application, even if no name server responds. */

import { expect, test } from 'vitest';
import { HostLookups } from '../../../src/peer/sockets/host-lookups.ts';

class NameServer {
  now = 0;
  /** The running lookups, each with a function that completes it. */
  readonly running = new Map<string, () => void>();
  readonly answered: string[] = [];
  readonly #lookups = new HostLookups(
    (host, _, answer) => {
      this.running.set(host, () => {
        this.running.delete(host);
        answer(null, [{ address: `address of ${host}`, family: 4 }]);
      });
    },
    () => this.now,
  );

  find(...hosts: readonly string[]): void {
    for (const host of hosts) {
      this.#lookups.find(host, (_, [first]) => this.answered.push(`${first?.address}`));
    }
  }

  answer(host: string, afterMs = 0): void {
    this.now += afterMs;
    this.running.get(host)?.();
  }

  get hosts(): readonly string[] {
    return [...this.running.keys()];
  }
}

test('one lookup runs at a time, and the others wait in order', () => {
  const server = new NameServer();
  server.find('a', 'b', 'c');
  expect(server.hosts).toEqual(['a']);
  server.answer('a');
  expect(server.hosts).toEqual(['b']);
  server.answer('b');
  expect(server.answered).toEqual(['address of a', 'address of b']);
});

test('calls for the same host share a lookup', () => {
  const server = new NameServer();
  server.find('a', 'a');
  server.answer('a');
  expect(server.answered).toEqual(['address of a', 'address of a']);
  expect(server.hosts).toEqual([]);
});

test('a host that last resolved quickly does not wait behind a hanging lookup', () => {
  const server = new NameServer();
  server.find('a');
  server.answer('a');
  server.find('dead', 'gone', 'a');
  expect(server.hosts).toEqual(['dead', 'a']);
  server.answer('a', 10_000);
  expect(server.hosts).toEqual(['dead']);
  server.find('a');
  expect(server.hosts).toEqual(['dead']);
  server.answer('dead');
  expect(server.hosts).toEqual(['gone']);
});
