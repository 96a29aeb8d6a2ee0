/** Runs in a network of its own: `lockmesh doctor` beside a name server that knows no name. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { Ward } from '../../support/doctor/doctor-mesh.ts';

const server = createSocket('udp4');
server.on('message', (query, { address, port }) => {
  query.writeUInt16BE(0x8183, 2); // the flags of the answer "no such name"
  server.send(query, port, address);
});
await once(server.bind(53, '127.0.0.1'), 'listening');

const ward = await Ward.create();
try {
  ward.options = { voters: { ...ward.voters, c: 'ws://c.mesh.test:7400' } };
  await ward.startReady('a', 'b');
  const what = /^a and b cannot resolve c\.mesh\.test, in the url of c\.$/;
  await ward.finds(['✕ dead-name c', 'what', what]);
  // c dials the others, so the links work in spite of the name.
  await ward.startReady('c');
  await ward.finds('! dead-name c');
  ward.options = {};
  for (const id of ['a', 'b', 'c']) await ward.restart(id);
  await ward.finds();
} finally {
  await ward.close();
  server.close();
}
