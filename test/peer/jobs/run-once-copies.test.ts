/** Many `runOnce` callers that each decode a copy of one large result (rule 6.11). */

import { expect, test, vi } from 'vitest';
import { decodeResult } from '../../../src/peer/codec/result-codec.ts';
import { onePeer } from '../../support/world.ts';

vi.mock('../../../src/peer/codec/result-codec.ts', { spy: true });

test.each([
  ['wait for the work', false],
  ['find a cached result', true],
])('callers that %s decode their copies over several turns', async (_, isCached) => {
  const { world, peer } = await onePeer({}, { isPaced: true });
  const call = () => peer.runOnce('report', () => ({ rows: 1 }), { keep: 60_000 });
  if (isCached) await world.run(call(), 1);
  // Each copy uses up a turn.
  const decode = vi.mocked(decodeResult).mockClear();
  decode.mockImplementation(() => {
    world.stall(60);
    return { rows: 1 };
  });
  const results = Promise.all(Array.from({ length: 10 }, call));
  const copiesPerTurn: number[] = [];
  for (let turn = 0; turn < 100; turn++) {
    await world.step();
    copiesPerTurn.push(decode.mock.calls.length);
    decode.mockClear();
  }
  decode.mockReset();
  expect(await results).toEqual(Array(10).fill({ rows: 1 }));
  expect(Math.max(...copiesPerTurn)).toBeLessThanOrEqual(2);
});
