/**
 * The cast of the demo: a register and the workers, what has been seen of them, and a way to wait
 * for what comes next.
 */

import { formatList } from '../../report/text.ts';
import { Child, trouble } from './children.ts';
import {
  moment,
  type RegisterNews,
  type RegisterOrder,
  type WorkerNews,
  type WorkerOrder,
  type WorkerSetup,
} from './messages.ts';
import { duration, live, say } from './screen.ts';

export const lease = 3_000;

type News = (RegisterNews | WorkerNews) & { readonly from: string; readonly seenAt: number };
type NewsOf<Type extends News['type']> = Extract<News, { readonly type: Type }>;

export interface StageOptions {
  readonly logFile: string;
  readonly verbose: boolean;
  /** Where the peers find each other. */
  readonly folder: string;
  readonly isWatched: boolean;
}

export class Stage {
  readonly #register: Child<RegisterNews, RegisterOrder>;
  readonly #workers = new Map<string, Child<WorkerNews, WorkerOrder>>();
  readonly #watchers = new Set<(news: News) => void>();
  readonly options: StageOptions;
  /** How often a worker has lost the lock of the register. */
  lossCount = 0;
  /** Writes by process. */
  readonly #wrote = new Map<number, number>();
  #registerPort = 0;
  #startCount = 0;
  readonly #namesById = new Map<string, string>();
  #voters: { readonly epoch: number; readonly ids: readonly string[] } = { epoch: 0, ids: [] };
  /** How many more grants are shown with a line of their own. */
  #linesLeft = 0;
  #isJudged = false;

  constructor(options: StageOptions) {
    this.options = options;
    this.#register = new Child('register', options.logFile, (news) => this.#hear('register', news));
  }

  get registerPid(): number {
    return this.#register.pid;
  }

  /** The workers that run, the oldest first. */
  get names(): readonly string[] {
    return [...this.#workers.keys()];
  }

  /** The workers that vote, sorted. A killed voter stays here until it is replaced. */
  get voters(): readonly string[] {
    return this.#voters.ids.map((id) => this.#namesById.get(id) ?? id).sort();
  }

  async open(): Promise<void> {
    this.#registerPort = (await this.next('listening')).port;
  }

  /** Starts a worker with the next name, and waits until it is ready. */
  async start(): Promise<string> {
    const [letter, round] = [this.#startCount % 26, Math.floor(this.#startCount / 26)];
    const name = String.fromCharCode(97 + letter) + (round || '');
    this.#startCount += 1;
    const { folder, isWatched, verbose } = this.options;
    const registerPort = this.#registerPort;
    const setup: WorkerSetup = { name, folder, lease, registerPort, verbose, isWatched };
    const ready = this.next('ready', (news) => news.from === name);
    const startedAt = moment();
    const argument = JSON.stringify(setup);
    this.#workers.set(name, new Child('worker', argument, (news) => this.#hear(name, news)));
    const { id } = await ready;
    const after = duration(moment() - startedAt);
    say(name, `starts as process ${this.worker(name).pid}, peer ${id}: ready after ${after}`);
    return name;
  }

  /** Ends a worker, and waits until it is gone. */
  async end(name: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await this.worker(name).end(signal);
    this.#workers.delete(name);
  }

  /** Waits until this many voters are in force, and all of them run. */
  async untilVoters(count: number): Promise<void> {
    const isSo = (): boolean => {
      return this.voters.length === count && this.voters.every((name) => this.#workers.has(name));
    };
    if (!isSo()) await this.next('voters', isSo);
    say('mesh', `${count === 1 ? 'the voter is' : 'the voters are'} ${formatList(this.voters)}`);
  }

  worker(name: string): Child<WorkerNews, WorkerOrder> {
    const worker = this.#workers.get(name);
    if (worker === undefined) throw new Error(`${name} was not started`);
    return worker;
  }

  /** Waits until each worker in `some` has written `count` times. */
  async untilWritten(count: number, some: readonly string[] = this.names): Promise<void> {
    const written = (): boolean => some.every((name) => this.#writesOf(name) >= count);
    if (!written()) await this.next('wrote', written);
  }

  /** Has a worker stay inside at its next grant, and waits until it does. */
  async stays(name: string): Promise<void> {
    const staying = this.next('staying', (news) => news.from === name);
    this.worker(name).order({ type: 'stay' });
    const { token } = await staying;
    say(name, `holds, token ${token}, and stays inside`);
  }

  /** Tells the referee that a worker is about to be paused, and pauses it. */
  pause(name: string): number {
    this.#register.order({ type: 'paused', who: name });
    this.worker(name).pause();
    return moment();
  }

  /** What the register has seen. */
  report(): Promise<NewsOf<'report'>> {
    this.#register.order({ type: 'report' });
    return this.next('report');
  }

  /** The next news of a type; rejects when a process ends that should not. */
  next<Type extends News['type']>(
    type: Type,
    matches: (news: NewsOf<Type>) => boolean = () => true,
  ): Promise<NewsOf<Type>> {
    const isIt = (news: News): news is NewsOf<Type> => news.type === type;
    let watcher: (news: News) => void;
    const found = new Promise<NewsOf<Type>>((resolve) => {
      watcher = (news) => {
        if (isIt(news) && matches(news)) resolve(news);
      };
      this.#watchers.add(watcher);
    }).finally(() => this.#watchers.delete(watcher));
    return Promise.race([found, trouble]);
  }

  /** Shows the next grants with a line each. */
  show(grantCount: number): void {
    this.#linesLeft = grantCount;
  }

  writesLine(): string {
    return this.names.map((name) => `${name} ${this.#writesOf(name)}`).join('   ');
  }

  #writesOf(name: string): number {
    return this.#wrote.get(this.#workers.get(name)?.pid ?? 0) ?? 0;
  }

  #hear(from: string, news: RegisterNews | WorkerNews): void {
    if (news.type === 'wrote') this.#wrote.set(news.pid, (this.#wrote.get(news.pid) ?? 0) + 1);
    if (news.type === 'ready') this.#namesById.set(news.id, from);
    if (news.type === 'voters' && news.epoch > this.#voters.epoch) this.#voters = news;
    if (news.type === 'lost') this.lossCount += 1;
    if (news.type === 'entered') this.#showGrant(news.who, news.token);
    // After the report, the user may steal the lock from a worker that is inside.
    if (news.type === 'report') this.#isJudged = true;
    if (news.type === 'trouble' && !this.#isJudged) say('register', `TROUBLE: ${news.what}`);
    const seen = { ...news, from, seenAt: moment() };
    for (const watcher of [...this.#watchers]) watcher(seen);
  }

  #showGrant(who: string, token: number): void {
    if (this.#linesLeft > 0) say(who, `holds, token ${token}`);
    else if (!this.#isJudged) live(who, `holds, token ${token}     writes: ${this.writesLine()}`);
    this.#linesLeft -= 1;
  }
}
