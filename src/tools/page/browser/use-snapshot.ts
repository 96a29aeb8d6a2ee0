/**
 * A hook that polls the server for dashboard snapshots. A stream per tab would exhaust the
 * browser's six connections per host, and would prevent the application's server from closing.
 */

import { useEffect, useRef, useState } from 'preact/hooks';
import { printable } from '../../../peer/api/printable.ts';
import { refreshMs, type Snapshot, type ViewState } from '../snapshot.ts';
import { filterStale } from './stale.ts';

const timeoutMs = 10_000;
const typingMs = 200;
/** Polling interval of a hidden tab, which only needs to keep its title up to date. */
const hiddenRefreshMs = 10_000;
/** Longer than any name, but short enough for a URL that the server accepts. */
const searchBytesMax = 1_100;

export interface Latest {
  readonly snapshot: Snapshot | null;
  /** Reason why the snapshot is out of date; `null` if the latest request succeeded. */
  readonly failure: string | null;
}

export function useSnapshot(viewState: ViewState, isPaused: boolean): Latest {
  const [latest, setLatest] = useState<Latest>({ snapshot: null, failure: null });
  const [isHidden, setHidden] = useState(document.hidden);
  const fetchedViewState = useRef(viewState);
  // The lock that a search has found stays selected, so that its release can be seen.
  const foundLock = useRef('');
  useEffect(() => {
    document.onvisibilitychange = () => setHidden(document.hidden);
  }, []);
  useEffect(() => {
    // While paused, fetch only if the user changes a search or selects a different lock.
    if (isPaused && viewState === fetchedViewState.current) return;
    let isCurrent = true;
    const isTyping =
      viewState.search !== fetchedViewState.current.search ||
      viewState.job !== fetchedViewState.current.job;
    let timer = setTimeout(refresh, isTyping ? typingMs : 0);
    async function refresh(): Promise<void> {
      const found = viewState === fetchedViewState.current ? foundLock.current : '';
      const change = await fetchSnapshot({ ...viewState, lock: viewState.lock || found });
      if (!isCurrent) return;
      foundLock.current = viewState.search === '' ? '' : (change.snapshot?.chosen?.key ?? found);
      fetchedViewState.current = viewState;
      setLatest((old) => ({ ...old, ...change }));
      if (!isPaused) timer = setTimeout(refresh, isHidden ? hiddenRefreshMs : refreshMs);
    }
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [viewState, isPaused, isHidden]);
  const { snapshot, failure } = latest;
  if (snapshot === null || failure === null) return latest;
  return { snapshot: filterStale(snapshot, viewState), failure };
}

async function fetchSnapshot(viewState: ViewState): Promise<Partial<Latest>> {
  const { search, job = '' } = viewState;
  const query = new URLSearchParams({ ...viewState, search: shorten(search), job: shorten(job) });
  const url = `${location.origin}${location.pathname}?data&${query}`;
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) });
    if (response.ok) return { snapshot: await response.json(), failure: null };
    const isText = response.headers.get('Content-Type')?.startsWith('text/plain');
    const text = isText
      ? await response.text()
      : `The server responded with HTTP ${response.status}.`;
    return { failure: printable(text.slice(0, 300)) };
  } catch {
    return { failure: 'The connection to the server was lost.' };
  }
}

function shorten(search: string): string {
  return new TextDecoder().decode(new TextEncoder().encode(search).subarray(0, searchBytesMax));
}
