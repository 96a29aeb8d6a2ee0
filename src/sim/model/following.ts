/** Moves the view of a core to a newer state of its mesh (protocol.md, sections 12 and 16). */

import type { SessionNumber } from '../../protocol/model/ids.ts';
import type { CoreView, LinkView } from './core-view.ts';
import { admits, factsOf, isAlike, isFirst, isOtherMesh, type KnownState } from './mesh-facts.ts';

/** Applies a newer state to the view of a core (rules 12.5, 12.8, 12.14, 16.2). */
export function adopt(core: CoreView, state: KnownState): void {
  const { entries, votes } = core;
  const losesAll = isOtherMesh(core.mesh, state);
  for (const claim of [...core.byNumber.values(), ...core.lingering.values()]) {
    votes.keep(claim.number, losesAll ? -Infinity : core.validUntil(claim));
  }
  core.past.push({ mesh: core.mesh, endedIn: core.steps, endedAt: core.time.now });
  core.mesh = factsOf(core.mesh, state);
  votes.forgetEchoes(core.mesh);
  entries.setLease(core.mesh.ofVoter.leaseMs);
  for (const link of core.links.values()) {
    followSession(core, link, link.named);
  }
  if (core.mesh.voters.includes(core.core.peer) !== core.isVoter) changeRole(core);
}

function changeRole(core: CoreView): void {
  const { entries, time } = core;
  core.isVoter = !core.isVoter;
  core.hasChangedRole = true;
  if (!core.isVoter) {
    core.isVoting = false;
    entries.retire();
  }
  for (const link of core.links.values()) {
    link.session = core.isVoter ? entries.link(link, time.now) : null;
  }
}

/** Applies the session number of a HELLO or STATE. A new session is like a new link (12.14). */
export function followSession(core: CoreView, link: LinkView, named: SessionNumber): void {
  const { incarnation, peer, tenure } = link;
  link.named = named;
  const session = admits(core.mesh, core.core.peer) ? named : 0;
  if (session === (tenure?.session ?? 0)) return;
  if (tenure !== null) core.votes.unlink(peer);
  link.tenure = session === 0 ? null : core.votes.greet(peer, { incarnation, session });
}

/** An echo counts only if its voter has the state of this core (rules 12.5, 12.13). */
export function countEcho({ mesh, votes }: CoreView, link: LinkView, echo: number): void {
  const { report, tenure, version } = link;
  const agrees = report === null ? isFirst(mesh) || version < 3 : isAlike(report, mesh);
  if (tenure !== null && agrees) votes.echo(tenure, echo);
}
