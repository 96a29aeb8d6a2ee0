services:
  billing:
    build: .
    scale: 3
    restart: unless-stopped
    stop_grace_period: 60s
    environment:
      LOCKMESH_DISCOVER: billing:7400 # the name of the service lists its containers
      LOCKMESH_DISCOVERY_DELAY: '0' # Docker's DNS has no cache
      LOCKMESH_SECRET: ${LOCKMESH_SECRET:?Set LOCKMESH_SECRET}
    ports: ['127.0.0.1::3000']
    healthcheck:
      test:
        - CMD
        - node
        - --eval
        - "fetch('http://127.0.0.1:3000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"
      interval: 5s
      start_period: 30s
