/** Records a simulated run as a trace of core steps, faults and violations, in true time. */

import { isError } from '../../peer/api/thrown-values.ts';
import type { CoreEnd, CoreStart, WatchedCore } from '../../peer/runtime/runtime.ts';
import { hideInInput, hideInOutput } from '../../peer/trace/hide-records.ts';
import { traceVersion } from '../../peer/trace/tracer.ts';
import { coreVersion } from '../../protocol/wire/version.ts';
import type { Host } from '../world/host.ts';
import type { SeenFault, SeenRequest, SeenStep, World, WorldListener } from '../world/world.ts';
import { describeRequest } from './describe-request.ts';
import { mergeTraces } from './merge.ts';
import type { RecordedEvent, Trace, TraceFault } from './trace-event.ts';

export class TraceRecorder implements WorldListener {
  readonly #events: RecordedEvent[] = [];
  /** Number of events recorded for each running core. */
  readonly #sequences = new Map<WatchedCore, number>();
  readonly #latest = new Map<Host, WatchedCore>();
  readonly #open = new Set<TraceFault>();
  #world: World | null = null;
  #faultCount = 0;
  /** The `requests` of the latest event that has any. */
  #requests: NonNullable<TraceFault['requests']>[number][] = [];

  /** Starts recording. */
  attach(world: World): void {
    this.#world = world;
    world.watch(this);
  }

  /** Returns the recorded events in order, with their vector clocks and causes. */
  trace(): Trace {
    return mergeTraces([this.#events]);
  }

  onStart(host: Host, core: WatchedCore, { options, time }: CoreStart): void {
    this.#latest.set(host, core);
    const head = this.#nextHead(host, core, time);
    const protocol = coreVersion;
    this.#events.push({ type: 'start', version: traceVersion, protocol, options, ...head });
  }

  onStep({ host, core, step: { time, input, outputs } }: SeenStep): void {
    if (!this.#sequences.has(core)) return;
    const step = { input: hideInInput(input), outputs: outputs.map(hideInOutput) };
    this.#events.push({ ...this.#nextHead(host, core, time), type: 'step', ...step });
  }

  onEnd(host: Host, core: WatchedCore, { time, error, input }: CoreEnd): void {
    if (!this.#sequences.has(core)) return;
    const text = isError(error) ? (error.stack ?? error.message) : String(error);
    const head = this.#nextHead(host, core, time);
    const last = input && hideInInput(input);
    this.#events.push({ type: 'end', ...head, input: last, error: error === null ? null : text });
    this.#sequences.delete(core);
  }

  onKilled(host: Host): void {
    const core = this.#latest.get(host);
    if (core === undefined || !this.#sequences.has(core)) return;
    const now = Math.floor(host.machine.monotonicMs()) + 1;
    const head = this.#nextHead(host, core, { now, wall: Math.floor(host.machine.wallMs()) });
    this.#events.push({ type: 'end', ...head, input: null, error: null, killed: true });
    this.#sequences.delete(core);
  }

  onFault({ what, hosts, lasts }: SeenFault): () => void {
    this.#faultCount += 1;
    const fault: TraceFault = {
      type: 'fault',
      at: this.#atMs,
      fault: this.#faultCount,
      what,
      hosts: hosts.map(({ name }) => name),
      phase: lasts ? 'begins' : 'once',
    };
    this.#events.push(fault);
    if (lasts) this.#open.add(fault);
    return () => this.#undo(fault);
  }

  /** Ends every fault that affects only these hosts. */
  onHealed(hosts: readonly Host[]): void {
    const names = new Set(hosts.map(({ name }) => name));
    for (const fault of this.#open) {
      if (fault.hosts.length > 0 && fault.hosts.every((name) => names.has(name))) this.#undo(fault);
    }
  }

  /** Adds the request to the latest event, because trace format 3 has no event type for it. */
  onRequest(request: SeenRequest): void {
    const last = this.#events.at(-1);
    if (last === undefined || last.type === 'violation') return;
    const entry = { at: this.#atMs, host: request.host, what: describeRequest(request) };
    if (last.requests === undefined) {
      this.#requests = [];
      this.#events.splice(-1, 1, { ...last, requests: this.#requests });
    }
    this.#requests.push(entry);
  }

  onViolation(check: string, message: string): void {
    this.#events.push({ type: 'violation', at: this.#atMs, check, message });
  }

  get #atMs(): number {
    return this.#world?.nowMs ?? 0;
  }

  #undo(fault: TraceFault): void {
    if (this.#open.delete(fault)) {
      this.#events.push({ ...fault, at: this.#atMs, phase: 'ends' });
    }
  }

  #nextHead(host: Host, core: WatchedCore, { now, wall }: { now: number; wall: number }) {
    const sequence = (this.#sequences.get(core) ?? 0) + 1;
    this.#sequences.set(core, sequence);
    const { peer, incarnation } = core;
    return { peer, incarnation, sequence, now, wall, at: this.#atMs, host: host.name };
  }
}
