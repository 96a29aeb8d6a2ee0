/** The recent events that a peer keeps for observers. */

import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import { Journal } from '../../../src/peer/events/journal.ts';

test('a repeated warning does not evict the last warning of a different type', () => {
  const events = new EventEmitter();
  const journal = new Journal({ wall: () => 0 } as never, { add: events.on.bind(events) } as never);
  events.emit('warning', { type: 'two-meshes', message: 'once' });
  for (let count = 1; count <= 100; count += 1) {
    events.emit('warning', { type: 'refused', message: `${count}` });
  }
  expect(journal.warnings).toHaveLength(32);
  expect(journal.warnings.slice(0, 2)).toMatchObject([{ message: 'once' }, { message: '70' }]);
  expect(journal.warnings.at(-1)).toMatchObject({ message: '100' });
});
