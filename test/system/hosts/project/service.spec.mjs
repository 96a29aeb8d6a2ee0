/** For Jest and vitest. */

import { serve } from './service.mjs';

test('the service does its work', () => {
  process.stderr.write(`The browser is ${globalThis.window?.navigator.userAgent}\n`);
  return serve();
}, 600_000);
