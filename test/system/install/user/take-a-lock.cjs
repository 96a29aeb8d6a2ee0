// A program in CommonJS.
const assert = require('node:assert/strict');
const { createPeer, ReentrantError } = require('lockmesh');

async function main() {
  const peer = await createPeer();
  const result = await peer.locks.request('invoice:42', async (lock) => {
    await assert.rejects(peer.acquire('invoice:42', { holding: [lock] }), ReentrantError);
    return 'paid';
  });
  assert.equal(result, 'paid');
  await peer.close();
}

main();
