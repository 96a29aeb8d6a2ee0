/**
 * Fills and empties the tables of a busy peer until the compiler has optimized them, and prints how
 * many calls were never answered. With `--no-concurrent-recompilation` each run does the same.
 */

import { Table } from '../../src/protocol/collections/table.ts';
import type { ClaimId } from '../../src/protocol/model/ids.ts';
import { lockManagerOn } from '../harness/lock-manager.ts';

const permits = Array.from({ length: 32 }, (_, at) => `pool#${at}`);
const byNumber = new Table<ClaimId, object>();
const byClaim = new Table<ClaimId, object>();
const byText = new Table<string, unknown>();
const asked: ClaimId[] = [];

const manager = lockManagerOn((request) => {
  if (request.type !== 'acquire') return;
  const { claim } = request;
  asked.push(claim);
  const round = { claim, request, ballots: [undefined, undefined, undefined] };
  byNumber.set(claim, round);
  byClaim.set(claim, round);
  const name = request.resources[0]?.name ?? '';
  const on = byText.get(name);
  if (on === undefined) byText.set(name, [round]);
  else (on as object[]).push(round);
  byText.set(`a/xyz/${claim.toString(36)}`, round);
});

let unanswered = 0;
const answered = (): void => {
  unanswered -= 1;
};
for (let call = 0; call < 500; call += 1) {
  unanswered += 1;
  manager.acquireAny(permits, { timeout: 5_000 }).then(answered, answered);
}
for (const claim of asked) {
  manager.onOutput({ type: 'failed', claim, failure: { reason: 'claims-max' } });
}
setTimeout(() => console.log(`${unanswered} calls unanswered, ${manager.waitingCount} claims`), 10);
