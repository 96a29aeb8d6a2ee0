/**
 * Simulates the links and connections between machines. Both a dial and its reply take time, so two
 * peers may dial each other concurrently, and one end may open before the other.
 */

import type { Connection, Listener, Transport } from '../../peer/runtime/transport.ts';
import { End, type Wire } from './connection.ts';
import type { Effects } from './effects.ts';
import type { Kernel } from './kernel.ts';
import type { Latency } from './latency.ts';
import { Link } from './link.ts';
import { keyOf } from './random.ts';
import { type Actor, whenAwake } from './schedule.ts';

/** Maximum number of messages per link that are kept for `replayed` faults. */
const rememberedMax = 64;

/** How a crash appears to other nodes. See the `network` option in `SimCrashOptions`. */
export type Death = 'reset' | 'reset, tail lost' | 'silent';

interface Listening {
  readonly actor: Actor;
  readonly onConnection: (connection: Connection) => void;
}

interface Pair {
  readonly dialer: End;
  readonly acceptor: End;
}

interface Dial {
  readonly from: Actor;
  readonly url: string;
  readonly there: Link;
  readonly back: Link;
}

interface NetworkSetup {
  readonly kernel: Kernel;
  readonly effects: Effects;
  readonly seed: number;
  readonly latency: Latency;
}

/** Applies the network's faults to the TCP connections of programs. */
export interface NetworkWatcher {
  onReset(one: string, other: string): void;
  onDied(process: Actor, how: Death): void;
  onPowerOn(machine: string): void;
}

export class Network {
  watcher: NetworkWatcher | null = null;
  /** Each machine's latest request that the fault triggers have seen. */
  readonly lastRequests: Map<string, { reset(): void }> = new Map();
  /** Called with each new link. */
  readonly onLink: Set<(link: Link) => void> = new Set();
  /** Called with each process that has exited or crashed. */
  onDied: (process: Actor, how: Death) => void = () => {};
  readonly #setup: NetworkSetup;
  readonly #links = new Map<string, Link>();
  readonly #listeners = new Map<string, Listening>();
  readonly #pairs = new Set<Pair>();
  readonly #remembered = new Map<Link, Map<number, Uint8Array>>();
  /** Unresponsive machines, which do not even refuse connections. */
  readonly #poweredOff = new Set<string>();
  /** The machine at each address that discovery has assigned. */
  readonly #routes = new Map<string, string>();
  /** The inverse of `#routes`: each machine's address, from which its peer's dials originate. */
  readonly #origins = new Map<string, string>();
  #lastPort = 40_000;

  constructor(setup: NetworkSetup) {
    this.#setup = setup;
  }

  /** Returns the link from one machine to another, creating it if necessary. */
  link(from: string, to: string): Link {
    const name = `${from}→${to}`;
    const known = this.#links.get(name);
    if (known !== undefined) return known;
    const { seed, latency } = this.#setup;
    const link = new Link({ from, to }, keyOf(seed, `net/${name}`), latency);
    this.#links.set(name, link);
    for (const notify of this.onLink) notify(link);
    return link;
  }

  /** Routes all later dials of this host name to this machine. */
  route(hostname: string, machine: string): void {
    this.#routes.set(hostname, machine);
    this.#origins.set(machine, hostname);
  }

  machineAt(hostname: string): string {
    return this.#routes.get(hostname) ?? hostname;
  }

  isPoweredOff(machine: string): boolean {
    return this.#poweredOff.has(machine);
  }

  isListening(url: string): boolean {
    return this.#listeners.get(url)?.actor.isAlive === true;
  }

  /** Returns all links that have been created so far. */
  links(): Iterable<Link> {
    return this.#links.values();
  }

  /** Returns a process's transport, which listens at `url` and dials from its machine. */
  transport(actor: Actor, url: string, isProgram = false): Transport {
    return {
      dial: (to) => this.#dial(actor, to, isProgram),
      listen: async (onConnection): Promise<Listener> => {
        this.#listeners.set(url, { actor, onConnection });
        return {
          url,
          close: async () => {
            if (this.#listeners.get(url)?.actor === actor) this.#listeners.delete(url);
          },
        };
      },
    };
  }

  /** Returns the processes whose peers have a healthy connection to this process's peer. */
  linkedTo(process: Actor): readonly Actor[] {
    return [...this.#pairs].flatMap(({ dialer, acceptor }) => {
      const [own, other] = dialer.actor === process ? [dialer, acceptor] : [acceptor, dialer];
      return own.actor === process && own.isHealthy && other.isHealthy ? [other.actor] : [];
    });
  }

  /** Breaks the connections between two machines. Each end closes after its own delay. */
  reset(one: string, other: string, delaysUs: readonly [number, number]): void {
    this.watcher?.onReset(one, other);
    for (const { dialer, acceptor } of this.#between(one, other)) {
      const [first, second] = dialer.actor.name === one ? delaysUs : [delaysUs[1], delaysUs[0]];
      dialer.break('Connection reset', first);
      acceptor.break('Connection reset', second);
    }
  }

