/** Renders the top of the dashboard: the mesh's health, key figures and current problems. */

import { formatCount } from '../../report/text.ts';
import type { Overview, Snapshot } from '../snapshot.ts';
import { Sign } from './sign.tsx';

const findingsMax = 4;

export function Summary(snapshot: Snapshot) {
  const { health, headline, votes, epoch, wait, worst, held, waiting, rates, isPartial } = snapshot;
  const format = (count: number): string => count.toLocaleString('en-US') + (isPartial ? '+' : '');
  const rate = rates.at(-1);
  return (
    <div class="summary">
      <div class="verdict">
        <Sign health={health === 'good' && snapshot.jobs?.alarm ? 'warning' : health} />
        <div>
          <div role="status">
            <h1 class={health === 'bad' ? 'bad' : ''}>{headline}</h1>
          </div>
          <p>{votes}</p>
          {snapshot.crashes && <p class="warning">{snapshot.crashes}</p>}
          {wait && <p class="warning">{wait}</p>}
          {epoch && <p>{epoch}</p>}
          {worst && (
            <p class={worst.isStuck ? 'warning' : ''}>
              <a href={linkTo(worst.key)}>{worst.name}</a> {worst.waiting}
            </p>
          )}
        </div>
      </div>
      <dl>
        <div>
          <dt>Locks held</dt>
          <dd>{format(held)}</dd>
        </div>
        <div>
          <dt>Calls waiting</dt>
          <dd class={worst?.isStuck ? 'warning' : ''}>{format(waiting)}</dd>
        </div>
        <div>
          <dt>Grants per second</dt>
          <dd>
            {rate?.toLocaleString('en-US', { maximumFractionDigits: rate < 10 ? 1 : 0 }) ?? '–'}
            <Trend rates={rates} />
          </dd>
        </div>
      </dl>
    </div>
  );
}

function linkTo(lock: string): string {
  return `#${new URLSearchParams({ lock })}`;
}

function Trend({ rates }: Pick<Overview, 'rates'>) {
  const top = Math.max(1, ...rates);
  const step = 72 / Math.max(1, rates.length - 1);
  const points = rates.map((rate, index) => `${index * step},${21 - (rate / top) * 20}`).join(' ');
  return (
    <svg class="trend" viewBox="0 0 72 22" aria-hidden="true">
      {rates.length > 1 && <polygon points={`0,22 ${points} 72,22`} />}
      <polyline points={points} />
    </svg>
  );
}

export function JobAlarm({ jobs }: Snapshot) {
  if (!jobs?.alarm) return null;
  return (
    <div class="notice warning">
      <Sign health="warning" />
      <p>
        <b>{jobs.alarm}</b> See the job list below, or run <code>npx lockmesh jobs</code>.
      </p>
    </div>
  );
}

export function Findings({ faults, wait }: Overview) {
  // The headline already reports the missing quorum, so show only its causes.
  const causes =
    faults.length > 1 || wait ? faults.filter(({ code }) => code !== 'no-quorum') : faults;
  if (causes.length === 0) return null;
  return (
    <section class="faults" aria-label="Problems">
      {causes.slice(0, findingsMax).map(({ code, peer, urgent, what, why, mend }) => (
        <div key={`${code} ${peer}`} class={urgent ? 'notice bad' : 'notice warning'}>
          <Sign health={urgent ? 'bad' : 'warning'} />
          <p>
            <b>{what}</b> {why} {mend}
          </p>
        </div>
      ))}
      {causes.length > findingsMax && (
        <p>
          <code>npx lockmesh doctor</code> lists{' '}
          {formatCount(causes.length - findingsMax, 'more problem')}.
        </p>
      )}
    </section>
  );
}
