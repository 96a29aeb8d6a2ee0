/** The example from README.md. Run several copies at the same time, and they will take turns. */

import { createPeer } from 'lockmesh';

const peer = await createPeer({ discover: '~/.first-lock' }); // a directory shared by all processes
await peer.withLock('invoice:42', async ({ token }) => {
  console.log(new Date(), `process ${process.pid} has token ${token}`);
  await new Promise((resolve) => setTimeout(resolve, 1_000)); // your work
});
await peer.close();
