/** Runs the protocol and discovery traces, for a mutant with `check traces`. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { playTrace as playDiscovery } from '../../support/discovery-trace.ts';
import { projectRoot } from '../../support/project-root.ts';
import { playTrace } from '../../support/trace.ts';
import type { Failure } from './search.ts';

const players = {
  'test/protocol/traces': playTrace,
  'test/protocol/discovery/traces': playDiscovery,
};

/** Reports the first trace that throws, or whose output differs from its file. */
export function failureOf(): Failure | null {
  for (const [directory, play] of Object.entries(players)) {
    for (const name of readdirSync(join(projectRoot(), directory))) {
      const text = readFileSync(join(projectRoot(), directory, name), 'utf8');
      try {
        if (play(text) !== text) return { check: 'traces', message: name };
      } catch (error) {
        return { check: 'traces', message: `${name}: ${error}` };
      }
    }
  }
  return null;
}
