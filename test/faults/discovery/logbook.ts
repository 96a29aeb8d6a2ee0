/** Reads the files of the probes, waits for what they show, and judges each story. */

import assert from 'node:assert/strict';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { now } from '../messages.ts';
import { RunRecord } from '../run-record.ts';
import type { Entry, Incident, View } from './probe.ts';

/** What one process has reported. */
export interface Page {
  readonly pid: number;
  readonly incidents: (Incident & { readonly at: number })[];
  view: View | null;
  /** When the process last saw that it held its home lock, and for how much longer. */
  home: { readonly at: number; readonly leftMs: number };
  readyAt: number;
}

/**
 * What a story may cost. A waiting call never fails.
 *
 * - `nothing`: no lock is lost, no call fails, and no peer warns.
 * - `some locks`: the mesh stays, and so do the locks of all instances but the `losers`.
 * - `the mesh`: the peers may lose all locks, and found one new mesh.
 */
export type Cost = 'nothing' | 'some locks' | 'the mesh';

/** A story may return exceptions from its cost. */
interface Excuses {
  readonly losers?: readonly Page[];
  readonly warnings?: readonly string[];
}

export class Logbook {
  readonly folder: string;
  readonly #patienceMs: number;
  readonly #record = new RunRecord();
  readonly #files = new Map<number, { descriptor: number; rest: string; page: Page }>();
  readonly #grants: number[] = [];
  readonly #meshes = new Set<number>();
  #failure: unknown;

  constructor(parent: string, patienceMs: number) {
    this.folder = join(parent, 'logbook');
    this.#patienceMs = patienceMs;
    mkdirSync(this.folder);
  }

  /** The code that lets `peer` of another program work for this logbook. */
  get snippet(): string {
    const probe = JSON.stringify(new URL('./probe.js', import.meta.url));
    return `new (await import(${probe})).Probe(peer, ${JSON.stringify(this.folder)}).work();\n`;
  }

