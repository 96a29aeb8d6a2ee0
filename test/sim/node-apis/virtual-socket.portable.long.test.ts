/** The same assertions hold for real sockets on loopback and for simulated ones. */

import { once } from 'node:events';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, test, vi } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const host = '127.0.0.1';

describe.each([
  ['in Node', (program) => program()],
  [
    'in a simulation',
    (program) => runSim({ nodes: 1, twice: true }, (sim) => sim.node('a').run(program)),
  ],
])('%s', (_where, run) => {
  const withServer = (use, options = {}) =>
    run(async () => {
      const server = net.createServer(options).listen(0, host);
      await once(server, 'listening');
      await use(server, server.address().port).finally(() => server.close());
    });

  test('a half-open socket can still reply', () =>
    withServer(
      async (server, port) => {
        server.on('connection', (socket) =>
          socket.resume().on('end', () => setImmediate(() => socket.end('é'))),
        );
        expect(await text(net.connect(port, host).end('ping'))).toBe('é');
      },
      { allowHalfOpen: true },
    ));

  test('a destroyed socket can connect again', () =>
    withServer(async (server, port) => {
      server.on('connection', (socket) => socket.end('hi'));
      const socket = net.connect(port, host).resume();
      await once(socket, 'close');
      expect(String(await once(socket.connect(port, host), 'data'))).toBe('hi');
    }));

  test('a port that is in use causes EADDRINUSE', () =>
    withServer(async (_server, port) => {
      const [error] = await once(net.createServer().listen(port, host), 'error');
      expect(error.code).toBe('EADDRINUSE');
    }));

  test('a socket closes after promises have seen its error', () =>
    withServer(async (server, port) => {
      server.on('connection', (socket) => socket.on('data', () => socket.resetAndDestroy()));
      const onClose = vi.fn();
      const socket = net.connect(port, host).on('close', onClose);
      socket.write('query');
      await once(socket, 'error');
      await new Promise((resolve) => process.nextTick(resolve));
      expect(onClose).not.toHaveBeenCalled();
      expect(await once(socket, 'close')).toEqual([true]);
    }));

  test('both ends agree on their addresses, and each client has its own port', () =>
    withServer(async (server, port) => {
      const open = async () => {
        const client = net.connect(port, host);
        const [[accepted]] = await Promise.all([
          once(server, 'connection'),
          once(client, 'connect'),
        ]);
        expect(accepted.address()).toEqual({ address: host, family: 'IPv4', port });
        expect(client.address()).toEqual({ ...accepted.address(), port: accepted.remotePort });
        expect(client.remotePort).toBe(port);
        return client;
      };
      const clients = [await open(), await open()];
      expect(clients[0].localPort).not.toBe(clients[1].localPort);
      for (const client of clients) client.destroy();
    }));

  test.each(['before', 'after'])('a signal that aborts %s listen() closes the server', (when) =>
    run(async () => {
      const controller = new AbortController();
      if (when === 'before') controller.abort();
      const server = net.createServer().listen({ host, port: 0, signal: controller.signal });
      if (when === 'after') await once(server, 'listening');
      controller.abort();
      await once(server, 'close');
      expect(server.listening).toBe(false);
    }),
  );
});
