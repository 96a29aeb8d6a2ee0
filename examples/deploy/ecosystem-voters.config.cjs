// Three fixed voters, one app of PM2 for each. Export LOCKMESH_SECRET before `pm2 start`.
//
// To update, restart one app at a time, and wait for its /readyz. Never restart `all`.
// For a new secret, export it, unset PORT and HOST, and restart each app with `--update-env`.
// Then run `pm2 save`.
//
// Voters in cluster mode need `pm2 reload --parallel 1`, `listen_timeout: 15_000`, and an HTTP
// server that listens only after `createPeer`.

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
