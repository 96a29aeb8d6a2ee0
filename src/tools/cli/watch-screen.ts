/** Implements the interactive screen of `lockmesh watch`, which shows the voters and the locks. */

import { emitKeypressEvents, type Key } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '../../peer/api/printable.ts';
import {
  type LocksReport,
  type MeshReport,
  type MeshView,
  ObserverError,
} from '../observer/index.ts';
import type { Line } from '../report/line.ts';
import { isActive, type LockRow, lockRows } from '../report/lock-rows.ts';
import { describeLoad, epochLines, verdictOf, waitLines } from '../report/summary.ts';
import { formatTime } from '../report/text.ts';
import { lockTable, namesPerQuery, showLock, unansweredLines } from './locks.ts';
import { type Lines, paint } from './output.ts';
import { findingLines, peerTable } from './status.ts';
import { wrap } from './table.ts';

type Mode =
  | { readonly type: 'list' | 'search' }
  | { readonly type: 'lock'; readonly name: string; lines: Lines; top: number };

/** Switches to the terminal's alternate screen, and hides the cursor. */
const enterScreen = '\x1b[?1049h\x1b[?25l';
const leaveScreen = '\x1b[?25h\x1b[?1049l';
const searchLengthMax = 60;

export class WatchScreen {
  readonly #view: MeshView;
  #search: string;
  #mode: Mode = { type: 'list' };
  #latest: readonly [MeshReport, LocksReport] | undefined;
  #rows: readonly LockRow[] = [];
  /** The name of the selected lock. An index would not work, because the rows are reordered. */
  #chosen: string | undefined;
  #answeredAt = Date.now();
  #fault: string | null = null;
  /** Aborted to cut the polling delay short when a key press requires new data. */
  #pause = new AbortController();

  constructor(view: MeshView, search: string) {
    this.#view = view;
    this.#search = search;
  }

  async run(): Promise<never> {
    await this.#ask();
    const leave = () => process.stdout.write(leaveScreen);
    process.once('exit', leave);
    emitKeypressEvents(process.stdin);
    process.stdin.setRawMode(true).on('keypress', (text, key) => this.#press(text, key));
    process.stdout.on('resize', () => this.#draw()).write(enterScreen);
    try {
      for (;;) {
        this.#draw();
        await sleep(1_000, null, { signal: this.#pause.signal }).catch(() => {});
        this.#pause = new AbortController();
        await this.#ask();
      }
    } finally {
      // Leave the alternate screen now, so that the error is printed on the normal screen.
      process.off('exit', leave);
      process.stdin.setRawMode(false).pause();
      leave();
    }
  }

  async #ask(): Promise<void> {
    const view = this.#view;
    const mode = this.#mode;
    try {
      if (mode.type === 'lock') mode.lines = (await showLock(view, mode.name)).lines;
      else {
        const options = {
          search: this.#search || undefined,
          limit: namesPerQuery,
          semaphores: true,
        };
        this.#latest = await Promise.all([view.report(), view.locks(options)]);
        this.#rows = lockRows(this.#latest[1]).filter(isActive);
      }
      this.#answeredAt = Date.now();
      this.#fault = null;
    } catch (error) {
      if (!(error instanceof ObserverError)) throw error;
      this.#fault = error.message;
    }
  }

  #press(text: string | undefined, { name, ctrl }: Key): void {
    const mode = this.#mode;
    const search = this.#search;
    if ((ctrl && name === 'c') || (text === 'q' && mode.type !== 'search')) process.exit();
    if (name === 'up' || name === 'down') this.#move(name === 'up' ? -1 : 1);
    else if (name === 'return' || name === 'enter') this.#enter();
    else if (name === 'escape') {
      if (mode.type !== 'lock') this.#search = '';
      this.#mode = { type: 'list' };
    } else if (mode.type !== 'search') {
      if (text === '/') this.#mode = { type: 'search' };
    } else if (name === 'backspace') this.#search = [...search].slice(0, -1).join('');
    else if (text && printable(text) === text && search.length < searchLengthMax) {
      this.#search += text;
    }
    if (mode !== this.#mode || search !== this.#search) this.#pause.abort();
    this.#draw();
  }

  #move(step: number): void {
    if (this.#mode.type === 'lock') this.#mode.top = Math.max(0, this.#mode.top + step);
    else this.#chosen = this.#rows[this.#selectedIndex() + step]?.name ?? this.#chosen;
  }

  #enter(): void {
    const row = this.#rows[this.#selectedIndex()];
    if (this.#mode.type !== 'list' || row === undefined) this.#mode = { type: 'list' };
    else this.#mode = { type: 'lock', name: row.name, lines: [], top: 0 };
  }

  #selectedIndex(): number {
    return Math.max(
      0,
      this.#rows.findIndex(({ name }) => name === this.#chosen),
    );
  }

  #draw(): void {
    const mode = this.#mode;
    const foot = screenRows(this.#foot());
    const height = Math.max(0, (process.stdout.rows || 24) - foot.length);
    let body = screenRows(mode.type === 'lock' ? mode.lines : this.#list(height));
    if (mode.type === 'lock') {
      mode.top = Math.min(mode.top, Math.max(0, body.length - height));
      body = body.slice(mode.top);
    }
    if (this.#fault !== null) body = body.map(({ text }) => ({ text, tone: 'dim' }));
    const rows = [...Array.from({ length: height }, (_, index) => body[index] ?? ''), ...foot];
    process.stdout.write(`\x1b[H${rows.map((row) => `\x1b[2K${paint(row)}`).join('\n')}`);
  }

  #list(height: number): Lines {
    if (this.#latest === undefined) return [];
    const [report, locks] = this.#latest;
    const top = [
      verdictOf(report),
      ...waitLines(report),
      ...epochLines(report),
      ...findingLines(report),
    ];
    const mesh = screenRows([...top, '', ...peerTable(report)]);
    const notes = ['', describeLoad(report, locks), ...unansweredLines(locks)];
    if (locks.truncated) notes.push('Some locks are not listed. Press / to search all locks.');
    const head = [...mesh.slice(0, Math.ceil(height / 2)), ...screenRows(notes)];
    if (this.#rows.length === 0)
      return [...head, this.#search ? 'No lock matches the search.' : ''];
    const room = Math.max(1, height - head.length - 1);
    const chosen = this.#selectedIndex();
    const first = chosen - (chosen % room);
    const table = lockTable(this.#rows.slice(first, first + room), locks.at);
    const marked = table.map(({ text, tone }, index) => {
      return { text: `${first + index - 1 === chosen && index > 0 ? '>' : ' '} ${text}`, tone };
    });
    return [...head, ...marked];
  }

  #foot(): Lines {
    const time = formatTime(this.#answeredAt);
    const search = this.#search ? `Esc clear "${this.#search}"` : '/ search';
    const keys = {
      list: `↑ ↓ select   Enter details   ${search}   q quit`,
      search: `Search: ${this.#search}_   Enter apply   Esc clear`,
      lock: '↑ ↓ scroll   Esc back   q quit',
    }[this.#mode.type];
    if (this.#fault === null) return [{ text: `${time}   ${keys}`, tone: 'dim' }];
    return [{ text: `Last updated ${time}. ${this.#fault}`, tone: 'bad' }, keys];
  }
}

function screenRows(lines: Lines): Line[] {
  return lines.flatMap((line) => {
    const { text, tone }: Line = typeof line === 'string' ? { text: line, tone: 'plain' } : line;
    return wrap(printable(text)).map((row) => ({ text: row, tone }));
  });
}
