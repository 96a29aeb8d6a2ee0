/**
 * The liveness check for a mesh at rest. Time passes without faults. Every call must then complete,
 * every configuration change must finish, and no core may retain anything.
 */

import { nameOf, Violation } from './callers.ts';
import type { Call, Mesh } from './mesh.ts';
import { idOf, leaseMs, prepareTimeoutMs, stepMs } from './scope.ts';

/** Enough for sessions to expire one after another, and for claims without a quorum to fail. */
const waitMs = 8 * leaseMs + 3 * prepareTimeoutMs;

/** Leaves the mesh in another state. @throws {Violation} */
export function checkLiveness(mesh: Mesh): void {
  // The other claims must be answered while a hung caller still holds its lock.
  const hung = mesh.callers.claims.filter((claim) => mesh.scope.claims[claim]?.hangs);
  if (hung.length > 0) runOut(mesh, hung);
  runOut(mesh, []);
}

function runOut(mesh: Mesh, hung: readonly number[]): void {
  for (let passedMs = 0; passedMs < waitMs; passedMs += stepMs) {
    // The holders keep their locks until the change has ended.
    do mesh.settle();
    while (mesh.decisions.findUnfinished() === null && makeCalls(mesh, hung));
    if (findLeftover(mesh, hung) === null) return;
    mesh.pass(stepMs);
  }
  const leftover = findLeftover(mesh, hung);
  if (leftover !== null) throw new Violation(leftover);
}

/** Lets each holder make its next call, or downgrade if it hangs. Returns whether one did. */
function makeCalls(mesh: Mesh, hung: readonly number[]): boolean {
  let hasCalled = false;
  for (const claim of mesh.callers.claims) {
    const call = nextCall(mesh, claim, hung.includes(claim));
    if (call === null) continue;
    mesh.call(claim, call);
    hasCalled = true;
  }
  return hasCalled;
}

function nextCall({ callers, marks, scope }: Mesh, claim: number, hangs: boolean): Call | null {
  const status = callers.statusOf(claim);
  if (status === 'held' && hangs) {
    return scope.claims[claim]?.downgrades && !callers.isDowngraded(claim) ? 'downgrade' : null;
  }
  if (status === 'held') return marks.nextCall(claim);
  return status === 'lapsed' ? 'release' : null;
}

function findLeftover(mesh: Mesh, hung: readonly number[]): string | null {
  const unfinished = mesh.decisions.findUnfinished();
  if (unfinished !== null) return unfinished;
  for (const [claim, { isLate, peer }] of mesh.scope.claims.entries()) {
    const status = mesh.callers.statusOf(claim);
    const isUnmade = status === 'unasked' && isLate;
    const isDone = isUnmade || status === 'over' || (status === 'held' && hung.includes(claim));
    if (isDone || !mesh.isRunning(peer)) continue;
    const state = mesh.marks.isWaiting(claim) ? mesh.marks.stepOf(claim) : status;
    return `${nameOf(claim)} is ${state} forever`;
  }
  if (hung.length > 0) return null;
  const keeper = mesh.peers.find((peer) => mesh.isRunning(peer) && mesh.coreOf(peer).kept > 0);
  return keeper === undefined ? null : `${idOf(keeper)} keeps a round or an entry forever`;
}
