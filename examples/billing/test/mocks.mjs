// The only mock. Simulated connections are never encrypted, so an HTTPS API is a plain server.

import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

/** Starts the payment gateway, which sometimes fails after it has made a charge. */
export function mockGateway(sim) {
  const charges = new Map();
  createServer(async (request, response) => {
    const body = await text(request).catch(() => ''); // the client may have crashed
    if (body) charges.set(request.headers['idempotency-key'] ?? charges.size, JSON.parse(body));
    await sim.sleep(200);
    response.writeHead(Math.random() < 0.1 ? 502 : 200).end(JSON.stringify({ amount: 5 }));
  }).listen(443, 'gateway.invalid');
  return charges;
}
