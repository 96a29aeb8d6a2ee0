/**
 * One form for all snapshots, and all frames, that behave alike. Lists without an order are sorted.
 * Fields that only explain an error are emptied. Sequence numbers are reset, because a frame is
 * lost only together with its connection.
 */

import type { Frame, Message, NodeSnapshot } from '../../src/protocol/index.ts';

export function canonicalSnapshot(snapshot: NodeSnapshot): NodeSnapshot {
  const { coordinator, recovery, voter } = snapshot;
  const { leases, table } = coordinator;
  const links = snapshot.links.map((link) => ({
    ...link,
    sequenceSent: 0,
    sequenceHeard: 0,
    outbox: link.outbox.map(canonicalMessage),
  }));
  const sessions = voter.sessions.sessions.toSorted(
    (a, b) => compare(a.peer, b.peer) || a.incarnation - b.incarnation,
  );
  const rounds = table.rounds.map((round) => ({
    ...round,
    replies: round.replies.map(([id, reply]) => [id, canonicalReply(reply)] as const).sort(byKey),
  }));
  return {
    ...snapshot,
    links: links.sort((a, b) => compare(a.peer, b.peer)),
    unsent: snapshot.unsent.toSorted(),
    states: snapshot.states.toSorted(byKey),
    recovery: recovery && { ...recovery, unsettled: recovery.unsettled?.toSorted() ?? null },
    voter: { ...voter, sessions: { ...voter.sessions, sessions } },
    coordinator: {
      ...coordinator,
      leases: leases.toSorted((a, b) => compare(a.voter, b.voter)),
      table: { ...table, endings: table.endings.toSorted(byKey), rounds },
    },
  };
}

/** A text that is equal for two canonical snapshots only if the snapshots are equal. */
export function keyOf(snapshot: NodeSnapshot): string {
  // JSON writes both Infinity and -Infinity as null, and a limit can be either.
  const tenures = snapshot.coordinator.leases.flatMap((voter) => voter.tenures);
  return JSON.stringify([snapshot, tenures.map(({ limitInMs }) => limitInMs).join()]);
}

export function canonicalFrame(frame: Frame): Frame {
  return { ...frame, sequence: 1, messages: frame.messages.map(canonicalMessage) };
}

function canonicalMessage(message: Message): Message {
  if (message.type === 'queued') return { ...message, ahead: 0, holders: [] };
  if (message.type === 'refuse') return { ...message, holders: [] };
  return message;
}

export type Round = NodeSnapshot['coordinator']['table']['rounds'][number];
type VoterReply = Round['replies'][number][1];

function canonicalReply({ answer, current, vote, yielded }: VoterReply): VoterReply {
  const sorted = vote && { ...vote, pending: vote.pending.toSorted() };
  return { answer, current, vote: sorted, yielded, ahead: 0, holders: [] };
}

function byKey(a: readonly [string, ...unknown[]], b: readonly [string, ...unknown[]]): number {
  return compare(a[0], b[0]);
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
