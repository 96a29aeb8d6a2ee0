// Runs three fixed voters, each as its own PM2 app. Export LOCKMESH_SECRET before `pm2 start`.
//
// For a rolling update, restart one app at a time and wait for its /readyz probe to pass. Never
// use `pm2 restart all`.
//
// To change the secret, export the new value, unset PORT and HOST, and restart each app with
// `--update-env`. Run `pm2 save` afterward.
//
// To run voters in cluster mode, reload with `pm2 reload --parallel 1`, set
// `listen_timeout: 15_000`, and start the HTTP server only after `createPeer` has resolved.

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
