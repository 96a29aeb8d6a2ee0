/** Renders the jobs card: a searchable table with the last run of each job. */

import type { JobRow, Jobs } from '../snapshot.ts';
import { Search } from './search.tsx';
import { Sign } from './sign.tsx';

interface Props {
  readonly jobs: Jobs;
  readonly search: string;
  onSearch(text: string): void;
}

export function JobList({ jobs: { summary, rows, note }, search, onSearch }: Props) {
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
            <Row key={row.name} {...row} />
          ))}
        </tbody>
      </table>
      {note && <p class={rows.length === 0 ? 'empty' : 'note'}>{note}</p>}
    </section>
  );
}

function Row(row: JobRow) {
  const { name, health, outcome, isOverdue, started, peer, took, interval, fire, next, error } =
    row;
  return (
    <>
      <tr>
        <th scope="row">
          <code>{name}</code>
          {row.isWorker && (
            <>
              {' '}
              <span class="tag">worker</span>
            </>
          )}
        </th>
        <td class="state">
          {health ? <Sign health={health} /> : <span class="sign runs" />} {outcome}
        </td>
        <td class={isOverdue ? 'figure late warning' : 'figure'}>
          {row.tag && <span class="tag">{row.tag}</span>} {started}
        </td>
        <td>{peer}</td>
        <td class="figure">{took}</td>
        <td class="figure wide dim">{interval}</td>
        <td class="wide dim">{fire}</td>
        <td class={next === '-' ? 'wide dim' : 'next'}>{next}</td>
      </tr>
      {error && (
        <tr class="error">
          <td colSpan={8}>
            Error: <code>{error}</code>
          </td>
        </tr>
      )}
    </>
  );
}
