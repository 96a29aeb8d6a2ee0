/** Updates the view of a core with a message that the core received. */

import { roundId } from '../../protocol/model/ids.ts';
import {
  type CoordinatorMessage,
  isRecordMessage,
  type Message,
  type State,
} from '../../protocol/model/message.ts';
import type { Output } from '../../protocol/model/output.ts';
import type { CoreView, LinkView } from './core-view.ts';
import type { KeptSession } from './kept-entry.ts';

export function receive(core: CoreView, link: LinkView, message: Message): void {
  switch (message.type) {
    case 'hello':
    case 'queued':
    case 'refuse':
      return;
    case 'recovered':
      link.recovers = false;
      return;
    case 'state':
      link.recovers = message.fixed?.isRecovering ?? link.recovers;
      if (core.isVoting) return;
      return notePromise(core, link, message);
    case 'vote':
      if (link.tenure !== null) core.votes.vote(link.peer, message);
      return;
    case 'inquire':
      if (link.tenure !== null) core.votes.inquire(link.peer, message);
      return;
    case 'revoke':
      if (link.tenure !== null) core.votes.revoke(message.round);
      return;
    case 'contended':
    case 'watch':
    case 'look':
    case 'view':
    case 'observe':
    case 'leader':
    case 'probe':
    case 'chase':
      return;
    case 'settled':
      if (message.incarnation === core.core.incarnation) core.settled.add(link.peer);
      return;
    case 'release':
    case 'abort': {
      const id = roundId(link.peer, link.incarnation, message.round);
      core.votes.end(id, message.type === 'release' ? message.token : null);
      if (link.session !== null) core.entries.end(link.session, message);
      return;
    }
    default:
      if (link.session !== null && !isRecordMessage(message)) keep(core, link.session, message);
  }
}

function notePromise({ firstPromises }: CoreView, { peer }: LinkView, state: State): void {
  const [key, promised] = [`${peer} ${state.epoch}`, Math.max(state.ballot, state.promised)];
  firstPromises.set(key, Math.min(promised, firstPromises.get(key) ?? Infinity));
}

/** Updates a voter's entries with a message from a coordinator. */
function keep(
  { entries, time: { now } }: CoreView,
  session: KeptSession,
  message: Exclude<CoordinatorMessage, { type: 'settled' | 'release' | 'abort' | 'probe' }>,
): void {
  switch (message.type) {
    case 'prepare':
      return entries.prepare(session, message, now);
    case 'commit':
      return entries.commit(session, message, now);
    case 'live':
      return entries.live(session, message);
    case 'yield':
      return entries.giveBack(session, message);
  }
}

/** Whether `output` closes the link to `peer` unread. Two members read the frame first. */
export function isUnlinkOf(output: Output, peer: string): boolean {
  return output.type === 'unlink' && output.peer === peer && output.reason !== 'members';
}
