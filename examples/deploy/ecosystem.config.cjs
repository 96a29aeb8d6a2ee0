const instances = [
  { PEER_ID: 'a', PORT: 3001, PEER_PORT: 7401 },
  { PEER_ID: 'b', PORT: 3002, PEER_PORT: 7402 },
  { PEER_ID: 'c', PORT: 3003, PEER_PORT: 7403 },
];
const voters = instances.map(({ PEER_ID, PEER_PORT }) => `${PEER_ID}=ws://127.0.0.1:${PEER_PORT}`);

module.exports = {
  apps: instances.map((instance) => ({
    name: `billing-${instance.PEER_ID}`,
    script: 'server.mjs',
    kill_timeout: 30_000,
    env: {
      ...instance,
      HOST: '127.0.0.1',
      VOTERS: voters.join(','),
      MESH_SECRET: process.env.MESH_SECRET,
      STATE_FILE: `state/${instance.PEER_ID}`,
    },
  })),
};