  /**
   * Makes the connections between two machines half-open. Only the machine `notified` sees them
   * close.
   */
  halfOpen(one: string, other: string, notified: string | null): void {
    for (const pair of this.#between(one, other)) {
      for (const end of [pair.dialer, pair.acceptor]) {
        if (end.actor.name === notified) end.break('Connection lost', 0);
        else if (end.isOpen) {
          end.dropOutgoing();
          this.#setup.effects.count('connections half-open');
        }
      }
    }
  }

  /** Closes a dead process's sockets. With `silent`, its machine stays off until `powerOn`. */
  died(actor: Actor, how: Death): void {
    this.onDied(actor, how);
    this.watcher?.onDied(actor, how);
    for (const [url, listening] of [...this.#listeners]) {
      if (listening.actor === actor) this.#listeners.delete(url);
    }
    if (how === 'silent') this.powerOff(actor.name);
    for (const pair of [...this.#pairs]) {
      for (const end of [pair.dialer, pair.acceptor]) if (end.actor === actor) end.die(how);
      this.#forgetIfGone(pair);
    }
  }

  powerOff(machine: string): void {
    this.#poweredOff.add(machine);
  }

  powerOn(machine: string): void {
    this.#poweredOff.delete(machine);
    this.watcher?.onPowerOn(machine);
    // The restarted machine resets its old connections.
    for (const { dialer, acceptor } of [...this.#pairs]) {
      const [mine, theirs] =
        dialer.actor.name === machine ? [dialer, acceptor] : [acceptor, dialer];
      if (mine.actor.name !== machine || mine.actor.isAlive) continue;
      theirs.break('Connection reset', this.link(machine, theirs.actor.name).delayUs(0));
    }
  }

  #between(one: string, other: string): readonly Pair[] {
    return [...this.#pairs].filter(({ dialer, acceptor }) => {
      const names = [dialer.actor.name, acceptor.actor.name];
      return names.includes(one) && names.includes(other);
    });
  }

  #dial(from: Actor, url: string, isProgram: boolean): Connection {
    const to = this.machineAt(new URL(url).hostname);
    const dial = { from, url, there: this.link(from.name, to), back: this.link(to, from.name) };
    const wire = this.#wire(isProgram, () => this.#forget(end));
    const end = new End(wire, from, { link: dial.there, remote: `${to}:7400` });
    const send = (): void => {
      const delayUs = dial.there.delayUs(dial.there.next());
      const run = (): void => this.#arrive(dial, end, wire);
      this.#setup.kernel.after(delayUs, { kind: 'accept', actor: null, detail: url, run });
    };
    whenAwake(from, () => dial.there.whenOpen({ kind: 'dial', wire }, send));
    return end;
  }

  /** Handles a dial that has reached the target machine. */
  #arrive({ from, url, there, back }: Dial, end: End, wire: Wire): void {
    const { kernel } = this.#setup;
    if (end.isGone || this.#poweredOff.has(there.to)) return;
    const listening = this.#listeners.get(url);
    if (listening === undefined || there.refusesDials) {
      back.whenOpen({ kind: 'answer', wire }, () => {
        end.break(`connect ECONNREFUSED ${url}`, back.delayUs(back.next()), 'connection-refused');
      });
      return;
    }
    this.#lastPort += 1;
    const origin = wire.isProgram ? undefined : this.#origins.get(from.name);
    const remote = `${origin ?? from.name}:${this.#lastPort}`;
    const acceptor = new End(wire, listening.actor, { link: back, remote });
    end.pairWith(acceptor);
    this.#pairs.add({ dialer: end, acceptor });
    const { actor } = listening;
    const accept = (): void => {
      acceptor.open(false);
      if (acceptor.isOpen) listening.onConnection(acceptor);
    };
    kernel.after(0, { kind: 'open', actor, detail: remote, run: accept });
    back.whenOpen({ kind: 'answer', wire }, () => {
      const run = (): void => end.open(true);
      const delayUs = back.delayUs(back.next());
      kernel.after(delayUs, { kind: 'open', actor: from, detail: url, run });
    });
  }

  #wire(isProgram: boolean, onGone: () => void): Wire {
    const { kernel, effects } = this.#setup;
    return {
      kernel,
      effects,
      isProgram,
      onGone,
      earlier: (link, ordinal) => this.#remembered.get(link)?.get(Math.floor(ordinal / 2)) ?? null,
      remember: (link, ordinal, bytes) => {
        const known = this.#remembered.get(link) ?? new Map<number, Uint8Array>();
        if (ordinal <= rememberedMax) known.set(ordinal, Uint8Array.from(bytes));
        this.#remembered.set(link, known);
      },
    };
  }

  #forget(end: End): void {
    for (const pair of [...this.#pairs]) {
      if (pair.dialer === end || pair.acceptor === end) this.#forgetIfGone(pair);
    }
  }

  #forgetIfGone(pair: Pair): void {
    if (pair.dialer.isGone && pair.acceptor.isGone) this.#pairs.delete(pair);
  }
}
