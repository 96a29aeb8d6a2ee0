/**
 * The program of README.md. Start it several times at once: the processes take turns.
 */

import { createPeer } from 'lockmesh';

const peer = await createPeer({ discover: '~/.first-lock' }); // a directory shared by all processes
await peer.locks.request('invoice:42', async (lock) => {
  console.log(new Date(), `process ${process.pid} has token ${lock.token}`);
  await new Promise((resolve) => setTimeout(resolve, 1_000)); // your work
});
await peer.close();
