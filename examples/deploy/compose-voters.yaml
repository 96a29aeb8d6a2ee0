# Runs three fixed voters, each as its own service. Do not use `--scale`, because each process
# needs a unique ID. Do not use `depends_on` between the voters, because none of them becomes
# ready until a quorum is running.
#
# For a rolling update, run this command for a, then b, then c:
#
#   docker compose -f compose-voters.yaml up --build --wait a
x-environment: &environment
  LOCKMESH_VOTERS: a=ws://a:7400,b=ws://b:7400,c=ws://c:7400
  LOCKMESH_LISTEN_PORT: '7400'
  LOCKMESH_SECRET: ${LOCKMESH_SECRET:?Set LOCKMESH_SECRET}
  LOCKMESH_STATE_FILE: /var/lib/billing/state

x-voter: &voter
  build: .
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test:
      - CMD
      - node
      - --eval
      - "fetch('http://127.0.0.1:3000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"
    interval: 5s

services:
  a:
    <<: *voter
    environment: { <<: *environment, LOCKMESH_ID: a }
    ports: ['127.0.0.1:3001:3000']
    volumes: ['state-a:/var/lib/billing']
  b:
    <<: *voter
    environment: { <<: *environment, LOCKMESH_ID: b }
    ports: ['127.0.0.1:3002:3000']
    volumes: ['state-b:/var/lib/billing']
  c:
    <<: *voter
    environment: { <<: *environment, LOCKMESH_ID: c }
    ports: ['127.0.0.1:3003:3000']
    volumes: ['state-c:/var/lib/billing']

volumes:
  state-a:
  state-b:
  state-c:
