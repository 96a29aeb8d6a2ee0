/** Renders the lock table and its search field, and handles the keyboard shortcuts. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Question, Row, Snapshot } from '../snapshot.ts';
import { Search } from './search.tsx';

interface Props {
  readonly snapshot: Snapshot;
  readonly question: Question;
  onAsk(question: Question): void;
}

export function LockList({ snapshot: { rows, note, chosen }, question, onAsk }: Props) {
  const field = useRef<HTMLInputElement>(null);
  const body = useRef<HTMLTableSectionElement>(null);
  const placeOf = (key?: string): number => rows.findIndex((row) => row.key === key);
  const place = placeOf(question.lock) >= 0 ? placeOf(question.lock) : placeOf(chosen?.key);
  const tabStop = Math.max(0, place);
  const focus = (index: number, preventScroll = false): void => {
    body.current?.rows[index]?.querySelector('button')?.focus({ preventScroll });
  };
  function onKey(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing) return;
    const isTyping = event.target === field.current;
    // Ignore keys in the job search field, where Escape must clear only that search.
    if (!isTyping && event.target instanceof HTMLInputElement) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const next = isTyping ? 0 : place + (step ?? 0);
    if (event.key === '/' && !isTyping) field.current?.focus();
    else if (event.key === 'Escape') onAsk({ search: '', lock: '' });
    else if (step && rows[next]) {
      onAsk({ ...question, lock: rows[next].key });
      focus(next);
    } else return;
    event.preventDefault();
  }
  // A row loses focus when it moves or its lock is released, so restore the focus after rendering.
  const hadFocus = body.current?.contains(document.activeElement);
  useLayoutEffect(() => {
    document.onkeydown = onKey;
    if (hadFocus && document.activeElement === document.body) focus(tabStop, true);
  });
  return (
    <section class="card locks" aria-label="Locks">
      <Search
        what="lock"
        field={field}
        value={question.search}
        onSearch={(search) => onAsk({ ...question, search, lock: '' })}
      />
      <table aria-label="Locks" hidden={rows.length === 0}>
        <Head />
        <tbody ref={body}>
          {rows.map((row, index) => (
            <LockRow
              key={row.key}
              row={row}
              isChosen={index === place}
              isTabStop={index === tabStop}
              onChoose={() => onAsk({ ...question, lock: row.key })}
            />
          ))}
        </tbody>
      </table>
      <p class={rows.length === 0 ? 'empty' : 'note'}>{note}</p>
    </section>
  );
}

function Head() {
  return (
    <thead>
      <tr>
        <th>Lock</th>
        <th>Held by</th>
        <th class="figure">For</th>
        <th class="figure">Waiting</th>
      </tr>
    </thead>
  );
}

function LockRow(props: { row: Row; isChosen: boolean; isTabStop: boolean; onChoose(): void }) {
  const { row, isChosen, isTabStop, onChoose } = props;
  function onClick(): void {
    onChoose();
    // On a phone, the lock's details are above the list, so scroll them into view.
    document.querySelector('.detail h2')?.scrollIntoView({ block: 'nearest' });
  }
  return (
    <tr class={isChosen ? 'chosen' : ''} onClick={onClick}>
      <th scope="row">
        <button type="button" aria-current={isChosen} tabIndex={isTabStop ? 0 : -1}>
          {row.name}
        </button>
      </th>
      <td>
        {row.holder} {row.kind && <span class="tag">{row.kind}</span>}
      </td>
      <td class="figure">{row.age}</td>
      <td class={row.isStuck ? 'figure queue warning' : 'figure queue'}>{row.waiting || null}</td>
    </tr>
  );
}
