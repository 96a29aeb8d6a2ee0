/**
 * A closed WebSocket transport lets the process exit.
 */

import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Connection } from '../../../src/peer/runtime/transport.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { Recorder } from '../../support/transport-suite.ts';

// This test has its own file because files run in isolation. Otherwise, it would count the handles
// that other tests leave for Node to collect.
test('a closed transport leaves nothing that keeps the process alive', async () => {
  const before = handleCount();
  const accepted: { connection: Connection; events: Recorder }[] = [];
  const listener = await new WebSocketTransport({ listen: { host: '127.0.0.1', port: 0 } }).listen(
    (connection) => {
      const events = new Recorder();
      connection.attach(events);
      accepted.push({ connection, events });
    },
  );
  const connection = new WebSocketTransport({}).dial(listener.url);
  const events = new Recorder();
  connection.attach(events);
  await events.until('open');
  expect(handleCount()).toBeGreaterThan(before);

  connection.close('Enough');
  await events.until('close');
  await accepted[0]?.events.until('close');
  await listener.close();
  while (handleCount() > before) await setImmediate();
});

function handleCount(): number {
  const kinds = process.getActiveResourcesInfo();
  return kinds.filter((kind) => /^(TCP|TLS|Timeout|GetAddrInfo)/.test(kind)).length;
}
