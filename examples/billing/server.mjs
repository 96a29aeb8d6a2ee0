// The production entry point. The test loads app.mjs instead, because it opens no port.

import { app } from './app.mjs';

await app.listen({ host: process.env.HOST, port: Number(process.env.PORT ?? 3000) });
