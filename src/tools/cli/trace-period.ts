/** Selects the lines of a trace by their wall clock. It parses no line, so any size is quick. */

import type { JsonLine } from '../../sim/json-lines.ts';

export class TracePeriod {
  readonly #from: number;
  readonly #to: number;
  #first = Infinity;
  #last = -Infinity;

  /** Both in milliseconds since 1970, and inclusive. */
  constructor(from: number = -Infinity, to: number = Infinity) {
    if (from > to) throw new Error('--from must not be later than --to');
    this.#from = from;
    this.#to = to;
  }

  /** The times of all lines that were seen, as the flags take them. `null` if no line had one. */
  get span(): string | null {
    if (this.#first > this.#last) return null;
    return `from ${new Date(this.#first).toJSON()} to ${new Date(this.#last).toJSON()}`;
  }

  /**
   * Returns a function for the lines of one file. It passes on the lines in the period, the start
   * of each process that has such a line, and all lines without a wall clock.
   */
  select(keep: (line: JsonLine) => void): (line: JsonLine) => void {
    const starts = new Map<string, JsonLine>();
    return (line) => {
      const { text } = line;
      // A cut line may end within the number.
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

/** A record names its own process before any other. */
function processOf(text: string): string {
  return `${/"peer":\s*"([^"]*)/.exec(text)?.[1]} ${/"incarnation":\s*(\d+)/.exec(text)?.[1]}`;
}
