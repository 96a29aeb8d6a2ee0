/** Renders the voter table and the list of members. */

import { describeList, describeMs } from '../../../peer/api/words.ts';
import { formatCount, formatVoterState } from '../../report/text.ts';
import type { Overview } from '../snapshot.ts';
import { Sign } from './sign.tsx';

export function Voters({ at, from, voters, members }: Overview) {
  return (
    <section class="card voters" aria-label="Voters">
      <table aria-label="Voters">
        <thead>
          <tr>
            <th>Voter</th>
            <th>State</th>
            <th class="figure">For</th>
            <th class="figure">Round trip</th>
            <th class="figure wide">Held</th>
            <th class="figure wide">Waiting</th>
            <th class="wide">Address</th>
          </tr>
        </thead>
        <tbody>
          {voters.map(({ id, health, state, since, roundTripMs, held, waiting, address }) => (
            <tr key={id}>
              <th scope="row">{id}</th>
              <td class="state">
                <Sign health={health} /> {formatVoterState(state)}
              </td>
              <td class="figure">{since === null ? '–' : describeMs(at - since)}</td>
              <td class="figure">{id === from ? 'queried' : formatRoundTrip(roundTripMs)}</td>
              <td class="figure wide">{held?.toLocaleString('en-US') ?? '–'}</td>
              <td class="figure wide">{waiting?.toLocaleString('en-US') ?? '–'}</td>
              <td class="wide dim">{address}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {members.length > 0 && (
        <details class="note">
          <summary>{formatCount(members.length, 'non-voting member')}</summary>
          {describeList(members.map(({ id }) => id))}
        </details>
      )}
    </section>
  );
}

export function formatRoundTrip(ms: number | null): string {
  return ms === null ? '–' : describeMs(ms);
}
