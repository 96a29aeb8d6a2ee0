// Start a throwaway PostgreSQL server and set TEST_DATABASE_URL, as in docs/testing.md. The test
// erases that database. In a clone, run `npm ci`, and then:
//
//     npx vitest run --root examples/billing --config ../simulate-vitest/vitest.config.ts

import { simTest } from 'lockmesh/sim/vitest';
import { afterAll } from 'vitest';
import { db, options, scenario } from './scenario.mjs';

afterAll(() => db.end());

simTest('no money is lost or charged twice', options, scenario);
