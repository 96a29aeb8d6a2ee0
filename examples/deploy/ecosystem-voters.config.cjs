const instances = [
  { LOCKMESH_ID: 'a', PORT: 3001, LOCKMESH_LISTEN_PORT: 7401 },
  { LOCKMESH_ID: 'b', PORT: 3002, LOCKMESH_LISTEN_PORT: 7402 },
  { LOCKMESH_ID: 'c', PORT: 3003, LOCKMESH_LISTEN_PORT: 7403 },
];
const voters = instances.map((one) => {
  return `${one.LOCKMESH_ID}=ws://127.0.0.1:${one.LOCKMESH_LISTEN_PORT}`;
});

module.exports = {
  apps: instances.map((instance) => ({
    name: `billing-${instance.LOCKMESH_ID}`,
    script: 'server.mjs',
    kill_timeout: 30_000,
    env: {
      ...instance,
      HOST: '127.0.0.1',
      LOCKMESH_LISTEN_HOST: '127.0.0.1',
      LOCKMESH_VOTERS: voters.join(','),
      LOCKMESH_SECRET: process.env.LOCKMESH_SECRET,
      LOCKMESH_STATE_FILE: `state/${instance.LOCKMESH_ID}`,
    },
  })),
};
