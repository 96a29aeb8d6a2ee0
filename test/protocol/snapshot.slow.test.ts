/**
 * Checks that a snapshot contains the whole state. Each trace is played with cores that are
 * restored from their own snapshots after each step, so a field that `restore` omits changes the
 * output.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { playTrace } from '../support/trace.ts';
import { TraceMesh } from '../support/trace-mesh.ts';

const folder = new URL('./traces/', import.meta.url);
const names = readdirSync(folder).filter((name) => name.endsWith('.txt'));

test.each(names)('restored cores play %s in the same way', (name) => {
  const text = readFileSync(new URL(name, folder), 'utf8');
  const mesh = new TraceMesh();
  mesh.restoresCores = true;
  expect(playTrace(text, mesh)).toBe(text);
});
