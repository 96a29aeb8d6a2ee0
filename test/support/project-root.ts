/** Finds the project's root directory, for code that runs both from source and from `dist`. */

import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export function projectRoot(): string {
  const up = import.meta.url.endsWith('.ts') ? '../..' : '../../..';
  return resolve(fileURLToPath(new URL(up, import.meta.url)));
}
