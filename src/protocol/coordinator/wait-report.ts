/** Reports why a claim is waiting: each voter's reply, the holders, and the claims ahead. */

import type { Group } from '../model/groups.ts';
import { ownerOf, type PeerId } from '../model/ids.ts';
import type { Holder, Resource } from '../model/message.ts';
import type { KnownHolder, VoterAnswer, WaitReport } from '../model/output.ts';
import { isSameGroup } from '../model/voter-set.ts';
import { queueOf } from '../queue/queue.ts';
import type { Claim } from './claim.ts';
import type { NodeContext } from './node-context.ts';
import { aheadAt, hasOthersAhead, isUnconditional, type Round, type VoterReply } from './round.ts';
import type { VoterStates } from './voter-states.ts';

/** Maximum number of queue positions to walk, because thousands of followers may fail together. */
const walkMax = 256;

/**
 * Returns whether the claim is waiting for another claim, or for a quorum in a group that is
 * smaller than the whole voter set. In both cases, a claim on a different name might succeed.
 */
export function isBlocked({ resources, round, state }: Claim, context: NodeContext): boolean {
  if (state === 'following' || (round !== null && hasOthersAhead(round))) return true;
  const { voters } = context;
  const votes = (voter: PeerId): boolean => context.stateOf(voter) === 'voting';
  const { groups } = voters.groupsOf(resources);
  return groups.some(
    (it) => it.indexes.length < voters.all.length && !voters.hasQuorumIn(it, votes),
  );
}

/** Builds a claim's wait report. A follower reports the replies to the round that it follows. */
export function waitReportOf(
  claim: Claim,
  context: NodeContext,
  voterStates: VoterStates,
): WaitReport {
  const head = claim.follows?.head ?? claim;
  const replies = head.round?.replies ?? [];
  const voterGroups = context.voters.groupsOf(claim.resources);
  const voters = voterGroups.indexes.map((index): VoterAnswer => {
    const voter = context.voters.voterAt(index);
    const state = context.stateOf(voter);
    if (state === 'unlinked') return { voter, answer: 'unlinked' };
    const answer = head.round === null ? 'unasked' : answerOf(replies[index]);
    return state === 'recovering' ? { voter, answer, isRecovering: true } : { voter, answer };
  });
  const decides = (group: Group, resource: Resource): boolean =>
    context.voters.groupsOf([resource]).groups.some((other) => isSameGroup(group, other));
  // Report a stalled claim like one that waits for the first quorum at startup (rule 13.15).
  const isStalled = claim.state === 'parked' && voterStates.wasSeenFor(claim.resources);
  const groups = voterGroups.groups.map((group) => ({
    names: claim.resources.filter((it) => decides(group, it)).map(({ name }) => name),
    voters: group.indexes.map((index) => context.voters.voterAt(index)),
    seen: !isStalled && voterStates.wasSeenIn(group),
    ...(context.voters.target !== null && { quorum: group.quorum }),
  }));
  const local = context.holdersAhead(head.number);
  const holders = holdersOf(replies, local);
  if (head.state === 'held') holders.push({ peer: context.options.id, heldForMs: null });
  const ahead = Math.max(local.length, ...Array.from(replies, aheadAt)) + aheadInLine(claim);
  return { voters, groups, holders, ahead };
}

/**
 * Counts the claims ahead of a follower: the claim that owns the round, and the earlier followers.
 * If there are more than `walkMax`, counts all other claims in the queue instead, as voters do.
 */
function aheadInLine({ place: own }: Claim): number {
  let count = 0;
  for (let place = own; place?.item.state === 'following'; place = place.previous) {
    if (++count > walkMax) return queueOf(place).size - 1;
  }
  return count;
}

function answerOf(reply: VoterReply | undefined): VoterAnswer['answer'] {
  if (!reply?.current) return 'silent';
  const { answer, vote } = reply;
  if (answer === 'busy' || answer === 'overloaded') return answer;
  if (vote === null) return 'queued';
  return isUnconditional(vote) ? 'yes' : 'behind';
}

/** Returns the holders that voters have reported, or else the peers that the votes wait for. */
function holdersOf(replies: Round['replies'], local: readonly Holder[]): KnownHolder[] {
  const known = new Map<PeerId, KnownHolder>();
  for (const { peer, heldForMs } of local.concat(replies.flatMap((it) => it?.holders ?? []))) {
    known.set(peer, { peer, heldForMs: Math.max(known.get(peer)?.heldForMs ?? 0, heldForMs) });
  }
  if (known.size > 0) return [...known.values()];
  const peers = replies.flatMap((reply) => reply?.vote?.pending[0] ?? []).map(ownerOf);
  return [...new Set(peers)].map((peer) => ({ peer, heldForMs: null }));
}
