/** Renders the dashboard's lists of recent lock handoffs and incidents. */

import { formatTime } from '../../report/text.ts';
import type { Overview } from '../snapshot.ts';
import { Sign } from './sign.tsx';

const dayMs = 24 * 60 * 60_000;

export function Handoffs({ handOvers: handoffs, at: now }: Overview) {
  return (
    <section class="card events hand-overs" aria-label="Handoffs">
      <h2>
        Handoffs <small>sampled every second</small>
      </h2>
      {handoffs.length === 0 && <p class="dim">No handoffs seen yet.</p>}
      <ol>
        {handoffs.map(({ at, name, from, to }) => (
          <li key={`${at} ${name}`}>
            <Time at={at} now={now} />
            <code>{name}</code>
            <span>
              <span class="dim">{from} →</span> {to}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

export function Incidents({ incidents, at: now }: Overview) {
  return (
    <section class="card events" aria-label="Lost locks and warnings">
      <h2>Lost locks and warnings</h2>
      {incidents.length === 0 && <p class="dim">No lost locks or warnings reported.</p>}
      <ol>
        {incidents.map(({ at, health, text }, index) => (
          <li key={index}>
            <Time at={at} now={now} />
            <Sign health={health} />
            <span>{text}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function Time({ at, now }: { at: number; now: number }) {
  return (
    <time>{now - at < dayMs ? formatTime(at) : new Date(at).toDateString().slice(4, 10)}</time>
  );
}
