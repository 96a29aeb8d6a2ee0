/** Formats the last events of a run and the scenario's notes as text, for a failure report. */

import { printable } from '../../peer/api/printable.ts';
import { formatMs } from '../../peer/api/words.ts';
import { parseFrame } from '../../peer/codec/frame-codec.ts';
import { describeMessage } from '../trace/describe.ts';
import type { Kernel } from '../world/kernel.ts';
import type { Task } from '../world/schedule.ts';

/** Number of recent notes to keep. */
const notesMax = 1_000;

interface Line {
  readonly atUs: number;
  readonly text: string;
}

export class EventTrail {
  readonly #kernel: Kernel;
  #notes: Line[] = [];

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  note(text: string): void {
    this.#notes.push({ atUs: this.#kernel.nowUs, text });
    if (this.#notes.length > 2 * notesMax) this.#notes = this.#notes.slice(-notesMax);
  }

  /** Returns the last `count` lines, oldest first. */
  last(count: number): readonly string[] {
    const events = this.#kernel.recent().flatMap((task): Line[] => {
      const text = describeTask(task);
      return text === null ? [] : [{ atUs: task.atUs, text }];
    });
    return [...events, ...this.#notes]
      .sort((one, other) => one.atUs - other.atUs)
      .slice(-count)
      .map(({ atUs, text }) => `${formatMs(atUs / 1_000)}  ${printable(text)}`);
  }
}

/** Describes a task, or returns `null` for a routine task. */
function describeTask({ kind, actor, detail }: Task): string | null {
  const who = actor?.name ?? 'the network';
  if (typeof detail !== 'string') return describeBytes(who, detail);
  switch (kind) {
    case 'timer':
    case 'turn':
    case 'resume':
      return null;
    case 'sleep':
      return actor === null ? 'the scenario resumes' : `${who} wakes up`;
    default:
      return `${who}: ${kind} ${detail}`.trimEnd();
  }
}

function describeBytes(who: string, bytes: Uint8Array): string | null {
  const parsed = parseFrame(bytes);
  if (!parsed.ok) return `${who} receives ${bytes.length} bytes`;
  const { messages } = parsed.frame;
  if (messages.length === 0) return null;
  return `${who} receives ${messages.map((each) => describeMessage(each)).join('; ')}`;
}
