/** Selects the log lines, requests, locks, errors and faults that a failure report shows. */

import { printable } from '../../peer/api/printable.ts';
import { messageOf } from '../../peer/api/thrown-values.ts';
import { describeNames, formatMs } from '../../peer/api/words.ts';
import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import { describeRequest } from '../trace/describe-request.ts';
import type { Host } from '../world/host.ts';
import type { SeenFault, SeenRequest, SeenStep, World, WorldListener } from '../world/world.ts';

interface Entry {
  /** Position among all entries of the run. */
  readonly index: number;
  readonly atMs: number;
  /** Builds the line. Most entries are never shown. */
  text(): string;
}

interface Claim {
  readonly resources: readonly Resource[];
  grant: Entry | null;
}

/** How many log lines are shown from the start of the run, and from its end. */
const logs = { first: 5, last: 15 };
const faultsMax = 16;

const lossesMax = 8;

/** The first error is always kept, because it may explain the others. */
const errorsMax = 5;

/** Number of requests and grants that are shown before a log line or a fault. */
const contextMax = 2;

/** Number of requests and grants that are shown before the failure. */
const recentMax = 20;

export class ApplicationLog implements WorldListener {
  readonly #world: World;
  /** Each group is a log line or a fault, with the requests around it. */
  readonly #logs: Entry[][] = [];
  readonly #faults: Entry[][] = [];
  /** Each group is a lost lock, with its grant. */
  readonly #losses: Entry[][] = [];
  readonly #errors: Entry[] = [];
  readonly #recent: Entry[] = [];
  readonly #claims = new WeakMap<WatchedCore, Map<ClaimId, Claim>>();
  /** By host, the ended fault whose group gets that host's next request. */
  readonly #resumed = new Map<string, Entry[]>();
  #count = 0;

  constructor(world: World) {
    this.#world = world;
  }

  log(line: string): void {
    this.#logs.push([...this.#recent.slice(-contextMax), this.#entry(() => `log: ${line}`)]);
    if (this.#logs.length > logs.first + logs.last) this.#logs.splice(logs.first, 1);
  }

  onWorkError({ name }: Host, error: unknown): void {
    const entry = this.#entry(() => `${name}: a job or worker threw: ${messageOf(error)}`);
    if (this.#errors.push(entry) > errorsMax) this.#errors.splice(1, 1);
  }

  onStep({ core, host, step: { input, outputs } }: SeenStep): void {
    let claims = this.#claims.get(core);
    if (input.type === 'acquire') {
      claims ??= new Map();
      this.#claims.set(core, claims.set(input.claim, { resources: input.resources, grant: null }));
    } else if (input.type === 'release') claims?.delete(input.claim);
    for (const output of outputs) {
      if (output.type === 'granted') this.#onGranted(host, claims?.get(output.claim), output.token);
      if (output.type === 'lost') this.#onLost(host, claims?.get(output.claim), output.reason);
      if (output.type === 'lost' || output.type === 'failed') claims?.delete(output.claim);
    }
  }

  onRequest(request: SeenRequest): void {
    const entry = this.#addRecent(() => `${request.host}: ${describeRequest(request)}`);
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
    const groups = [...this.#logs, ...this.#faults, ...this.#losses, this.#errors, this.#recent];
    const entries = [...new Set(groups.flat())];
    entries.sort((one, other) => one.index - other.index);
    return entries.flatMap(({ atMs, index, text }, at) => {
      const line = `${formatMs(atMs)}  ${printable(text())}`;
      return index === (entries[at - 1]?.index ?? 0) + 1 ? line : ['…', line];
    });
  }

  #onGranted({ name }: Host, claim: Claim | undefined, token: number): void {
    if (claim)
      claim.grant = this.#addRecent(() => `${name} acquired ${namesOf(claim)} (token ${token})`);
  }

  #onLost({ name }: Host, claim: Claim | undefined, reason: string): void {
    if (!claim?.grant) return;
    const loss = this.#entry(() => `${name} lost ${namesOf(claim)} (${reason})`);
    if (this.#losses.push([claim.grant, loss]) > lossesMax) this.#losses.shift();
  }

  #addRecent(text: Entry['text']): Entry {
    const entry = this.#entry(text);
    if (this.#recent.push(entry) > recentMax) this.#recent.shift();
    return entry;
  }

  #addFault(text: string): Entry[] {
    const group = [...this.#recent.slice(-contextMax), this.#entry(() => text)];
    if (this.#faults.push(group) > faultsMax) this.#faults.shift();
    return group;
  }

  #entry(text: Entry['text']): Entry {
    return { index: ++this.#count, atMs: this.#world.nowMs, text };
  }
}

function namesOf({ resources }: Claim): string {
  return describeNames(resources.map(({ name }) => name));
}
