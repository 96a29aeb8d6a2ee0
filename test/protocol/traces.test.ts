/**
 * Checks that each trace produces its recorded output. To regenerate the outputs, run
 * `npx vitest run test/protocol/traces.test.ts --update`. Review the diff before you commit it.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { playTrace } from '../support/trace.ts';

const folder = new URL('./traces/', import.meta.url);
const names = readdirSync(folder).filter((name) => name.endsWith('.txt'));

test.each(names)('%s', async (name) => {
  const text = readFileSync(new URL(name, folder), 'utf8');
  await expect(playTrace(text)).toMatchFileSnapshot(`traces/${name}`);
});
