/** The traces of founding. `-u` writes their outputs anew. */

import { expect, test } from 'vitest';
import { filesIn, textOf } from '../tidy/sources.ts';
import { playTrace } from './trace.ts';

test.each(filesIn('test/discovery/traces', '.txt'))('%s', async (path) => {
  await expect(playTrace(textOf(path))).toMatchFileSnapshot(`../../${path}`);
});