  /** The processes that run, and whose peers are open. */
  running(): Page[] {
    return this.#read().filter(({ pid, view }) => {
      return view?.state !== 'closed' && existsSync(`/proc/${pid}`);
    });
  }

  voters(): Page[] {
    return this.running().filter(({ view }) => view?.voters.includes(view.id));
  }

  members(): Page[] {
    return this.running().filter(({ view }) => !view?.voters.includes(view.id));
  }

  page(pid: number): Page | undefined {
    return this.#read().find((page) => page.pid === pid);
  }

  /** Lets the current wait fail, or the next. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  /** Looks more rarely if there are many files, because that takes processor time. */
  async until(what: string, isTrue: () => unknown): Promise<void> {
    const deadline = now() + this.#patienceMs;
    for (; ; await sleep(Math.max(50, 5 * this.#files.size))) {
      assert.ifError(this.#failure);
      this.#read();
      if (await isTrue()) return;
      if (now() > deadline) assert.fail(`Waited in vain until ${what}\n${this.#describe()}`);
    }
  }

  /** Waits until `count` processes, all but `absent`, form one mesh with the right voters. */
  formed(count: number, absent: readonly Page[] = []): Promise<void> {
    return this.until(`${count} instances form a mesh`, () => {
      const views = this.running().flatMap((page) => (absent.includes(page) ? [] : [page.view]));
      const [first] = views;
      if (!first || views.length !== count) return false;
      const voters = views.filter((view) => view && first.voters.includes(view.id));
      const agrees = (view: View | null): boolean =>
        view?.state === 'ready' &&
        view.isCalm &&
        view.epoch === first.epoch &&
        view.foundedAt === first.foundedAt;
      const size = count < 3 ? 1 : 3;
      return views.every(agrees) && voters.length === size && first.voters.length === size;
    });
  }

  /** As `formed`, and each of these processes holds its home lock. */
  async settled(count: number, absent: readonly Page[] = []): Promise<void> {
    await this.formed(count, absent);
    const since = now();
    await this.until('each instance holds its home lock', () => {
      return this.running().every((page) => absent.includes(page) || page.home.at > since);
    });
  }

  /** Runs and judges a story, and prints its longest time without a grant. */
  async tell(
    name: string,
    costs: Cost,
    story: () => Promise<Excuses> | Promise<void>,
  ): Promise<void> {
    const from = now();
    this.#read();
    const meshes = this.#meshes.size;
    const { losers = [], warnings = [] } = (await story()) ?? {};
    const to = now();
    const incidents = this.#read().flatMap((page) => {
      return page.incidents.filter(({ at }) => at >= from).map((each) => ({ ...each, page }));
    });
    const founded = this.#meshes.size - meshes;
    const counts = count(incidents.map(({ type, code }) => `${type} ${code}`));
    const facts = [`${founded} founded`, ...counts].join(', ');
    console.log(`${seconds(this.#longestGap(from, to))} without a grant: ${name} (${facts})`);
    const wrong = incidents.filter(({ at, code, page, type }) => {
      if (type === 'acquire' || code === 'two-meshes') return true;
      if (code === 'no-quorum' && at < page.readyAt) return false; // a slow start
      if (costs === 'nothing') return type !== 'warning' || !warnings.includes(code);
      if (type === 'tryAcquire') return code !== 'ERR_NO_QUORUM' && code !== 'busy';
      return type === 'loss' && costs === 'some locks' && !losers.includes(page);
    });
    const lines = wrong.slice(0, 10).map(({ at, page, message }) => {
      return `${seconds(at - from)} into the story, ${page.view?.id}: ${message}`;
    });
    assert(wrong.length === 0, `"${name}" had ${wrong.length} incidents:\n${lines.join('\n')}`);
    const foundedMax = costs === 'the mesh' || meshes === 0 ? 1 : 0;
    assert(founded <= foundedMax, `"${name}" founded ${founded} meshes`);
  }

  /** `Infinity` before the first grant. */
  firstGrantAt(): number {
    this.#read();
    return this.#grants.reduce((first, at) => Math.min(first, at), Infinity);
  }

  /** @returns a summary @throws {Error} unless `checkHistory` proves the history legal */
  judge(): string {
    this.#read();
    assert.ifError(this.#failure);
    return this.#record.judge();
  }

  close(): void {
    for (const { descriptor } of this.#files.values()) closeSync(descriptor);
  }

  #longestGap(from: number, to: number): number {
    const within = this.#grants.filter((at) => at > from && at < to);
    const moments = [...within.sort((one, other) => one - other), to];
    return moments.reduce((max, at, index) => Math.max(max, at - (moments[index - 1] ?? from)), 0);
  }

  #describe(): string {
    const lines = this.running().map(({ pid, view, incidents }) => {
      const warning = incidents.findLast(({ type }) => type === 'warning');
      return `${pid}: ${JSON.stringify(view)} ${warning?.message ?? ''}`;
    });
    const states = count(this.running().map(({ view }) => `${view?.waiting ?? view?.state}`));
    return [states.join(', '), ...lines.slice(0, 12)].join('\n');
  }

  /** Reads the new lines. @returns the pages of all processes, in the order of their start */
  #read(): Page[] {
    for (const name of readdirSync(this.folder)) {
      const pid = Number(name);
      const file = this.#files.get(pid) ?? {
        descriptor: openSync(join(this.folder, name), 'r'),
        rest: '',
        page: { pid, incidents: [], view: null, home: { at: 0, leftMs: 0 }, readyAt: Infinity },
      };
      this.#files.set(pid, file);
      const lines = (file.rest + readFileSync(file.descriptor, 'utf8')).split('\n');
      file.rest = lines.pop() ?? '';
      for (const line of lines) this.#enter(file.page, JSON.parse(line));
    }
    return [...this.#files.values()].map(({ page }) => page);
  }

  #enter(page: Page, entry: Entry): void {
    if (entry.type === 'operation') {
      this.#record.operations.push(entry.operation);
      if (entry.operation.op === 'acquire') this.#grants.push(entry.at);
    } else if (entry.type === 'view') {
      const { id, state, foundedAt } = entry.view;
      assert.equal(id, page.view?.id ?? id, 'A peer has changed its id');
      page.view = entry.view;
      if (state === 'ready') page.readyAt = Math.min(page.readyAt, entry.at);
      if (foundedAt !== null) this.#meshes.add(foundedAt);
    } else if (entry.type === 'home') page.home = entry;
    else page.incidents.push(entry);
  }
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2).padStart(6)} s`;
}

/** Gives `2 × a` for two texts `a`. */
export function count(texts: readonly string[]): string[] {
  return [...new Set(texts)].map((text) => {
    return `${texts.filter((other) => other === text).length} × ${text}`;
  });
}
