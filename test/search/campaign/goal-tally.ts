/** Tracks how close the runs of each discovery story have come to its goals. */

import { ofDiscovery, parseRun, runsOf } from './stories.ts';

/** A story fails if it misses a goal with this many seeds. One with a `share` above 1 gets more. */
const triesMax = { usual: 28, largeShare: 40 };

export class GoalTally {
  /** For each story, the `progress` of each of its runs, by the run's name. */
  readonly #stories = new Map<string, Map<string, readonly number[]>>();

  /** The stories that have been played. */
  get titles(): readonly string[] {
    return [...this.#stories.keys()];
  }

  add(name: string, progress: readonly number[]): void {
    this.#stories.getOrInsert(parseRun(name).title, new Map()).set(name, progress);
  }

  /** Yields further runs of a story, as long as it misses a goal. */
  *retries(title: string): Generator<string> {
    const tries = (ofDiscovery.get(title)?.share ?? 1) > 1 ? triesMax.largeShare : triesMax.usual;
    for (const name of runsOf(new Map([[title, { share: 1 }]]), '', tries)) {
      if (this.missed(title).length === 0) return;
      if (!this.#stories.get(title)?.has(name)) yield name;
    }
  }

  /** Describes each goal that no run of the story has reached. */
  missed(title: string): readonly string[] {
    const runs = [...(this.#stories.get(title)?.values() ?? [])];
    return (ofDiscovery.get(title)?.goals ?? []).flatMap((goal, at) => {
      const missing = goal[Math.max(0, ...runs.map((progress) => progress[at] ?? 0))];
      if (missing === undefined) return [];
      return `${title} misses its goal "${goal.join(', then ')}" at "${missing}"`;
    });
  }
}
