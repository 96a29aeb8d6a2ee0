/** Runs `lockmesh doctor` in an isolated network, with a name server that resolves no names. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { DoctorMesh } from '../../support/doctor/doctor-mesh.ts';

const server = createSocket('udp4');
server.on('message', (query, { address, port }) => {
  query.writeUInt16BE(0x8183, 2); // the flags of the answer "no such name"
  server.send(query, port, address);
});
await once(server.bind(53, '127.0.0.1'), 'listening');

const mesh = await DoctorMesh.create();
try {
  mesh.options = { voters: { ...mesh.voters, c: 'ws://c.mesh.test:7400' } };
  await mesh.startReady('a', 'b');
  const what = /^a and b cannot resolve the address of c \(c\.mesh\.test\)\.$/;
  await mesh.finds(['✕ dead-name c', 'what', what]);
  // c dials the others, so the links work in spite of the name.
  await mesh.startReady('c');
  await mesh.finds('! dead-name c');
  mesh.options = {};
  for (const id of ['a', 'b', 'c']) await mesh.restart(id);
  await mesh.finds();
} finally {
  await mesh.close();
  server.close();
}
