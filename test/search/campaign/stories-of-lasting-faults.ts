/** Stories of partial network faults that last until the story ends (rule 13.23). */

import assert from 'node:assert/strict';
import type { SimNode } from '../../../src/sim/index.ts';
import { runStateOfSim } from '../../../src/sim/scenario/sim.ts';
import type { Network } from '../../../src/sim/world/network.ts';
import type { DeployedRun, DeployedStory, Plot } from './deployed-run.ts';
import { requireGrants } from './lasting-fault.ts';
import { type Goal, withGoals } from './story-goals.ts';

/** A held lock delays the removal of its holder's vote, which would hide a lockout. */
const base = { holdsNothing: true, isBrief: true, severity: 'minor' } as const;

const plots = {
  'lasting-refused-link': {
    ...base,
    warm: 3,
    async play(run) {
      const [one, other] = await twoVoters(run);
      const network = networkOf(run);
      network.link(one.id, other.id).refuse();
      network.link(other.id, one.id).refuse();
      network.reset(one.id, other.id, [0, 0]);
      await requireSameVoters(run, one);
      await requireGrants(run);
    },
  },

  // A spare member restores fault tolerance, because the voters then all reach each other.
  'lasting-link-with-a-spare': {
    ...base,
    warm: [1, 1, 1, 1],
    async play(run) {
      const [one, other] = await twoVoters(run);
      const spare = run.pick('member');
      // Only the first voter proposes, so only its own broken link causes a change (rule 13.10).
      const first = run.deployment.voters.reduce((min, it) =>
        it.peer.id < min.peer.id ? it : min,
      );
      cut(run, first, first === one ? other : one);
      await run.until(() => run.deployment.voters.includes(spare), 30);
      await requireGrants(run);
    },
  },

  'lasting-zones': {
    ...base,
    warm: [1, 2, 3, 1, 2, 3],
    async play(run) {
      const [one, other] = await twoVoters(run);
      const near = ({ zone }: SimNode) => run.deployment.instances.filter((it) => it.zone === zone);
      for (const left of near(one)) for (const right of near(other)) cut(run, left, right);
      await run.pass(50);
      await requireGrants(run);
    },
  },

  'lasting-link-to-the-only-voter': {
    ...base,
    warm: 2,
    async play(run) {
      const voter = run.pick('voter');
      cut(run, voter, run.add(3));
      await run.pass(60);
      await requireSameVoters(run, voter);
      await requireGrants(run);
    },
  },

  // An instance that opens no connections must stay out, and the vote must come to rest.
  'lasting-egress-rule': {
    ...base,
    warm: 2,
    async play(run) {
      const voter = run.pick('voter');
      const healthy = [...run.deployment.instances];
      const added = run.add(3);
      for (const { id } of healthy) networkOf(run).link(added.id, id).refuse();
      await run.pass(80);
      await requireSameVoters(run, voter);
      await requireGrants(run, healthy);
      const { ready } = added.peer.health();
      run.check('liveness', !ready, 'A faulty instance is ready, so a rollout would continue');
    },
  },

  // To a single instance, a release that opens no connections looks like its own closed port.
  'lasting-egress-rule-in-a-rollout': {
    ...base,
    warm: 1,
    async play(run) {
      const healthy = run.pick('voter');
      const added = run.add(2);
      networkOf(run).link(added.id, healthy.id).refuse();
      await run.pass(80);
      await requireGrants(run, [healthy]);
      const { ready } = added.peer.health();
      run.check('liveness', !ready, 'A faulty instance is ready, so a rollout would continue');
    },
  },

  // A second faulty instance is no evidence of a closed port either.
  'lasting-egress-rule-on-two-hosts': {
    ...base,
    warm: 1,
    async play(run) {
      const healthy = run.pick('voter');
      const network = networkOf(run);
      const first = run.add(2);
      network.link(first.id, healthy.id).refuse();
      await run.pass(40);
      const second = run.add(3);
      network.link(second.id, healthy.id).refuse();
      network.link(second.id, first.id).refuse();
      network.link(first.id, second.id).refuse();
      await run.pass(70);
      const keepsVote = run.deployment.voters.includes(healthy);
      run.check('churn', keepsVote, 'The only healthy instance has lost its vote');
      await requireGrants(run, [healthy]);
      const isReady = [first, second].some(({ peer }) => peer.health().ready);
      run.check('liveness', !isReady, 'A faulty instance is ready, so a rollout would continue');
    },
  },

  // The oldest instance bootstraps, so the closed port belongs to the only voter.
  'lasting-closed-port': {
    ...base,
    async play(run) {
      const first = run.add(1);
      await run.pass(0.5, 2);
      const others = run.sim.random
        .pick([
          [2, 3],
          [2, 3, 1, 2],
        ])
        .map((it) => run.add(it));
      for (const { id } of others) networkOf(run).link(id, first.id).refuse();
      await run.pass(120);
      await requireSameVoters(run, first);
      await requireGrants(run);
    },
  },
} satisfies Record<string, Plot>;

const egressRule: Goal = ['firewalled voter refuses a query', 'firewalled voter gets a lock'];

export const storiesOfLastingFaults: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'lasting-refused-link': [['firewalled voter loses a link', 'firewalled voter gets a lock']],
  'lasting-link-with-a-spare': [['cut-off voter times out a link', 'cut-off voter loses its vote']],
  'lasting-zones': [['cut-off member times out a link', 'cut-off member gets a lock']],
  'lasting-link-to-the-only-voter': [
    ['cut-off voter ignores a query', 'cut-off newcomer gets a quorum'],
  ],
  'lasting-egress-rule': [egressRule],
  'lasting-egress-rule-in-a-rollout': [egressRule],
  'lasting-egress-rule-on-two-hosts': [[...egressRule, 'firewalled newcomer refuses a query']],
  'lasting-closed-port': [
    [
      'firewalled newcomer bootstraps',
      'firewalled newcomer gets a quorum',
      'firewalled member gains a vote',
    ],
  ],
});

/** Waits until the choice of voters is final, and returns two of them. */
async function twoVoters(run: DeployedRun): Promise<readonly [SimNode, SimNode]> {
  await run.pass(40);
  const [one, other] = run.sim.random.shuffled(run.deployment.voters);
  assert(one && other, 'The mesh has only one voter');
  return [one, other];
}

function cut({ sim }: DeployedRun, one: SimNode, other: SimNode): void {
  sim.link(one.id, other.id).hold();
  sim.link(other.id, one.id).hold();
}

function networkOf({ sim }: DeployedRun): Network {
  return runStateOfSim.get(sim)?.world.network ?? assert.fail('The simulation has no network');
}

async function requireSameVoters(run: DeployedRun, { peer }: SimNode): Promise<void> {
  const before = peer.status().epoch;
  await run.pass(90);
  const changes = peer.status().epoch - before;
  run.check('churn', changes === 0, `The voters changed ${changes} times during a constant fault`);
}
