/** Builds the warnings about job history that the voters or the disk may have lost. */

import type { PeerWarning } from '../../api/events.ts';
import { describeList } from '../../api/words.ts';

export function recordsWarning(missing: readonly string[]): PeerWarning {
  const message =
    `This voter could not copy the job history from ${describeList(missing)} within one lease ` +
    'period, and is continuing with the history from the other peers. A recent scheduled run or ' +
    'runOnce call may be repeated. To reduce this risk, restart a voter only when all other ' +
    'voters are ready.';
  return { type: 'records', message };
}

export function forgottenWarning(voters: readonly string[]): PeerWarning {
  const message =
    `The mesh may have lost job history when ${describeList(voters)} restarted. A recent ` +
    'scheduled run or runOnce call may be repeated. To reduce this risk, use three or more ' +
    'voters, and restart them one at a time.';
  return { type: 'records', message };
}

export function slowDiskError(): Error {
  const message = 'the disk did not respond in time, so the job continued without waiting for it';
  return Object.assign(new Error(message), { code: 'ETIMEDOUT' });
}
