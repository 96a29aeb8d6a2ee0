/** Applies the searches to the last snapshot while the server cannot do so. */

import { printable } from '../../../peer/api/printable.ts';
import type { Snapshot, ViewState } from '../snapshot.ts';

const note = 'Only the rows that were already loaded can be searched.';

export function filterStale(snapshot: Snapshot, { search, lock, job = '' }: ViewState): Snapshot {
  const { chosen, jobs } = snapshot;
  const wanted = lock || search.trim();
  const matches = snapshot.rows.filter(({ key }) => contains(key, search));
  return {
    ...snapshot,
    rows: [...new Set([...matches.filter(({ key }) => key === search.trim()), ...matches])],
    note: search === '' ? snapshot.note : note,
    chosen: wanted === '' || wanted === chosen?.key ? chosen : null,
    jobs: jobs && {
      ...jobs,
      rows: jobs.rows.filter(({ name }) => contains(name, printable(job))),
      note: job === '' ? jobs.note : note,
    },
  };
}

function contains(name: string, text: string): boolean {
  return name.toLowerCase().includes(text.trim().toLowerCase());
}
