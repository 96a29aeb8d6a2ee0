/**
 * An observer asks its voters at once, and on each new link. A voter answers in the same turn, and
 * reports a grant in the turn in which it learns of it. The observer shows only granted leaders: no
 * leader whose end it knows, and none with a smaller token than the last (rule 8.7).
 */

import type { Commit, Message, Observe, Prepare } from '../../protocol/model/message.ts';
import type { Output } from '../../protocol/model/output.ts';
import type { Claim, CoreView, LinkView } from '../model/core-view.ts';
import type { KeptEntry } from '../model/kept-entry.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import type { SeenStep } from '../world/world.ts';
import { Checker, hasSentAll } from './checker.ts';
import { describeCore } from './wording.ts';

/** What one core knows of an election that it observes. */
interface Observed {
  /** The token of the leader that it shows; 0 if there is no leader. */
  shown: number;
  /** The greatest token that the core has shown, and the greatest that it knows to have ended. */
  last: number;
  ended: number;
}

/** The names for which a link must carry OBSERVE or LEADER before the turn ends. */
interface Due {
  readonly asks: Set<string>;
  readonly answers: Set<string>;
}

export class Observing extends Checker {
  readonly #observed = new WeakMap<CoreView, Map<string, Observed>>();
  readonly #due = new Map<CoreView, Map<LinkView, Due>>();
  /** The names that the other end of a link observes. */
  readonly #observers = new WeakMap<LinkView, Set<string>>();
  /** Entries of candidates and of elected leaders. */
  readonly #candidates = new WeakSet<KeptEntry>();
  readonly #leading = new WeakSet<KeptEntry>();
  /** Name, peer, token and value of each grant to a candidate. */
  readonly #elected = new Set<string>();

  watch(model: MeshModel): void {
    model.received.push((core, link, message) => this.#onReceived(core, link, message));
    model.sent.push((core, link, message) => {
      const due = this.#due.get(core)?.get(link);
      if (message.type === 'observe' && message.isOn) due?.asks.delete(message.name);
      if (message.type === 'leader') due?.answers.delete(message.name);
    });
    model.granted.push((claim) => this.#onGranted(claim));
    model.released.push((claim) => this.#onEnded(claim));
    model.lost.push((claim) => this.#onEnded(claim));
    model.stepped.push((core, { step }) => this.#onStepped(core, step));
    model.adopting.push((core, { configuration, target }) => {
      const voters = [...configuration.voters, ...(target?.voters ?? [])];
      if (!voters.includes(core.core.peer)) this.#forgetObservers(core);
    });
    model.gone.push((core) => this.#due.delete(core));
  }

  #onReceived(core: CoreView, link: LinkView, message: Message): void {
    switch (message.type) {
      case 'hello':
        for (const name of this.#observed.get(core)?.keys() ?? []) this.#mustAsk(core, link, name);
        return;
      case 'observe':
        return this.#onObserve(core, link, message);
      case 'prepare':
      case 'commit':
        return this.#onRound(core, link, message);
      case 'leader':
        // An outsider of a closed mesh ignores its voters (rule 16.10).
        if (link.tenure === null) return;
        // An observer ignores a voter that no longer decides on the name (rule 12.6).
        if (!core.mesh.votersOf(message.name).includes(link.peer)) return;
        if (message.leader === null) this.#end(core, message.name, message.token);
        return;
      default:
    }
  }

  /** A removed voter forgets its observers (rule 12.14). */
  #forgetObservers(core: CoreView): void {
    for (const link of core.links.values()) {
      this.#observers.delete(link);
      this.#dueOn(core, link).answers.clear();
    }
  }

  #onObserve(core: CoreView, link: LinkView, { name, isOn }: Observe): void {
    if (!core.isVoter) return;
    const { answers } = this.#dueOn(core, link);
    const names = this.#observers.get(link) ?? new Set();
    this.#observers.set(link, names);
    if (isOn) names.add(name);
    else names.delete(name);
    if (isOn) answers.add(name);
    else answers.delete(name);
  }

  #onRound(core: CoreView, { session }: LinkView, message: Prepare | Commit): void {
    const entry = session?.entries.get(message.round);
    if (entry === undefined) return;
    if (message.type === 'prepare' && message.value !== null) this.#candidates.add(entry);
    if (!this.#candidates.has(entry) || this.#leading.has(entry)) return;
    if (entry.committedAt === null) return;
    this.#leading.add(entry);
    if (!entry.isSure) return;
    for (const { name } of entry.resources) {
      const others = [...core.entries.on(name)].filter((other) => this.#leading.has(other));
      // A claim that was granted later may already lead.
      if (others.length === 1 && !leadsHere(core, name)) this.#mustAnswer(core, name);
    }
  }

  #onGranted({ core, asked, grant }: Claim): void {
    if (asked.value === null) return;
    for (const { name } of asked.resources) {
      this.#elected.add(`${name} ${core.core.peer} ${grant?.token} ${asked.value}`);
      if (core.mesh.votersOf(name).includes(core.core.peer)) this.#mustAnswer(core, name);
    }
  }

  #mustAnswer(core: CoreView, name: string): void {
    for (const link of core.links.values()) {
      if (this.#observers.get(link)?.has(name)) this.#dueOn(core, link).answers.add(name);
    }
  }

  #onEnded({ core, asked, grant }: Claim): void {
    if (asked.value === null || grant === null) return;
    for (const { name } of asked.resources) this.#end(core, name, grant.token);
  }

  #end(core: CoreView, name: string, token: number): void {
    const observed = this.#observed.get(core)?.get(name);
    if (observed !== undefined) observed.ended = Math.max(observed.ended, token);
  }

  #onStepped(core: CoreView, { input, outputs }: SeenStep['step']): void {
    if (input.type === 'observe') this.#observe(core, input.name, input.floor);
    for (const output of outputs) if (output.type === 'leader') this.#onLeader(core, output);
    if (input.type === 'unobserve') this.#observed.get(core)?.delete(input.name);
    this.#requireNoneEnded(core);
    if (hasSentAll(input)) this.#requireAllSent(core);
  }

  #observe(core: CoreView, name: string, floor: number): void {
    const names = this.#observed.get(core) ?? new Map<string, Observed>();
    this.#observed.set(core, names);
    if (names.has(name)) return;
    names.set(name, { shown: 0, last: floor, ended: 0 });
    for (const link of core.links.values()) {
      if (link.greetedIn <= core.steps) this.#mustAsk(core, link, name);
    }
  }

