const { homedir } = require('node:os');

module.exports = {
  apps: [
    {
      name: 'billing',
      script: 'server.mjs',
      exec_mode: 'cluster',
      instances: 4,
      wait_ready: true,
      listen_timeout: 60_000,
      kill_timeout: 60_000,
      env: { HOST: '127.0.0.1', PORT: 3000, LOCKMESH_DISCOVER: `${homedir()}/.billing-locks` },
    },
  ],
};
