import { expect, test } from 'vitest';
import { TimedOutVoters } from '../../../src/protocol/discovery/timed-out-voters.ts';

test.each([
  [['a'], 'refuses'],
  [['a', 'b'], 'silent'],
])('after timeouts of %j, the restarted container at a counts as "%s"', (ids, kind) => {
  const voters = new TimedOutVoters();
  voters.review({ mesh: null, linkedIds: new Set(), timedOut: new Map(ids.map((id) => [id, id])) });
  expect(voters.interpret('a', { kind: 'refuses' }, ['a']).kind).toBe(kind);
});
