/** Runs a leader election, and checks the guarantees that applications rely on. */

import type { Election, LeaderCallback, LeaderTerm, Lock, Peer } from '../../../src/peer/index.ts';
import { leaderLock } from '../../support/leader-lock.ts';
import { type Call, failSometimes, work, workError } from './calls.ts';
import type { Run } from './run.ts';

const name = 'leader';

/** One run of a leader's work. */
interface Term {
  readonly peer: Peer;
  readonly lock: Lock;
  readonly signal: AbortSignal;
}

export class Leaders {
  readonly #run: Run;
  readonly #terms = new Set<Term>();
  #count = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  observe(peer: Peer): Election {
    const election = peer.elect(name, { value: `${peer.id} ${this.#count++}` });
    let last = election.current?.token ?? 0;
    election.on('change', (leader) => {
      if (leader === null) return;
      this.#run.check('elections', leader.token >= last, `${peer.id} sees an earlier leader again`);
      last = leader.token;
    });
    return election;
  }

  /** Leads once. With the kind `resign`, it resigns in its first term. */
  async campaign(call: Call): Promise<void> {
    const election = this.observe(call.peer);
    let resigns = call.kind === 'resign';
    const lead = this.#watch(call, async (term) => {
      if (resigns) void call.sleep(call.holdMs / 4).then(() => election.resign());
      resigns = false;
      await this.#lead(call, term);
      failSometimes(call);
    });
    await election.run(lead, { signal: call.signal }).finally(() => election.close());
  }

  /** Runs a singleton whose work throws, and stops it after the second time. */
  async runAlways(call: Call): Promise<void> {
    let runs = 0;
    await new Promise((resolve) => {
      const lead = this.#watch(call, async (term) => {
        await this.#lead(call, term);
        if (++runs === 2) resolve(singleton.stop());
        throw workError;
      });
      const singleton = call.peer.singleton(name, lead, { per: 'always' });
      call.signal?.addEventListener('abort', () => resolve(singleton.stop()));
    });
  }

  #watch(call: Call, lead: LeaderCallback<Promise<void>>): LeaderCallback<Promise<void>> {
    const holder = { node: call.id, name, abortsAfter: 'any outcome' } as const;
    return this.#run.signals.watch<[LeaderTerm]>(holder, lead);
  }

  async #lead(call: Call, argument: LeaderTerm): Promise<void> {
    const run = this.#run;
    const { signal } = argument;
    const lock = leaderLock(call.peer, name, argument);
    const term = { peer: call.peer, lock, signal };
    const rival = [...this.#terms].find((other) => run.isAlive(other.peer) && leads(other));
    run.check('elections', leads(term), `${call.id} begins its work, but does not lead`);
    run.check('elections', rival === undefined, `${call.id} and ${rival?.peer.id} both lead`);
    this.#terms.add(term);
    await work({ ...call, holdMs: call.holdMs / 2 }, lock.signal);
    this.#terms.delete(term);
    const isTold = signal.aborted || !lock.signal.aborted;
    run.check('elections', isTold, `${call.id} lost the lead, but its signal has not aborted`);
  }
}

function leads({ lock, signal }: Term): boolean {
  return lock.held && !signal.aborted;
}
