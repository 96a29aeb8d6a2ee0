/** An instance that a dashboard case can kill or close. Its argument is its setup, as JSON. */

import type * as Lockmesh from 'lockmesh';

const { addresses, library = 'lockmesh', ...options } = JSON.parse(process.argv[2] ?? '');
const { createPeer }: typeof Lockmesh = await import(library);
const peer = await createPeer({ discover: () => addresses, logger: false, ...options });
await peer.ready();
process.on('message', async (drain: number) => {
  await peer.close({ drain });
  process.exit();
});
process.on('disconnect', () => process.exit());
process.send?.(peer.id);
