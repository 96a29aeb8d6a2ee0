FROM node:24-slim
WORKDIR /app
COPY package.json package-lock.json lockmesh-*.tgz ./
# Only fixed voters need the folder, for their state file.
RUN npm ci --omit=dev && install -d -o node -g node /var/lib/billing
# Copy your own code here.
COPY server.mjs ./
# The user node. Kubernetes can check `runAsNonRoot` only for a number.
USER 1000:1000
# Node runs without npm or a shell around it, so it receives SIGTERM itself.
CMD ["node", "server.mjs"]
