// In a clone, run `npm run build`, and then:
//
//     npx vitest run --root examples/billing --config ../simulate-vitest/vitest.config.ts

import { simTest } from 'lockmesh/sim/vitest';
import { options, scenario } from './scenario.mjs';

simTest('no money is lost or charged twice', options, scenario);