  #mustAsk(core: CoreView, link: LinkView, name: string): void {
    if (link.tenure === null) return;
    if (core.mesh.votersOf(name).includes(link.peer)) this.#dueOn(core, link).asks.add(name);
  }

  #onLeader(core: CoreView, { name, leader }: Output & { type: 'leader' }): void {
    const observed = this.#observed.get(core)?.get(name);
    if (observed === undefined) {
      return this.violate(`${describeCore(core)} reports a leader of ${name} to no observer`);
    }
    const { last } = observed;
    observed.shown = leader?.token ?? 0;
    if (leader === null) return;
    observed.last = Math.max(last, leader.token);
    const { peer, token, value } = leader;
    const sees = `${describeCore(core)} sees ${peer} lead ${name} with token ${token}`;
    if (!this.#elected.has(`${name} ${peer} ${token} ${value}`))
      this.violate(`${sees}, without a grant`);
    if (token < last) this.violate(`${sees}, after a leader with token ${last}`);
  }

  #requireNoneEnded(core: CoreView): void {
    for (const [name, { shown, ended }] of this.#observed.get(core) ?? []) {
      if (shown === 0 || shown > ended) continue;
      const what = `token ${shown} lead ${name}, and knows that token ${ended} has ended`;
      this.violate(`${describeCore(core)} sees ${what}`);
    }
  }

  #requireAllSent(core: CoreView): void {
    for (const [link, { asks, answers }] of this.#due.get(core) ?? []) {
      if (core.links.get(link.peer) !== link) continue;
      for (const name of asks) {
        this.violate(`${describeCore(core)} does not ask ${link.peer} who leads ${name}`);
      }
      for (const name of answers) {
        this.violate(`${describeCore(core)} does not tell ${link.peer} who leads ${name}`);
      }
    }
    this.#due.delete(core);
  }

  #dueOn(core: CoreView, link: LinkView): Due {
    const links = this.#due.get(core) ?? new Map<LinkView, Due>();
    const due = links.get(link) ?? { asks: new Set(), answers: new Set() };
    this.#due.set(core, links.set(link, due));
    return due;
  }
}

/** Whether a claim of this core leads the election. */
function leadsHere(core: CoreView, name: string): boolean {
  return [...core.held].some(({ asked: { resources, value } }) => {
    return value !== null && resources.some((each) => each.name === name);
  });
}
