/** Renders the dashboard's header, tab title and connection error notice. */

import { describeList } from '../../../peer/api/words.ts';
import { Sign } from './sign.tsx';
import type { Latest } from './use-snapshot.ts';

export function Header(props: Latest & { isPaused: boolean; onPause(): void }) {
  const { snapshot, failure, isPaused, onPause } = props;
  const connection = failure === null ? 'live' : 'stopped';
  const state = isPaused ? 'paused' : connection;
  return (
    <header>
      <svg class="logo" viewBox="0 0 24 24" aria-hidden="true">
        <path d="M12 5 4 19h16z" />
        <path d="M12 5h0M4 19h0M20 19h0" stroke-width="7" />
      </svg>
      <b class="wide">lockmesh</b>
      {snapshot && (
        <>
          <span class="source">
            {snapshot.mesh} <span class="dim">seen from {snapshot.from}</span>
          </span>
          <span class={`freshness ${state}`}>
            {state} at {snapshot.time} {snapshot.timeZone}
          </span>
          <button type="button" onClick={onPause}>
            {isPaused ? 'Resume' : 'Pause'}
          </button>
        </>
      )}
    </header>
  );
}

export function Failure({ snapshot, failure }: Latest) {
  if (failure === null) return snapshot ? null : <p class="dim">Querying the mesh…</p>;
  const others = snapshot?.voters.map(({ id }) => id).filter((id) => id !== snapshot.from) ?? [];
  return (
    <div class="notice bad" role="alert">
      <Sign health="bad" />
      <p>
        <b>{failure}</b>
        {snapshot && `The data below is from ${snapshot.time}. `}
        Retrying automatically.
        {others.length > 0 && ` You can also query ${describeList(others)}.`}
      </p>
    </div>
  );
}

export function titleOf({ snapshot, failure }: Latest, isPaused: boolean): string {
  if (snapshot === null) return 'lockmesh';
  const { faults, health, jobs, mesh, worst } = snapshot;
  const title = `${mesh} · lockmesh`;
  if (isPaused) return `Paused: ${title}`;
  if (failure !== null) return `✕ Stopped: ${title}`;
  if (health === 'bad') return `✕ ${title}`;
  const hasWarning = health === 'warning' || faults.length > 0 || worst?.isStuck || jobs?.alarm;
  return hasWarning ? `! ${title}` : title;
}
