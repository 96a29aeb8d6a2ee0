/**
 * Asks the server again and again. A stream for each tab would use up the browser's six connections
 * to one host, and would keep the application's server from closing.
 */

import { useEffect, useRef, useState } from 'preact/hooks';
import { printable } from '../../../peer/api/printable.ts';
import { type Question, refreshMs, type Snapshot } from '../snapshot.ts';

const timeoutMs = 10_000;
const typingMs = 200;
/** A hidden tab only keeps its title up to date. */
const hiddenRefreshMs = 10_000;

export interface Latest {
  readonly snapshot: Snapshot | null;
  /** Why the snapshot is out of date; `null` if the latest request was answered. */
  readonly failure: string | null;
}

export function useSnapshot(question: Question, isPaused: boolean): Latest {
  const [latest, setLatest] = useState<Latest>({ snapshot: null, failure: null });
  const [isHidden, setHidden] = useState(document.hidden);
  const asked = useRef(question);
  useEffect(() => {
    document.onvisibilitychange = () => setHidden(document.hidden);
  }, []);
  useEffect(() => {
    // A paused page still answers a new question.
    if (isPaused && question === asked.current) return;
    let isCurrent = true;
    const isTyping = question.search !== asked.current.search || question.job !== asked.current.job;
    let timer = setTimeout(refresh, isTyping ? typingMs : 0);
    async function refresh(): Promise<void> {
      const change = await ask(question);
      if (!isCurrent) return;
      asked.current = question;
      setLatest((old) => ({ ...old, ...change }));
      if (!isPaused) timer = setTimeout(refresh, isHidden ? hiddenRefreshMs : refreshMs);
    }
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [question, isPaused, isHidden]);
  return latest;
}

async function ask(question: Question): Promise<Partial<Latest>> {
  const url = `${location.origin}${location.pathname}?data&${new URLSearchParams({ ...question })}`;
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
