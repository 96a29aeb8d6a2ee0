/** The dashboard's entry point in the browser. It lays out and renders all components. */

import { render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ViewState } from '../snapshot.ts';
import { Addresses } from './addresses.tsx';
import { Handoffs, Incidents } from './events.tsx';
import { Failure, Header, titleOf } from './header.tsx';
import { JobList } from './jobs.tsx';
import { LockDetail } from './lock-detail.tsx';
import { LockList } from './lock-list.tsx';
import { MeshMap } from './mesh-map.tsx';
import { Findings, JobAlarm, Summary } from './summary.tsx';
import { useSnapshot } from './use-snapshot.ts';
import { Voters } from './voters.tsx';

function Page() {
  const [viewState, setViewState] = useState(viewStateFromUrl);
  const [isPaused, setPaused] = useState(false);
  const latest = useSnapshot(viewState, isPaused);
  const { snapshot, failure } = latest;
  useEffect(() => {
    window.onhashchange = () => setViewState(viewStateFromUrl());
  }, []);
  useEffect(() => {
    document.title = titleOf(latest, isPaused);
  }, [latest, isPaused]);
  function changeView(next: ViewState): void {
    setViewState(next);
    const given = Object.entries(next).filter(([, value]) => value !== '');
    history.replaceState(null, '', `#${new URLSearchParams(given)}`);
  }
  return (
    <>
      <Header {...latest} isPaused={isPaused} onPause={() => setPaused(!isPaused)} />
      <main>
        <Failure {...latest} />
        {snapshot && (
          <div class={failure === null ? 'board' : 'board stale'}>
            <Summary {...snapshot} />
            <Findings {...snapshot} />
            <JobAlarm {...snapshot} />
            <div class="columns">
              <div class="column">
                <section class="card" aria-label="Selected lock">
                  <MeshMap {...snapshot} />
                  {snapshot.chosen && <LockDetail lock={snapshot.chosen} at={snapshot.at} />}
                </section>
              </div>
              <div class="column">
                <LockList snapshot={snapshot} viewState={viewState} onViewChange={changeView} />
                {snapshot.voters.length > 0 && <Voters {...snapshot} />}
                {snapshot.discovery && <Addresses {...snapshot.discovery} />}
              </div>
              {snapshot.jobs && (
                <JobList
                  jobs={snapshot.jobs}
                  search={viewState.job ?? ''}
                  onSearch={(job) => changeView({ ...viewState, job })}
                  onOpen={(opened) => changeView({ ...viewState, opened })}
                />
              )}
              <Handoffs {...snapshot} />
              <Incidents {...snapshot} />
            </div>
          </div>
        )}
      </main>
      <footer>
        <span>
          This dashboard is read-only. For a full check, run <code>npx lockmesh doctor</code>
        </span>
        <span class="wide">
          <kbd>/</kbd> search <kbd>↑ ↓</kbd> select <kbd>Esc</kbd> clear
        </span>
      </footer>
    </>
  );
}

/** Reads the searches and the selected lock from the URL, so that links can be shared. */
function viewStateFromUrl(): ViewState {
  const fields = new URLSearchParams(location.hash.slice(1));
  const textOf = (field: string): string => fields.get(field) ?? '';
  return {
    search: textOf('search'),
    lock: textOf('lock'),
    job: textOf('job'),
    opened: textOf('opened'),
  };
}

render(<Page />, document.body);
