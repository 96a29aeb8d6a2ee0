/** Selects the log lines, requests and faults that a failure report shows first. */

import { printable } from '../../peer/api/printable.ts';
import { describeRequest } from '../trace/describe-request.ts';
import type { SeenFault, SeenRequest, World, WorldListener } from '../world/world.ts';
import { formatMs } from './waits.ts';

interface Entry {
  /** Position among all entries of the run. */
  readonly index: number;
  readonly atMs: number;
  readonly content: string | SeenRequest;
}

/** How many log lines are shown from the start of the run, and from its end. */
const logs = { first: 5, last: 15 };
const faultsMax = 16;

/** Number of requests that are shown before a log line, a fault or the failure. */
const contextMax = 2;

export class ApplicationLog implements WorldListener {
  readonly #world: World;
  /** Each group is a log line or a fault, with the requests around it. */
  readonly #logs: Entry[][] = [];
  readonly #faults: Entry[][] = [];
  readonly #requests: Entry[] = [];
  /** By host, the ended fault whose group gets that host's next request. */
  readonly #resumed = new Map<string, Entry[]>();
  #count = 0;

  constructor(world: World) {
    this.#world = world;
  }

  log(line: string): void {
    this.#logs.push([...this.#requests, this.#entry(`log: ${line}`)]);
    if (this.#logs.length > logs.first + logs.last) this.#logs.splice(logs.first, 1);
  }

  onStep(): void {}

  onRequest(request: SeenRequest): void {
    const entry = this.#entry(request);
    if (this.#requests.push(entry) > contextMax) this.#requests.shift();
    this.#resumed.get(request.host)?.push(entry);
    this.#resumed.delete(request.host);
  }

  onFault({ hosts, lasts, what }: SeenFault): () => void {
    this.#addFault(`fault: ${what}`);
    return () => {
      if (!lasts) return;
      const group = this.#addFault(`fault ended: ${what}`);
      for (const { name } of hosts) this.#resumed.set(name, group);
    };
  }

  /** Returns the lines in order, with `…` where entries are omitted. */
  lines(): string[] {
    const entries = [...new Set([...this.#logs, ...this.#faults, this.#requests].flat())];
    entries.sort((one, other) => one.index - other.index);
    return entries.flatMap(({ atMs, content, index }, at) => {
      const text =
        typeof content === 'string' ? content : `${content.host}: ${describeRequest(content)}`;
      const line = `${formatMs(atMs)}  ${printable(text)}`;
      return index === (entries[at - 1]?.index ?? 0) + 1 ? line : ['…', line];
    });
  }

  #addFault(text: string): Entry[] {
    const group = [...this.#requests, this.#entry(text)];
    if (this.#faults.push(group) > faultsMax) this.#faults.shift();
    return group;
  }

  #entry(content: Entry['content']): Entry {
    return { index: ++this.#count, atMs: this.#world.nowMs, content };
  }
}
