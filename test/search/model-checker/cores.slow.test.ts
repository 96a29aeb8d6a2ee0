/**
 * A core that is restored from its canonical snapshot before each step behaves like a core that
 * keeps running. This fails if a snapshot omits a field, or if the canonical form drops a field
 * that matters.
 */

import { expect, test } from 'vitest';
import { Node, type Time, wallMs } from '../../../src/protocol/index.ts';
import { Stream } from '../../../src/sim/world/random.ts';
import { actionsOf } from './actions.ts';
import { canonicalFrame, canonicalSnapshot, keyOf } from './canonical.ts';
import { type Core, Cores, type Effect, type Event, now, play, type Step } from './cores.ts';
import { Mesh } from './mesh.ts';
import { peerOf } from './scope.ts';
import { releaseScopes } from './scopes.ts';

/** Repeats each step on a core that is never restored, and compares the results. */
class ComparedCores extends Cores {
  readonly #live = new Map<number, { node: Node; time: Time }>();

  override step(core: Core, event: number): Step {
    const step = super.step(core, event);
    const live = this.#live.get(core.process);
    const start = live?.time ?? { now, wall: wallMs(core.wall) };
    const node = live?.node ?? new Node(core.options, start);
    const { outputs, time } = play(node, inSequence(this.eventAt(event), node, start), start);
    this.#live.set(core.process, { node, time });

    expect(keyOf(this.at(step.next).snapshot)).toBe(keyOf(canonicalSnapshot(node.snapshot(time))));
    const effects = byLink(step.effects).map((it) =>
      it.type === 'send' ? this.eventAt(it.event).input : it,
    );
    expect(effects).toMatchObject(
      byLink(outputs).map((it) =>
        it.type === 'frame' ? { frame: canonicalFrame(it.frame) } : { type: it.type },
      ),
    );
    return step;
  }
}

/** The canonical form sorts the links, so only the outputs for one link have an order. */
function byLink(effects: readonly Effect[]): readonly Effect[] {
  const linkOf = (effect: Effect): number => {
    if (effect.type === 'send') return effect.to;
    if (effect.type === 'frame') return peerOf(effect.to);
    return effect.type === 'unlink' ? peerOf(effect.peer) : -1;
  };
  return effects.toSorted((one, other) => linkOf(one) - linkOf(other));
}

/** Gives a frame the sequence number that its receiver expects. */
function inSequence(event: Event, node: Node, time: Time): Event {
  const { input } = event;
  if (input?.type !== 'frame') return event;
  const link = node.snapshot(time).links.find(({ peer }) => peer === input.peer);
  const sequence = (link?.sequenceReceived ?? 0) + 1;
  return { input: { ...input, frame: { ...input.frame, sequence } } };
}

test.each(releaseScopes)('restored cores behave like live ones in $name', (scope) => {
  expect.hasAssertions();
  // Paths that include a configuration change or record copies are long.
  const seeds = scope.changes.length > 0 || scope.knowsRecords ? 1 : 3;
  for (let seed = 1; seed <= seeds; seed += 1) {
    const random = Stream.of(seed, scope.name);
    const actions = actionsOf(new Mesh(scope, new ComparedCores()));
    while (actions.some((action) => action.isPossible())) {
      random.pick(actions.filter((action) => action.isPossible())).take();
    }
  }
});
