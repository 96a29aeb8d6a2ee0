/** Plays the bootstrap traces. `-u` regenerates their outputs. */

import { expect, test } from 'vitest';
import { playTrace } from '../../support/discovery-trace.ts';
import { filesIn, textOf } from '../../support/sources.ts';

test.each(filesIn('test/protocol/discovery/traces', '.txt'))('%s', async (path) => {
  await expect(playTrace(textOf(path))).toMatchFileSnapshot(`../../../${path}`);
});
