/** Renders the recent runs of the opened job. */

import type { RecentRow } from '../../report/recent-rows.ts';
import type { OpenedJob } from '../snapshot.ts';

export function RecentRuns({ rows, latestError, note }: OpenedJob) {
  if (rows.length === 0) return <p class="dim">{note}</p>;
  return (
    <>
      <ol class="recent" aria-label="Recent runs">
        {rows.map((row) => (
          <li class="occurrence" key={row.fire}>
            <span>{row.due}</span> <span>{row.outcome}</span>{' '}
            <span class="dim">{row.reason || describeAttempts(row)}</span>
          </li>
        ))}
      </ol>
      {latestError && (
        <p>
          Latest error ({latestError.at}): <code>{latestError.message}</code>
        </p>
      )}
    </>
  );
}

function describeAttempts({ attempts, took }: RecentRow): string {
  if (attempts === '1') return took === '-' ? '1 attempt' : `1 attempt, took ${took}`;
  return took === '-' ? `${attempts} attempts` : `${attempts} attempts, the last took ${took}`;
}
