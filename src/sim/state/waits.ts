/** Tracks the pending calls of the scenario and its programs, so a hang report can list them. */

import { formatMs } from '../../peer/api/words.ts';
import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';
import { type CallSite, callSite } from '../call-sites/call-site.ts';
import type { Actor } from '../world/schedule.ts';
import type { SeenStep, WorldListener } from '../world/world.ts';

/** A call that has not returned yet. */
export interface Wait {
  /** The waiting process, or `null` for the scenario. */
  readonly actor: Actor | null;
  /** A description, such as `is sleeping for 5 ms`. */
  readonly what: string;
  readonly sinceMs: number;
  /** The call site, or `null` if not recorded. Capturing it is the slowest part of a call. */
  readonly site: CallSite | null;
}

/** Maximum number of waits in a hang report. */
const listedMax = 30;

export class Waits {
  readonly #nowMs: () => number;
  readonly #keepsSites: boolean;
  readonly #all = new Set<Wait>();

  constructor(nowMs: () => number, keepsSites: boolean) {
    this.#nowMs = nowMs;
    this.#keepsSites = keepsSites;
  }

  /**
   * Records a pending call until `end` is called.
   *
   * @param framesMax maximum number of stack frames between this method and the user's code
   */
  begin(actor: Actor | null, what: string, framesMax = 8): Wait {
    const site = this.#keepsSites ? callSite(framesMax) : null;
    const wait = { actor, what, sinceMs: this.#nowMs(), site };
    this.#all.add(wait);
    return wait;
  }

  end(wait: Wait): void {
    this.#all.delete(wait);
  }

  /** Returns one line per wait. Waits of processes that have exited come last. */
  describe(): readonly string[] {
    const all = [...this.#all];
    const living = all.filter(({ actor }) => actor?.isAlive !== false);
    const dead = all.filter(({ actor }) => actor?.isAlive === false);
    const lines = [
      ...living.map(describeWait),
      ...dead.map((wait) => `${describeWait(wait)}, but its process has exited`),
    ];
    if (lines.length <= listedMax) return lines;
    return [...lines.slice(0, listedMax), `and ${lines.length - listedMax} more`];
  }
}

function describeWait({ actor, what, sinceMs, site }: Wait): string {
  const who = actor === null ? 'the scenario' : actor.name;
  const where = site === null ? '' : `, called from ${site}`;
  return `${who} ${what} (started at virtual time ${formatMs(sinceMs)}${where})`;
}

/** Number of stack frames needed to reach the user's code from a core, through its peer. */
const framesMax = 28;

/** Records each pending `acquire` as a wait. */
export class AcquireWaits implements WorldListener {
  readonly #waits: Waits;
  readonly #pending = new Map<WatchedCore, Map<ClaimId, Wait>>();

  constructor(waits: Waits) {
    this.#waits = waits;
  }

  onStep({ host, core, step: { input, outputs } }: SeenStep): void {
    if (input.type === 'acquire') {
      const names = input.resources.map(({ name }) => JSON.stringify(name)).join(', ');
      const wait = this.#waits.begin(host.process, `is waiting to acquire ${names}`, framesMax);
      const ofCore = this.#pending.get(core) ?? new Map<ClaimId, Wait>();
      this.#pending.set(core, ofCore.set(input.claim, wait));
    } else if (input.type === 'release') this.#end(core, input.claim);
    for (const output of outputs) {
      if (output.type === 'granted' || output.type === 'failed') this.#end(core, output.claim);
    }
  }

  #end(core: WatchedCore, claim: ClaimId): void {
    const ofCore = this.#pending.get(core);
    const wait = ofCore?.get(claim);
    if (ofCore === undefined || wait === undefined) return;
    this.#waits.end(wait);
    ofCore.delete(claim);
    if (ofCore.size === 0) this.#pending.delete(core);
  }
}
