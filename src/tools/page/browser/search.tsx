/** Renders the search field for the lock and job tables. */

import type { Ref } from 'preact';

interface Props {
  readonly what: 'lock' | 'job';
  readonly value: string;
  readonly field?: Ref<HTMLInputElement>;
  onSearch(text: string): void;
}

export function Search({ what, value, field = null, onSearch }: Props) {
  return (
    <label class="search">
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d="M11 11a5.5 5.5 0 1 0-.1.1L15 15" />
      </svg>
      <input
        ref={field}
        type="search"
        dir="auto"
        aria-label={`Find a ${what}`}
        placeholder={`Find a ${what} by name`}
        autocapitalize="off"
        spellcheck={false}
        value={value}
        onInput={({ currentTarget }) => onSearch(currentTarget.value)}
      />
    </label>
  );
}
