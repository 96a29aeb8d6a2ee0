/** Redaction takes linear time, because an error can quote any response. */

import { expect, test } from 'vitest';
import { redact } from '../../../src/peer/api/redact.ts';

test.each([
  '?',
  '?key',
  '?key=',
  '&token=1',
  'token=',
  'secret="',
  '://',
  '://a:',
  ';',
  '%3F',
  '.',
])('finishes on megabytes of %s, which would take hours in quadratic time', (unit) => {
  for (const start of ['', 'https://', '?sig=', '?token=1']) {
    const text = `${start}${unit.repeat(2_000_000 / unit.length)}\n\n?api_key=sesame`;
    expect(redact(text).slice(-10)).toBe('?api_key=…');
  }
});
