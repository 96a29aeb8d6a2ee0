/**
 * Injects faults into the simulated world, and ends each one when its duration has passed or the
 * scenario heals it.
 */

import type { Host } from '../world/host.ts';
import { describeFault, hostsAffectedBy } from './describe-fault.ts';
import { addGuest, type FaultsSetup } from './extra-processes.ts';
import type { Fault } from './fault.ts';
import { NetworkFaults } from './network-faults.ts';

/** Minimum time for which a fault counts as active, even if it is instantaneous. */
const activeMinMs = 500;

/** Delay before the simulated supervisor restarts a peer that failed to start. */
const restartMs = 1_000;

export class Faults {
  readonly #setup: FaultsSetup;
  readonly #network: NetworkFaults;
  readonly #active = new Set<() => void>();
  /** The hosts to start as soon as they have stopped. */
  readonly #pendingStarts = new Set<Host>();
  #lastUntilUs = 0;
  #isFrozen = false;

  constructor(setup: FaultsSetup) {
    this.#setup = setup;
    this.#network = new NetworkFaults({
      world: setup.world,
      host: (index) => this.#host(index),
      later: (delayMs, run) => this.#later(delayMs, run),
      isFrozen: () => this.#isFrozen,
    });
  }

  /** Whether a fault is active, or began within the last `activeMinMs`. */
  get isActive(): boolean {
    return this.#active.size > 0 || this.#lastUntilUs > this.#setup.world.kernel.nowUs;
  }

  /** Begins a fault, and ends it after its duration. Returns a function that ends it early. */
  apply(fault: Fault): () => void {
    const undo = this.begin(fault);
    if ('forMs' in fault) this.#later(fault.forMs, undo);
    return undo;
  }

  /**
   * Begins a fault. Returns an idempotent function that ends it.
   *
   * @param beforeClose for a `stop` fault, a function that is awaited before the peer closes
   */
  begin(fault: Fault, beforeClose?: () => Promise<void>): () => void {
    if (this.#isFrozen) {
      throw new Error('Cannot inject a fault after healOnly(). Call heal() first');
    }
    const { kernel } = this.#setup.world;
    kernel.noteMicrotasks();
    const reportEnd = this.#report(fault);
    const end = fault.do === 'stop' ? this.#stop(fault, beforeClose) : this.#begin(fault);
    this.#lastUntilUs = Math.max(this.#lastUntilUs, kernel.nowUs + activeMinMs * 1_000);
    if (end === null) {
      reportEnd();
      return () => {};
    }
    const undo = (): void => {
      if (this.#isFrozen || !this.#active.delete(undo)) return;
      kernel.noteMicrotasks();
      reportEnd();
      end();
    };
    this.#active.add(undo);
    return undo;
  }

  /** Ends all faults, and starts the processes that are down. */
  healAll(): void {
    this.#isFrozen = false;
    for (const undo of [...this.#active]) undo();
    this.healWithin(this.#setup.hosts);
    for (const link of this.#setup.world.network.links()) link.heal();
  }

  /** Prevents active faults from ending and new faults from starting, until `healAll` is called. */
  freeze(): void {
    this.#isFrozen = true;
  }

  /** Ends the faults on these hosts and on the links between them. */
  healWithin(hosts: readonly Host[]): void {
    const { network } = this.#setup.world;
    this.#setup.world.onHealed(hosts);
    for (const host of hosts) {
      for (const other of hosts) if (other !== host) network.link(host.name, other.name).heal();
      this.#thaw(host);
      host.machine.turnCostUs = 0;
      if (host.disk !== null) {
        host.disk.fault = null;
        host.disk.extraUs = 0;
      }
      this.#startWhenStopped(host);
    }
  }

  /** Starts a host as a supervisor would, and retries if the start fails. */
  start(host: Host): void {
    if (host.isUp || host.isGone) return;
    host.start().catch((error: unknown) => {
      this.#setup.onStartFailed(host, error);
      host.kill({ network: 'reset', disk: 'last write kept' });
      this.#later(restartMs, () => this.start(host));
    });
  }

  /** Ends a process that has exited. It stays down, unless the exit completes a restart. */
  exit(host: Host, how: string): void {
    const { world } = this.#setup;
    world.kernel.noteMicrotasks();
    if (host.process.application.exitCode !== 0)
      world.effects.count('processes exited with an error');
    world.onFault(() => ({ what: `${host.name} ${how}`, hosts: [host], lasts: false }));
    host.kill({ network: 'reset', disk: 'last write kept' });
    this.#setup.onDeath(host);
    if (host.isStopping && this.#pendingStarts.has(host))
      this.#later(0, () => this.#startWhenStopped(host));
  }

  /** Reports a fault to the listeners. Returns a function that reports its end. */
  #report(fault: Fault): () => void {
    return this.#setup.world.onFault(() => {
      const what = describeFault(fault, (index) => this.#host(index).name);
      const hosts = hostsAffectedBy(fault).map((index) => this.#host(index));
      return { what, hosts, lasts: 'forMs' in fault };
    });
  }

  /** Starts a host now, or as soon as it has stopped. */
  #startWhenStopped(host: Host): void {
    this.#pendingStarts.add(host);
    if (!host.process.isAlive) this.start(host);
  }

  #begin(fault: Exclude<Fault, { do: 'stop' }>): (() => void) | null {
    switch (fault.do) {
      case 'crash':
      case 'pause':
      case 'suspend':
      case 'slow':
      case 'disk':
        return this.#beginAt(this.#host(fault.host), fault);
      case 'jump':
        this.#jump(this.#host(fault.host), fault.ms);
        return null;
      case 'strobe':
        return this.#strobe(this.#host(fault.host), fault);
      case 'drift':
        this.#drift(this.#host(fault.host), fault.ppm);
        return null;
      case 'hold':
      case 'refuse':
      case 'reset':
      case 'half-open':
      case 'storm':
      case 'lag':
      case 'hostile':
      case 'partition':
        return this.#network.begin(fault);
      case 'join': {
        // `mesh.members` also counts spare nodes, which do not enable the `members` option.
        const { hosts, mesh } = this.#setup;
        const hasMembers =
          mesh.members > 0 && hosts.every((host) => host.options.members !== false);
        return hasMembers ? addGuest(fault, this.#setup) : null;
      }
      case 'duplicate':
      case 'misfit':
        return addGuest(fault, this.#setup);
    }
  }

  #beginAt(
    host: Host,
    fault: Fault & { do: 'crash' | 'pause' | 'suspend' | 'slow' | 'disk' },
  ): (() => void) | null {
    const { machine, disk } = host;
    switch (fault.do) {
      case 'crash':
        if (!host.process.isAlive) return null;
        host.kill(fault);
        this.#setup.onDeath(host);
        return () => this.start(host);
      case 'pause':
      case 'suspend': {
        // The cause is a new object, because a plan may reuse one fault in several steps.
        const cause = {};
        machine.pause(cause);
        if (fault.do === 'suspend') {
          this.#setup.world.effects.count('processes suspended');
          machine.clock.freeze(this.#setup.world.kernel.nowUs, cause);
        }
        return () => this.#thaw(host, cause);
      }
      case 'slow':
        machine.turnCostUs = fault.turnUs;
        return () => {
          machine.turnCostUs = 0;
        };
      case 'disk':
        return disk === null ? null : this.#impairDisk(disk, fault);
    }
  }

  #stop(fault: Fault & { do: 'stop' }, beforeClose?: () => Promise<void>): (() => void) | null {
    const host = this.#host(fault.host);
    if (!host.isRunning) return null;
    this.#pendingStarts.delete(host);
    const onStopped = (): void => {
      if (host.process.isAlive) return;
      this.#setup.onDeath(host);
      if (this.#pendingStarts.has(host)) this.start(host);
    };
    void host.stop(fault.drainMs, beforeClose).then(onStopped);
    return () => this.#startWhenStopped(host);
  }

  #impairDisk(
    disk: NonNullable<Host['disk']>,
    { fails, extraMs }: Fault & { do: 'disk' },
  ): () => void {
    if (fails) disk.fault = 'ENOSPC: no space left on device';
    disk.extraUs = extraMs * 1_000;
    return () => {
      disk.fault = null;
      disk.extraUs = 0;
    };
  }

  /** Ends the pause and the clock freeze that have the given cause, or all if it is omitted. */
  #thaw({ machine, process }: Host, cause?: object): void {
    machine.clock.thaw(this.#setup.world.kernel.nowUs, cause);
    process.onClockChange();
    machine.resume(cause);
  }

  #jump({ machine }: Host, ms: number): void {
    machine.clock.jump(ms);
    this.#setup.world.effects.count('clocks jumped');
  }

  #drift({ machine, process }: Host, ppm: number): void {
    machine.clock.setDrift(ppm, this.#setup.world.kernel.nowUs);
    process.onClockChange();
  }

  #strobe(host: Host, { ms, everyMs }: Fault & { do: 'strobe' }): () => void {
    let aheadMs = 0;
    let isOver = false;
    const set = (wantedMs: number): void => {
      this.#jump(host, wantedMs - aheadMs);
      aheadMs = wantedMs;
    };
    const flip = (): void => {
      if (isOver || this.#isFrozen) return;
      set(aheadMs === 0 ? ms : 0);
      this.#later(Math.max(1, everyMs), flip);
    };
    flip();
    return () => {
      isOver = true;
      if (aheadMs !== 0) set(0);
    };
  }

  #host(index: number): Host {
    const host = this.#setup.hosts[index];
    if (host === undefined) {
      const count = this.#setup.hosts.length;
      throw new RangeError(
        `Cannot inject a fault: the host index must be from 0 to ${count - 1}, received ${index}`,
      );
    }
    return host;
  }

  #later(delayMs: number, run: () => void): void {
    const what = { kind: 'fault', actor: null, detail: '' } as const;
    this.#setup.world.kernel.after(delayMs * 1_000, { ...what, run });
  }
}
