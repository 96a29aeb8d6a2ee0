/** An HTTP server in a simulation. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

test.each(['close', 'closeIdleConnections', 'closeAllConnections'])(
  '%s() closes the connections in the order of their arrival, so that a seed repeats',
  async (method) => {
    const opened = [];
    const closed = [];
    await runSim({ nodes: 1, seeds: 1 }, (sim) =>
      sim.node('a').run(async () => {
        const server = createServer((_request, response) => response.end());
        server.on('connection', (socket) => {
          opened.push(socket.remotePort);
          socket.on('close', () => closed.push(socket.remotePort));
        });
        await once(server.listen(3000), 'listening');
        const clients = Array.from({ length: 30 }, () => connect(3000, 'a'));
        for (const client of clients.toReversed()) {
          client.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
          await once(client, 'data');
        }
        server[method]();
        await Promise.all(clients.map((client) => once(client, 'close')));
        server.close();
      }),
    );
    expect(opened).toHaveLength(30);
    expect(closed).toEqual(opened);
  },
);

test("a server's own closeAllConnections() keeps its arguments and its result", async () => {
  let result: unknown;
  await runSim({ nodes: 1, seeds: 1 }, (sim) =>
    sim.node('a').run(async () => {
      const server = Object.assign(createServer(), { closeAllConnections: (reason) => reason });
      await once(server.listen(3000), 'listening');
      result = server.closeAllConnections('deploy');
      server.close();
    }),
  );
  expect(result).toBe('deploy');
});
