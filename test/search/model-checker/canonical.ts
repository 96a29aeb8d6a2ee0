/**
 * Maps equivalent snapshots and frames to one canonical form. Unordered lists are sorted, and
 * fields that only explain an error are cleared. Sequence numbers are reset, because a frame is
 * lost only together with its connection.
 */

import type { Frame, Message, NodeSnapshot, VoterReply } from '../../../src/protocol/index.ts';

export function canonicalSnapshot(snapshot: NodeSnapshot): NodeSnapshot {
  const { coordinator, records, recovery, voter } = snapshot;
  const links = snapshot.links.map((link) => ({
    ...link,
    sequenceSent: 0,
    sequenceReceived: 0,
    // No scope checks the age of a record.
    stampLeftAt: Infinity,
    outbox: link.outbox.map(canonicalMessage),
  }));
  const sessions = voter.sessions.sessions.toSorted(
    (a, b) => compare(a.peer, b.peer) || a.incarnation - b.incarnation,
  );
  const rounds = coordinator.rounds.map((round) => ({
    ...round,
    replies: round.replies.map((reply) => reply && canonicalReply(reply)),
  }));
  const open = records.requests.open.map((request) => ({
    ...request,
    answers: request.answers.toSorted((a, b) => compare(a.voter, b.voter)),
  }));
  const restoration = records.restoration && { ...records.restoration, ageMs: 0 };
  return {
    ...snapshot,
    links: links.sort((a, b) => compare(a.peer, b.peer)),
    // No scope has a clock that is too far ahead.
    clocksShown: [],
    // `restore` then computes the exact deadline of the links.
    dueInMs: Infinity,
    unsent: snapshot.unsent.toSorted(),
    recovery: recovery && { ...recovery, unsettled: recovery.unsettled?.toSorted() ?? null },
    voter: { ...voter, sessions: { ...voter.sessions, sessions } },
    coordinator: { ...coordinator, endings: coordinator.endings.toSorted(byKey), rounds },
    records: { ...records, restoration, keepers: [], requests: { ...records.requests, open } },
  };
}

/** A text that is equal for two canonical snapshots only if the snapshots are equal. */
export function keyOf(snapshot: NodeSnapshot): string {
  // JSON writes both Infinity and -Infinity as null, and a limit can be either.
  const limits = snapshot.coordinator.leases.flat().map(({ limit }) => limit);
  return JSON.stringify([snapshot, limits.join()]);
}

export function canonicalFrame(frame: Frame): Frame {
  return { ...frame, sequence: 1, messages: frame.messages.map(canonicalMessage) };
}

function canonicalMessage(message: Message): Message {
  if (message.type === 'queued') return { ...message, ahead: 0, holders: [] };
  if (message.type === 'refuse') return { ...message, holders: [] };
  return message;
}

function canonicalReply({ answer, current, vote, yielded }: VoterReply): VoterReply {
  const sorted = vote && { ...vote, pending: vote.pending.toSorted() };
  return { answer, current, vote: sorted, yielded, ahead: 0, holders: [], repliedAt: 0 };
}

function byKey(a: readonly [string, ...unknown[]], b: readonly [string, ...unknown[]]): number {
  return compare(a[0], b[0]);
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
