/** Renders the lock table and its search field, and handles the keyboard shortcuts. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Row, Snapshot, ViewState } from '../snapshot.ts';
import { LockName } from './lock-name.tsx';
import { Search } from './search.tsx';

interface Props {
  readonly snapshot: Snapshot;
  readonly viewState: ViewState;
  onViewChange(viewState: ViewState): void;
}

export function LockList({ snapshot: { rows, note, chosen }, viewState, onViewChange }: Props) {
  const field = useRef<HTMLInputElement>(null);
  const body = useRef<HTMLTableSectionElement>(null);
  const rowIndexOf = (key?: string): number => rows.findIndex((row) => row.key === key);
  const selectedIndex =
    rowIndexOf(viewState.lock) >= 0 ? rowIndexOf(viewState.lock) : rowIndexOf(chosen?.key);
  const tabStop = Math.max(0, selectedIndex);
  const focus = (index: number, preventScroll = false): void => {
    body.current?.rows[index]?.querySelector('button')?.focus({ preventScroll });
  };
  function onKey(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing) return;
    const isTyping = event.target === field.current;
    // Ignore keys in the job search field, where Escape must clear only that search.
    if (!isTyping && event.target instanceof HTMLInputElement) return;
    // Outside the search field and the table, the arrow keys scroll the page.
    const isInList = isTyping || body.current?.contains(document.activeElement);
    const step = isInList ? { ArrowDown: 1, ArrowUp: -1 }[event.key] : undefined;
    const next = (isTyping ? -1 : tabStop) + (step ?? 0);
    const lock = isTyping ? viewState.lock : '';
    if (event.key === '/' && !isTyping) field.current?.focus();
    else if (event.key === 'Escape') onViewChange({ ...viewState, search: '', lock });
    else if (step && rows[next]) {
      onViewChange({ ...viewState, lock: rows[next].key });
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
  // On a phone, the selected lock is above the field, and its height changes with the search.
  useLayoutEffect(() => {
    if (document.activeElement === field.current)
      field.current?.scrollIntoView({ block: 'nearest' });
  }, [chosen?.key]);
  return (
    <section class="card locks" aria-label="Locks">
      <Search
        what="lock"
        field={field}
        value={viewState.search}
        onSearch={(search) => onViewChange({ ...viewState, search, lock: '' })}
      />
      <table aria-label="Locks" hidden={rows.length === 0}>
        <Head />
        <tbody ref={body}>
          {rows.map((row, index) => (
            <LockRow
              key={row.key}
              row={row}
              isChosen={index === selectedIndex}
              isTabStop={index === tabStop}
              onChoose={() => onViewChange({ ...viewState, lock: row.key })}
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
          <LockName name={row.name} />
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
