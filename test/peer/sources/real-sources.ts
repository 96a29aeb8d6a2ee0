/** Socket files, dials and DNS answers for the discovery tests that use real sockets. */

import { once } from 'node:events';
import { linkSync } from 'node:fs';
import { createServer, isIP } from 'node:net';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import type { Connection, Transport } from '../../../src/peer/runtime/transport.ts';
import { hostLookups } from '../../../src/peer/sockets/websocket-transport.ts';

/** Leaves a stale socket file behind, as a killed process does. */
export async function leaveSocket(folder: string, name: string): Promise<string> {
  const server = createServer().listen({ path: join(folder, 'live'), exclusive: true });
  await once(server, 'listening');
  linkSync(join(folder, 'live'), join(folder, name));
  await once(server.close(), 'close');
  return join(folder, name);
}

export interface Dialled {
  readonly connection: Connection;
  /** `open`, or the code of the cause. */
  readonly result: string;
}

export function dial(transport: Transport, url: string): Promise<Dialled> {
  const connection = transport.dial(url);
  onTestFinished(() => connection.destroy('The test has ended'));
  return new Promise((resolve) => {
    connection.attach({
      onOpen: () => resolve({ connection, result: 'open' }),
      onMessage() {},
      onClose: (reason, _misused, cause) => resolve({ connection, result: cause?.code ?? reason }),
    });
  });
}

/** IP addresses, an error code, or `null` for a lookup that never completes. */
export type DnsAnswer = readonly string[] | string | null;

/** Mocks all lookups in this test, so that no DNS server is queried. */
export function answerLookUps(answerNow: () => DnsAnswer): void {
  const spy = vi.spyOn(hostLookups, 'find').mockImplementation((_host, callback) => {
    const answer = answerNow();
    if (answer === null) return;
    if (typeof answer === 'string')
      callback(Object.assign(new Error(answer), { code: answer }), []);
    else
      callback(
        null,
        answer.map((address) => ({ address, family: isIP(address) })),
      );
  });
  onTestFinished(() => spy.mockRestore());
}
