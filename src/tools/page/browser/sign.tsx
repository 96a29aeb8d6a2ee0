/** Renders the health icons. Each has a different shape, so that color is never the only cue. */

import type { Health } from '../snapshot.ts';

const strokes = { good: 'm-4 0 3 3 5-6', warning: 'M0-4.5v5M0 4.5v0', bad: 'm-3-3 6 6m0-6-6 6' };

export function Shape({ health }: { health: Health }) {
  return (
    <g class={`shape ${health}`}>
      <circle r="10" />
      <path d={strokes[health]} />
    </g>
  );
}

export function Sign({ health }: { health: Health }) {
  return (
    <svg class="sign" viewBox="-10 -10 20 20" aria-hidden="true">
      <Shape health={health} />
    </svg>
  );
}
