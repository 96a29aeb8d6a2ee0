/** Renders the dashboard's lists of recent lock handoffs and incidents. */

import type { Overview } from '../snapshot.ts';
import { LockName } from './lock-name.tsx';
import { Sign } from './sign.tsx';

export function Handoffs({ handOvers: handoffs }: Overview) {
  return (
    <section class="card events hand-overs" aria-label="Handoffs">
      <h2>
        Handoffs <small>sampled every second</small>
      </h2>
      {handoffs.length === 0 && <p class="dim">No handoffs seen yet.</p>}
      <ol>
        {handoffs.map(({ at, name, from, time, to }) => (
          <li key={`${at} ${name}`}>
            <time>{time}</time>
            <code>
              <LockName name={name} />
            </code>
            <span>
              <span class="dim">{from} →</span> {to}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

export function Incidents({ incidents }: Overview) {
  return (
    <section class="card events" aria-label="Lost locks and warnings">
      <h2>Lost locks and warnings</h2>
      {incidents.length === 0 && <p class="dim">No lost locks or warnings reported.</p>}
      <ol>
        {incidents.map(({ health, text, time }, index) => (
          <li key={index}>
            <time>{time}</time>
            <Sign health={health} />
            <span>{text}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}
