/**
 * Decides when the only voter dials a member (rule 13.23). Normally the member dials, so a closed
 * port on the voter's host would lock out every other instance.
 */

import type { PeerId } from '../model/ids.ts';
import { freshMs } from './contacts.ts';
import type { OwnState } from './own-state.ts';
import type { LinkedNote, Report } from './report.ts';

interface Member {
  readonly address: string | null;
  /** When it first and last reported this mesh without a quorum. */
  readonly firstHeardAt: number;
  readonly heardAt: number;
  readonly isDialed: boolean;
}

/** How long a replaced instance may keep running. This is Kubernetes' default grace period. */
const exitMsMax = 30_000;

export class MemberDials {
  readonly #self: PeerId;
  readonly #members = new Map<PeerId, Member>();

  constructor(self: PeerId) {
    this.#self = self;
  }

  /** Records a response to this peer's query, and returns whether to dial its sender. */
  onResponse(report: Report, own: OwnState): boolean {
    if (!this.#showsUnlinkedMember(report, own)) return false;
    for (const [id, { heardAt }] of this.#members) {
      if (own.now - heardAt > freshMs && !own.linkedIds.has(id)) this.#members.delete(id);
    }
    // Wait for a second response, because a member usually links by itself before then.
    const known = this.#members.get(report.id);
    // If a candidate has linked by itself, the fault may be on the reporting host. That host must
    // not become ready or get a vote, and the candidate can take over the vote instead.
    const isReached = own.linkedNotes.some((note) => this.#isUndialedCandidate(note));
    const isDialed =
      known !== undefined && !isReached && !this.#isOnlyNewcomer(report, known, own.now);
    const times = { firstHeardAt: known?.firstHeardAt ?? own.now, heardAt: own.now };
    this.#members.set(report.id, { address: report.address, ...times, isDialed });
    return isDialed;
  }

  /**
   * Returns whether the member has never had a quorum, and is the only one that fails to link. It
   * may belong to a release that cannot open connections, and must not replace healthy instances.
   */
  #isOnlyNewcomer({ lastQuorum }: Report, member: Member, now: number): boolean {
    if (lastQuorum || member.isDialed) return false;
    return ![...this.#members.values()].some((other) => failTogether(member, other, now));
  }

  #showsUnlinkedMember({ hasQuorum, id, isLeaving, mesh }: Report, own: OwnState): boolean {
    if (!own.hasQuorum || own.mesh === null || hasQuorum || isLeaving) return false;
    const { configuration, origin } = own.mesh.state;
    const isOnlyVoter = configuration.voters.every((voter) => voter === this.#self);
    return isOnlyVoter && mesh?.state.origin === origin && !own.linkedIds.has(id);
  }

  #isUndialedCandidate({ address, id, isCommand }: LinkedNote): boolean {
    return address !== null && !isCommand && !this.#members.get(id)?.isDialed;
  }
}

/**
 * Returns whether a second instance has failed to link since the member's last response. If one of
 * them is much older, the other may be its replacement, so the older one gets time to exit.
 */
function failTogether(member: Member, other: Member, now: number): boolean {
  if (other.address === member.address || other.heardAt < member.heardAt) return false;
  const apartMs = Math.abs(member.firstHeardAt - other.firstHeardAt);
  const togetherMs = now - Math.max(member.firstHeardAt, other.firstHeardAt);
  return togetherMs >= Math.min(apartMs, exitMsMax);
}
