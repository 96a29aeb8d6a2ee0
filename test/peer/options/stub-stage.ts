/** Sets the environment variables from which a peer infers its stage, until the test ends. */

import { vi } from 'vitest';

const nodeEnvs = { deployed: 'production', development: 'test', unknown: undefined };

export function stubStage(stage: keyof typeof nodeEnvs): void {
  vi.stubEnv('NODE_ENV', nodeEnvs[stage]);
  vi.stubEnv('npm_lifecycle_event', undefined);
}
