import { Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

// A broken connection fails its query. Without these listeners, it would also crash the process.
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

export const db = new Kysely({ dialect: new PostgresDialect({ pool }) });
