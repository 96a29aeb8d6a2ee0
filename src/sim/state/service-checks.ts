/** Detects mistakes in a service that the simulation would otherwise hide, or silently correct. */

import type { PeerWarning } from '../../peer/api/events.ts';
import { printable } from '../../peer/api/printable.ts';
import { messageOf } from '../../peer/api/thrown-values.ts';
import { describeValue } from '../../peer/api/words.ts';
import { isRecord } from '../../peer/codec/shapes.ts';
import { optionGroupOf } from '../../peer/options/checks.ts';
import { limitNames } from '../../peer/options/limits.ts';
import { optionNames, resolveOptions } from '../../peer/options/resolve-options.ts';
import { isExplicitlyAlone } from '../../peer/options/standalone.ts';
import { watchExitCode } from '../node-apis/virtual-process.ts';
import type { Host } from '../world/host.ts';
import type { SeenStep, World, WorldListener } from '../world/world.ts';

type Fail = (source: string, error: Error) => void;

export class ServiceChecks implements WorldListener {
  /** What to print if the simulation passes, by topic. Each completes "…passed, but". */
  readonly notices: Map<string, string> = new Map();
  /** Whether a fault or a lost lock has given the service a reason to fail. */
  hasHadFault = false;
  hasLoaded = false;
  readonly takeExitCode: () => number = watchExitCode();
  readonly #world: World;
  readonly #fail: Fail;
  readonly #meshNames = new Set<unknown>();

  constructor(world: World, fail: Fail) {
    this.#world = world;
    this.#fail = fail;
  }

  onStep({ step }: SeenStep): void {
    this.hasHadFault ||= step.outputs.some(({ type }) => type === 'lost');
  }

  onFault(): () => void {
    this.hasHadFault = true;
    return () => {};
  }

  onKilled(): void {
    this.hasHadFault = true;
  }

  onTurn(): void {
    const code = this.takeExitCode();
    if (code === 0) return;
    const what = `a simulated process set process.exitCode to ${code}`;
    if (this.hasHadFault) this.#notice('exitCode', `${what}. Check which error it has caught`);
    else this.#fail('scenario', new Error(`Before any fault, ${what}. ${exitAdvice}`));
  }

  onExit({ name, process: { application } }: Host, how: string): void {
    if (application.exitCode === 0 || this.hasHadFault) return;
    this.#fail(`node ${name}`, new Error(`The process ${how} before any fault. ${exitAdvice}`));
  }

  onWorkError({ name }: Host, error: unknown): void {
    if (this.hasHadFault) return;
    this.#notice('work', `a job or worker on ${name} threw before any fault: ${messageOf(error)}`);
  }

  /** This is only a notice, because correct work can also be slow to stop. */
  onWarning({ name }: Host, { message, type }: PeerWarning): void {
    if (type !== 'ignored-signal') return;
    this.#notice('signal', `work on ${name} ignored its signal: ${message}`);
  }

  /** Checks the options that would apply in production. The simulated peer does not use them. */
  onCreatePeer(given: unknown): void {
    const options = isRecord(given) ? given : {};
    try {
      optionGroupOf('options', given ?? {}, Object.keys(optionNames));
      optionGroupOf('limits', options.limits ?? {}, limitNames);
    } catch (error) {
      this.#notice('options', `createPeer() would throw in production: ${messageOf(error)}`);
    }
    // Only the keys count, because a test rarely sets the environment variables for their values.
    const hasMesh = 'discover' in options || 'voters' in options;
    if (this.#world.hosts.size > 1 && !hasMesh && !isExplicitlyAlone(options)) {
      const text =
        'createPeer() has neither "discover" nor "voters". In production, it would be rejected, ' +
        'because each instance would be standalone. Set "discover"';
      this.#notice('standalone', text);
    }
    if (this.#meshNames.add(options.mesh ?? resolveOptions({}).mesh.name).size === 1) return;
    const names = [...this.#meshNames].map((name) => describeValue(name)).join(' and ');
    const message =
      `createPeer() was called with the mesh names ${names}. In production, these peers would ` +
      'not share their locks. Use one name';
    this.#fail('scenario', new Error(message));
  }

  /** This is only a notice, because a test may use two databases on purpose. */
  onOtherDatabase(used: string, expected: string): void {
    const text =
      `simulated code connected to the database "${used}", while the client of sim.postgres() ` +
      `uses "${expected}". Its writes are real. Check the service's connection settings`;
    this.#notice(`database ${used}`, text);
  }

  onEnded(grants: number): void {
    if (!this.hasLoaded || grants > 0) return;
    const text = 'the loaded service never acquired a lock. Check that the scenario gives it work';
    this.#notice('idle', text);
  }

  #notice(topic: string, text: string): void {
    if (!this.notices.has(topic)) this.notices.set(topic, printable(text));
  }
}

const exitAdvice = 'Log the error that your service has caught';
