/** The situations that a scope requires its search to reach, so that passing is meaningful. */

import type { MeshState, Round } from '../../../src/protocol/index.ts';
import { unreachable } from '../../../src/protocol/model/assert.ts';
import type { Status } from './callers.ts';
import type { Core } from './cores.ts';
import type { Mesh } from './mesh.ts';
import type { Goal, RecordGoal } from './scope.ts';

export function isReached(mesh: Mesh, goal: Goal): boolean {
  const { callers, peers } = mesh;
  switch (goal) {
    case 'granted':
      return some(mesh, 'held');
    case 'waits for a holder':
      return some(mesh, 'held') && some(mesh, 'waiting');
    case 'handed over':
      return some(mesh, 'held') && some(mesh, 'over') && !some(mesh, 'unasked');
    case 'granted after a crash':
      return (
        some(mesh, 'held') && some(mesh, 'over') && peers.some((peer) => !mesh.isRunning(peer))
      );
    case 'renewed after an exit':
      return someCore(mesh, ({ snapshot, valid }) => {
        return valid !== 0 && snapshot.coordinator.leases.flat().some((it) => it.hasExited);
      });
    case 'held together':
      return callers.claims.every((claim) => callers.statusOf(claim) === 'held');
    case 'all over':
      return callers.claims.every((claim) => callers.statusOf(claim) === 'over');
    case 'downgraded':
      return callers.claims.some((claim) => callers.isDowngraded(claim));
    case 'holds while another recovers':
      return some(mesh, 'held') && someCore(mesh, ({ snapshot }) => snapshot.recovery !== null);
    case 'recovered':
      return someCore(mesh, (core) => core.options.incarnation > 1 && !core.snapshot.recovery);
    case 'vote given back':
      return someRound(mesh, ({ replies }) => replies.some((reply) => Boolean(reply?.yielded)));
    case 'holder passes':
      return some(mesh, 'held') && someCore(mesh, hasPassingHolder);
    case 'granted again':
      return someRound(mesh, ({ given }) => given > 1);
    case 'held in joint':
      return someCore(mesh, ({ snapshot: { changes, coordinator }, valid }) => {
        return valid !== 0 && changes.state.target !== null && coordinator.kept.length === 0;
      });
    case 'changed':
      return someCore(mesh, (core) => stateOf(core).epoch > 0);
    case 'changed twice':
      return someCore(mesh, (core) => stateOf(core).epoch > 1);
    case 'held after a change':
      return someCore(mesh, (core) => core.valid !== 0 && stateOf(core).epoch > 0);
    case 'abandoned':
      return someCore(mesh, (core) => stateOf(core).ballot > 0 && stateOf(core).target === null);
    default:
      return isReachedByRecords(mesh, goal);
  }
}

function isReachedByRecords(mesh: Mesh, goal: RecordGoal): boolean {
  const { marks, peers, scope } = mesh;
  const someHolder = (matches: (claim: number, core: Core) => boolean): boolean =>
    scope.claims.some(({ peer }, claim) => {
      return mesh.callers.statusOf(claim) === 'held' && matches(claim, mesh.coreOf(peer));
    });
  switch (goal) {
    case 'mark read':
      return someHolder((claim) => marks.hasReadAMark(claim));
    case 'mark read after a change':
      return someHolder((claim, core) => marks.hasReadAMark(claim) && stateOf(core).epoch > 0);
    case 'written back':
      return someHolder((claim, { snapshot }) => {
        const [request] = snapshot.records.requests.open;
        return marks.stepOf(claim) === 'reading' && request?.phase === 'write';
      });
    case 'copied':
      return someCore(mesh, hasCopied);
    case 'copied by each voter':
      return peers.slice(0, scope.voters).every((peer) => hasCopied(mesh.coreOf(peer)));
    default:
      return unreachable(goal);
  }
}

/** Whether a restarted voter is complete, and has a record. */
function hasCopied({ options, snapshot: { records } }: Core): boolean {
  const hasRecord = records.slots.some(({ record }) => record !== null);
  return options.incarnation > 1 && records.restoration === null && hasRecord;
}

/** Whether the voter has given a plain yes to a holder that is not first (rules 4.10, 4.11). */
function hasPassingHolder({ snapshot }: Core): boolean {
  const [, ...behind] = snapshot.voter.table.entries;
  return behind.some(({ answer, committedAt }) => committedAt !== null && answer === 'voted');
}

function stateOf({ snapshot }: Core): MeshState {
  return snapshot.changes.state;
}

function some({ callers }: Mesh, status: Status): boolean {
  return callers.claims.some((claim) => callers.statusOf(claim) === status);
}

function someCore(mesh: Mesh, matches: (core: Core) => boolean): boolean {
  return mesh.peers.some((peer) => mesh.isRunning(peer) && matches(mesh.coreOf(peer)));
}

function someRound(mesh: Mesh, matches: (round: Round) => boolean): boolean {
  return someCore(mesh, ({ snapshot }) => snapshot.coordinator.rounds.some(matches));
}
