import { app } from './app.mjs';

await app.listen({ host: process.env.HOST, port: Number(process.env.PORT ?? 3000) });
