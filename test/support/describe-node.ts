/** Describes a node: its voter's entries in order, and its coordinator's rounds. */

import type { VoterReply } from '../../src/protocol/coordinator/round.ts';
import { noStamp } from '../../src/protocol/model/clock.ts';
import { roundId } from '../../src/protocol/model/ids.ts';
import type { NodeSnapshot } from '../../src/protocol/node.ts';
import { type EntrySnapshot, notice, wasSent } from '../../src/protocol/voter/entry.ts';
import { describeResources, describeStamp } from '../../src/sim/trace/describe.ts';

export function describeNode(snapshot: NodeSnapshot): string[] {
  const { voter, coordinator, recovery, slots: voters } = snapshot;
  const rivals = recovery?.rivals.map((peer) => `, gives way to ${peer}`) ?? [];
  const lines: string[] = recovery === null ? [] : [`in recovery${rivals.join('')}`];
  for (const entry of voter.table.entries) lines.push(describeEntry(entry));
  for (const { number, resources, state } of coordinator.claims) {
    const round = coordinator.rounds.find((other) => other.number === number);
    const what = `round ${number} ${describeResources(resources)} ${state}`;
    const votes = voters.flatMap((voter, index) => {
      const reply = round?.replies[index];
      return reply === undefined ? [] : `${voter}:${describeReply(reply)}`;
    });
    const token = describeStamp(round?.token ?? noStamp);
    lines.push(`${what} token=${token} votes ${votes.join(' ') || 'none'}`);
  }
  return lines;
}

function describeEntry(entry: EntrySnapshot): string {
  const { resources, token, generation, committedAt } = entry;
  const inquired = wasSent(entry, notice.inquire);
  const answer = entry.answer === 'voted-after' ? 'voted' : entry.answer;
  const state = committedAt === null ? answer : 'committed';
  const id = roundId(entry.peer, entry.incarnation, entry.round);
  const what = `${id} ${describeResources(resources)} ${state} token=${describeStamp(token)}`;
  return `entry ${what} generation=${generation}${inquired ? ' inquired' : ''}`;
}

function describeReply({ answer, vote, yielded }: VoterReply): string {
  if (vote === null && answer === 'voted') return 'forgotten';
  if (vote === null) return yielded > 0 ? `${answer}(${yielded})` : answer;
  if (vote.pending.length === 0) return `yes(${vote.generation})`;
  return `after ${vote.pending.join(',')}(${vote.generation})`;
}
