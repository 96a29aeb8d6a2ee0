/** Explains why a quorum is missing, for the log and for the errors of calls and `ready()`. */

import type { VoterStatus } from '../api/status.ts';
import { describeList, describeMs } from '../api/words.ts';
import type { FaultCode } from '../runtime/cause.ts';

/** A voter, and the reason why it is not voting. */
export interface Candidate {
  readonly id: string;
  /** Reason why the voter is not voting, or `null` if it is. */
  readonly why: string | null;
  /** Maximum time until the voter starts voting without intervention, or `null` if unknown. */
  readonly votesInMs: number | null;
}

export interface MissingQuorum {
  /** Number of votes required. */
  readonly needed: number;
  readonly voters: readonly Candidate[];
  /** Whether the mesh has the `members` option set. */
  readonly hasMembers: boolean;
  /** Phrase that identifies the voter group, such as `of "x"`, if voters differ by lock name. */
  readonly whose?: string;
}

/** Describes the missing quorum in one or more sentences, without the final period. */
export function describeMissing({ hasMembers, needed, voters, whose = '' }: MissingQuorum): string {
  const missing = voters.filter(isMissing).map((voter) => `${voter.id} (${voter.why})`);
  const available = voters.length - missing.length;
  const check = `Check ${describeList(missing)}`;
  const soon = voters.filter(({ votesInMs }) => votesInMs !== null);
  if (soon.length > 0 && available >= needed) {
    const waitMs = Math.max(...soon.map(({ votesInMs }) => votesInMs ?? 0));
    const who = describeList(soon.map(({ id }) => id));
    const what = `${who} will start voting in ${describeMs(waitMs)}`;
    const andCheck = missing.length > 0 ? `. ${check}` : '';
    if (hasMembers) return `${what}. ${becauseOfMembers}${andCheck}`;
    const cause =
      missing.length === 0
        ? 'voters wait for one lease period after they start'
        : `${describeList(missing)} ${missing.length === 1 ? 'is' : 'are'} missing`;
    return `${what}. The delay occurs because ${cause}`;
  }
  if (available >= needed) return check;
  const of = `${voters.length} voters${whose && ` ${whose}`}`;
  const count = `${available} of ${of} ${available === 1 ? 'is' : 'are'} available`;
  return `${count}, but ${needed} ${needed === 1 ? 'is' : 'are'} required. ${check}`;
}

/** Returns whether the voter is not voting, and waiting alone will not change that. */
function isMissing({ votesInMs, why }: Candidate): boolean {
  return why !== null && votesInMs === null;
}

/**
 * Explains the wait. A voter does not know all members, so it cannot tell when all their earlier
 * locks are gone.
 */
const becauseOfMembers =
  'Until then, non-voting members may still hold locks granted before the voters started. ' +
  'To shorten this wait, reduce the "lease" option. If all of your peers are voters, you can ' +
  'set members: false instead';

/** A voter as this peer sees it, including the reason why it is not voting. */
export interface VoterView extends VoterStatus, Candidate {
  /** Reason why the last dial failed or the last link closed, while the voter is not linked. */
  readonly fault?: FaultCode | undefined;
}
