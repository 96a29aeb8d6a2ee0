/** Renders the jobs card: a searchable table with the last run of each job. */

import type { JobRow, Jobs, OpenedJob } from '../snapshot.ts';
import { RecentRuns } from './recent-runs.tsx';
import { Search } from './search.tsx';
import { Sign } from './sign.tsx';

interface Props {
  readonly jobs: Jobs;
  readonly search: string;
  onSearch(text: string): void;
  /** Opens a job's recent runs, or closes them if the key is empty. */
  onOpen(key: string): void;
}

interface RowProps extends Pick<Props, 'onOpen'> {
  readonly row: JobRow;
  /** `null` unless this row is open. */
  readonly opened: OpenedJob | null;
}

export function JobList({
  jobs: { summary, rows, opened, note },
  search,
  onSearch,
  onOpen,
}: Props) {
  return (
    <section class="card jobs" aria-label="Jobs">
      <div class="title">
        <h2>{summary}</h2>
        <Search what="job" value={search} onSearch={onSearch} />
      </div>
      <table aria-label="Jobs" hidden={rows.length === 0}>
        <thead>
          <tr>
            <th>Job</th>
            <th>Last run</th>
            <th class="figure">Started</th>
            <th>On</th>
            <th class="figure">Took</th>
            <th class="figure wide">Interval</th>
            <th class="wide">Occurrence</th>
            <th>Next</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Row
              key={row.name}
              row={row}
              opened={opened?.key === row.key ? opened : null}
              onOpen={onOpen}
            />
          ))}
        </tbody>
      </table>
      {note && <p class={rows.length === 0 ? 'empty' : 'note'}>{note}</p>}
    </section>
  );
}

function Row({ row, opened, onOpen }: RowProps) {
  const { name, health, outcome, isOverdue, started, peer, took, interval, fire, next, error } =
    row;
  const { key, lastSuccess, tag } = row;
  return (
    <>
      <tr>
        <th scope="row">
          {key === null ? (
            <code>{name}</code>
          ) : (
            <button
              type="button"
              class="opener"
              aria-expanded={opened !== null}
              onClick={() => onOpen(opened ? '' : key)}
            >
              <svg class="chevron" viewBox="0 0 16 16" aria-hidden="true">
                <path d="m6 3 5 5-5 5" />
              </svg>
              <code>{name}</code>
            </button>
          )}
          {row.isWorker && (
            <>
              {' '}
              <span class="tag">worker</span>
            </>
          )}
        </th>
        <td class="state">
          {health ? <Sign health={health} /> : <span class="sign runs" />} {outcome}
          {tag && (
            <div class={isOverdue ? 'late warning' : 'dim'}>
              <span class="tag">{tag}</span>
            </div>
          )}
        </td>
        <td class="figure">{started}</td>
        <td>{peer}</td>
        <td class="figure">{took}</td>
        <td class="figure wide dim">{interval}</td>
        <td class="wide dim">{fire}</td>
        <td class={next === '-' ? 'wide dim' : 'next'}>{next}</td>
      </tr>
      {(error || lastSuccess || opened) && (
        <tr class="details">
          <td colSpan={8}>
            {error && (
              <p>
                Error: <code>{error}</code>
              </p>
            )}
            {lastSuccess && <p>Last success: {lastSuccess}</p>}
            {opened && <RecentRuns {...opened} />}
          </td>
        </tr>
      )}
    </>
  );
}
