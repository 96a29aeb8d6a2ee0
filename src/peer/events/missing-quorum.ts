/**
 * Explains a missing quorum. The log, the errors of calls and `ready()` all use this text.
 */

import type { VoterStatus } from '../api/status.ts';
import { describeList, describeMs } from '../api/words.ts';
import type { FaultCode } from '../runtime/cause.ts';

/** A voter, and what keeps it from voting. */
export interface Candidate {
  readonly id: string;
  /** Why the voter does not vote; `null` if it votes. */
  readonly why: string | null;
  /** The longest time until the voter votes without intervention; `null` if unknown. */
  readonly votesInMs: number | null;
}

export interface MissingQuorum {
  /** How many of the voters must vote. */
  readonly needed: number;
  readonly voters: readonly Candidate[];
  /** Whether the mesh has the option `members`. */
  readonly hasMembers: boolean;
  /** Names the group if not every voter decides on every name, for example `of "x"`. */
  readonly whose?: string;
}

/** One or more sentences, the last without its full stop. */
export function describeMissing({ hasMembers, needed, voters, whose = '' }: MissingQuorum): string {
  const missing = voters.filter(isMissing).map((voter) => `${voter.id} (${voter.why})`);
  const available = voters.length - missing.length;
  const check = `Check ${describeList(missing)}`;
  const soon = voters.filter(({ votesInMs }) => votesInMs !== null);
  if (soon.length > 0 && available >= needed) {
    const waitMs = Math.max(...soon.map(({ votesInMs }) => votesInMs ?? 0));
    const who = describeList(soon.map(({ id }) => id));
    const act = `${who} will start voting in ${describeMs(waitMs)}`;
    const andCheck = missing.length > 0 ? `. ${check}` : '';
    if (hasMembers) return `${act}. ${becauseOfMembers}${andCheck}`;
    const cause =
      missing.length === 0
        ? 'voters wait for one lease period after they start'
        : `${describeList(missing)} ${missing.length === 1 ? 'is' : 'are'} missing`;
    return `${act}. The delay occurs because ${cause}`;
  }
  if (available >= needed) return check;
  const of = `${voters.length} voters${whose && ` ${whose}`}`;
  const count = `${available} of ${of} ${available === 1 ? 'is' : 'are'} available`;
  return `${count}, but ${needed} ${needed === 1 ? 'is' : 'are'} required. ${check}`;
}

/** Whether the voter does not vote, and waiting does not help. */
function isMissing({ votesInMs, why }: Candidate): boolean {
  return why !== null && votesInMs === null;
}

/** No voter knows all members, so none can know that all of them have lost their locks. */
const becauseOfMembers =
  'Until then, non-voting members may still hold locks granted before the voters started. ' +
  'To shorten this wait, reduce the "lease" option. If all of your peers are voters, you can ' +
  'set members: false instead';

/** A voter as this peer sees it, with what keeps it from voting. */
export interface VoterView extends VoterStatus, Candidate {
  /** Why the last dial or link ended, while the voter has no link. */
  readonly fault?: FaultCode | undefined;
}
