FROM node:24-slim
WORKDIR /app
COPY package.json package-lock.json lockmesh-*.tgz ./
RUN npm ci --omit=dev && install -d -o node -g node /var/lib/billing
COPY server.mjs ./
USER node
# Node runs without npm or a shell around it, so it receives SIGTERM itself.
CMD ["node", "server.mjs"]
