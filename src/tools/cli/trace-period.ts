/** Filters trace lines by wall-clock time. It parses no JSON, so it is fast even on large files. */

import type { JsonLine } from '../../sim/input/json-lines.ts';

export class TracePeriod {
  readonly #from: number;
  readonly #to: number;
  #first = Infinity;
  #last = -Infinity;

  /** Both bounds are inclusive, in Unix milliseconds. */
  constructor(from: number = -Infinity, to: number = Infinity) {
    if (from > to) throw new Error('--from must not be later than --to');
    this.#from = from;
    this.#to = to;
  }

  /**
   * The time range of all lines seen, formatted for `--from` and `--to`, or `null` if no line had a
   * time.
   */
  get span(): string | null {
    if (this.#first > this.#last) return null;
    return `from ${new Date(this.#first).toJSON()} to ${new Date(this.#last).toJSON()}`;
  }

  /**
   * Returns a filter for the lines of one file. It calls `keep` for each line in the period, for
   * the start record of each process that has such a line, and for each line without a timestamp.
   */
  select(keep: (line: JsonLine) => void): (line: JsonLine) => void {
    const starts = new Map<string, JsonLine>();
    return (line) => {
      const { text } = line;
      // Require a non-digit after the number, because a truncated line may end inside it.
      const wall = Number(/"wall":\s*(\d+)\D/.exec(text)?.[1]);
      if (Number.isNaN(wall)) return keep(line);
      this.#first = Math.min(this.#first, wall);
      this.#last = Math.max(this.#last, wall);
      if (wall < this.#from || wall > this.#to) {
        if (isStart(text)) starts.set(processOf(text), line);
        return;
      }
      const start = starts.size > 0 && starts.get(processOf(text));
      if (start && starts.delete(processOf(text))) keep(start);
      keep(line);
    };
  }
}

export function isStart(text: string): boolean {
  return text.includes('start"') && /"type":\s*"start"/.test(text);
}

/**
 * Returns a key for the process that wrote a record. The first `peer` and `incarnation` fields in a
 * record belong to that process.
 */
function processOf(text: string): string {
  return `${/"peer":\s*"([^"]*)/.exec(text)?.[1]} ${/"incarnation":\s*(\d+)/.exec(text)?.[1]}`;
}
