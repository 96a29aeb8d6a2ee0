/**
 * Manages the demo's register and workers: starts, pauses and stops workers, tracks what they
 * report, and lets the tour wait for their messages.
 */

import { describeList } from '../../../peer/api/words.ts';
import { Child, trouble } from './children.ts';
import { moment, type RegisterRequest, type WorkerNews } from './messages.ts';
import { Register, type Visitor } from './register.ts';
import { duration, live, say } from './screen.ts';

export const lease = 3_000;

type News = WorkerNews & { readonly from: string; readonly seenAt: number };
type NewsOf<Type extends News['type']> = Extract<News, { readonly type: Type }>;

export interface StageOptions {
  readonly verbose: boolean;
  /** The discovery directory. */
  readonly folder: string;
  readonly isWatched: boolean;
}

interface Worker {
  readonly child: Child;
  readonly visitor: Visitor;
}

export class Stage {
  readonly register: Register = new Register((what) => say('register', `TROUBLE: ${what}`));
  readonly #workers = new Map<string, Worker>();
  readonly #watchers = new Set<(news: News) => void>();
  readonly options: StageOptions;
  /** Number of times that a worker has lost the lock on the register. */
  lossCount = 0;
  #startCount = 0;
  readonly #namesById = new Map<string, string>();
  #voters: { readonly epoch: number; readonly ids: readonly string[] } = { epoch: 0, ids: [] };
  /** Number of upcoming grants to print on their own lines. */
  #linesLeft = 0;

  constructor(options: StageOptions) {
    this.options = options;
  }

  /** The names of the running workers, oldest first. */
  get names(): readonly string[] {
    return [...this.#workers.keys()];
  }

  /** The names of the voters, sorted. A killed voter is included until it is replaced. */
  get voters(): readonly string[] {
    return this.#voters.ids.map((id) => this.#namesById.get(id) ?? id).sort();
  }

  /** Starts a worker with the next name, and waits until it is ready. */
  async start(): Promise<string> {
    const letter = this.#startCount % 26;
    const round = Math.floor(this.#startCount / 26);
    const name = String.fromCharCode(97 + letter) + (round || '');
    this.#startCount += 1;
    const { folder, isWatched, verbose } = this.options;
    const setup = { name, folder, lease, verbose, isWatched };
    const ready = this.next('ready', (news) => news.from === name);
    const startedAt = moment();
    const child = new Child(setup, (news) => this.#hear(worker, news));
    const worker: Worker = { child, visitor: this.register.greet(name, child.pid) };
    this.#workers.set(name, worker);
    const { id } = await ready;
    const after = duration(moment() - startedAt);
    say(name, `started (process ${child.pid}, peer ${id}) and was ready in ${after}`);
    return name;
  }

  /** Kills or gracefully stops a worker, and waits until it has exited. */
  async end(name: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const { child, visitor } = this.#worker(name);
    if (signal === 'SIGKILL') this.register.vanish(visitor);
    await child.end(signal);
    this.#workers.delete(name);
  }

  /** Waits until the mesh has `count` voters, all of which are running. */
  async untilVoters(count: number): Promise<void> {
    const isSo = (): boolean => {
      return this.voters.length === count && this.voters.every((name) => this.#workers.has(name));
    };
    if (!isSo()) await this.next('voters', isSo);
    say('mesh', `${count === 1 ? 'the voter is' : 'the voters are'} ${describeList(this.voters)}`);
  }

  #worker(name: string): Worker {
    const worker = this.#workers.get(name);
    if (worker === undefined) throw new Error(`${name} was not started`);
    return worker;
  }

  /** Waits until each worker in `some` has written `count` times. */
  async untilWritten(count: number, some: readonly string[] = this.names): Promise<void> {
    const written = (): boolean => some.every((name) => this.#writesOf(name) >= count);
    if (!written()) await this.next('write', written);
  }

  /** Makes a worker keep the lock after its next grant, and waits for that grant. */
  async stays(name: string): Promise<void> {
    const staying = this.next('staying', (news) => news.from === name);
    this.#worker(name).child.order({ type: 'stay' });
    const { token } = await staying;
    say(name, `acquires the lock (token ${token}) and does not release it`);
  }

  /** Pauses a worker. The other workers resume it if this process is killed. */
  pause(name: string): number {
    const { child, visitor } = this.#worker(name);
    this.register.pause(visitor);
    this.#announcePaused(child.pid);
    child.pause();
    return moment();
  }

  resume(name: string): void {
    this.#worker(name).child.resume();
    this.#announcePaused(null);
  }

  #announcePaused(pid: number | null): void {
    for (const { child } of this.#workers.values()) child.order({ type: 'paused', pid });
  }

  /** Waits for the next matching message. Rejects if a worker exits unexpectedly. */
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

  /** Prints each of the next `grantCount` grants on its own line. */
  show(grantCount: number): void {
    this.#linesLeft = grantCount;
  }

  writesLine(): string {
    return this.names.map((name) => `${name} ${this.#writesOf(name)}`).join('   ');
  }

  #writesOf(name: string): number {
    return this.#worker(name).visitor.wrote;
  }

  #hear(worker: Worker, news: WorkerNews): void {
    const from = worker.visitor.who;
    const seen = { ...news, from, seenAt: moment() };
    const isRequest = news.type === 'enter' || news.type === 'write' || news.type === 'leave';
    if (isRequest && !this.#answer(worker, news)) return;
    if (news.type === 'ready') this.#namesById.set(news.id, from);
    if (news.type === 'voters' && news.epoch > this.#voters.epoch) this.#voters = news;
    if (news.type === 'leave' && !news.held) this.lossCount += 1;
    if (news.type === 'enter') this.#showGrant(from, news.token);
    for (const watcher of [...this.#watchers]) watcher(seen);
  }

  #answer({ child, visitor }: Worker, request: RegisterRequest): boolean {
    const isAccepted = this.register.answer(visitor, request);
    child.order({ type: 'answer', isAccepted });
    return isAccepted;
  }

  #showGrant(who: string, token: number): void {
    if (this.#linesLeft > 0) say(who, `holds the lock (token ${token})`);
    else if (!this.register.isJudged) live(who, `token ${token}     writes: ${this.writesLine()}`);
    this.#linesLeft -= 1;
  }
}
