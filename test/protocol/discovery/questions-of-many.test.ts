/**
 * Tests that peers without a quorum open few connections, even if none can bootstrap (rule 13.4).
 */

import { expect, test } from 'vitest';
import { Discovery } from '../../../src/protocol/discovery/discovery.ts';
import type { DiscoveryInput, OwnState } from '../../../src/protocol/discovery/own-state.ts';
import { network } from '../../../src/protocol/discovery/platform.ts';
import { noStamp } from '../../../src/protocol/model/clock.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';

const list = Array.from({ length: 12 }, (_, at) => `10.0.0.${at + 1}:7400`);

/** Counts the pairs that still query each other long after lookups began to return `later`. */
function pairsAfter(later: DiscoveryInput): number {
  let now = 0;
  const options = { delayMs: 60_000, leaseMs: 10_000, platform: network };
  const peers = new Map(
    list.map((address, at) => {
      return [address, new Discovery({ ...options, id: peerId(`p${at}`), startedAt: at }, now)];
    }),
  );
  const ownState = (address: string): OwnState => ({
    ...{ now, wall: now, addresses: [address], mesh: null, clock: noStamp },
    ...{
      hasQuorum: false,
      holdsLocks: false,
      gathered: [],
      isHidden: false,
      phase: 'open',
      linkedIds: new Set<string>(),
      linkedNotes: [],
      linked: new Set(),
    },
  });
  const peerAt = (address: string): Discovery => peers.get(address) ?? expect.fail(address);
  const pairs = new Set<string>();
  for (; now < 20_000; now += 500) {
    if (now === 15_000) pairs.clear();
    const inputs = list.map((address): [string, DiscoveryInput] => [address, { type: 'wake' }]);
    for (const [from, input] of inputs) {
      for (const output of peerAt(from).step(input, ownState(from))) {
        if (output.type === 'list')
          inputs.push([from, now < 2_000 ? { type: 'listed', list } : later]);
        if (output.type !== 'ask') continue;
        const { address } = output;
        const report = peerAt(address).report(ownState(address));
        pairs.add(`${from} ${address}`);
        const question = peerAt(from).report(ownState(from));
        inputs.push([address, { type: 'asked', report: question }]);
        inputs.push([
          from,
          { type: 'result', address, result: { kind: 'answers', report, question } },
        ]);
      }
    }
  }
  return pairs.size;
}

test.each<[string, DiscoveryInput]>([
  ['lists all peers', { type: 'listed', list }],
  ['fails', { type: 'list-failed', detail: 'no answer' }],
])('only the oldest peer queries all others while the discovery source %s', (_, later) => {
  expect(pairsAfter(later)).toBe(list.length - 1);
});
