/** Reports each configuration change in the log and as a `configuration` event. */

import {
  compareStates,
  isSameConfiguration,
  isSameEpoch,
  type MeshState,
} from '../../protocol/model/configuration.ts';
import { describeConfiguration } from '../api/configuration-text.ts';
import type { ChangeStatus } from '../api/events.ts';
import { differencesOf } from '../api/option-differences.ts';
import type { SharedContext } from '../driver/core-context.ts';
import type { Timer } from '../runtime/runtime.ts';

export interface ChangeListener {
  change(): ChangeStatus | null;
  onQuorum(isPresent: boolean): void;
}

/** Time that a peer has to link with a new epoch's voters before it becomes unready. */
const linkingMs = 1_000;

export class ChangeWatch {
  readonly #context: SharedContext;
  readonly #listener: ChangeListener;
  #reported: MeshState;
  /** With fixed voters, the most recent bootstrapped state. `null` until the peer has one. */
  #lastBootstrapped: MeshState | null = null;
  #slowChangeTimer: Timer | undefined;
  /** Grace period after a new epoch, since a change does not wait for peers to dial new voters. */
  #linking: Timer | undefined;
  #isQuorumMissing = false;

  constructor(context: SharedContext, listener: ChangeListener) {
    this.#context = context;
    this.#listener = listener;
    this.#reported = context.mesh.state;
  }

  /** Whether the epoch is so new that this peer may still be dialing its voters. */
  get isLinking(): boolean {
    return this.#linking !== undefined;
  }

  /** Called after the peer adopts a state. */
  onState(): void {
    const { mesh, options, runtime } = this.#context;
    const before = this.#reported;
    const state = mesh.state;
    const changeSummary = describeEpochChange(this.#lastBootstrapped, state);
    if (state.foundedAt) this.#lastBootstrapped = state;
    const isNewEpoch = !isSameEpoch(state, before);
    // Do not report a change twice. A replaced core may return to an earlier state (rule 12.16),
    // and a new ballot may have the same target as the previous ballot.
    if (isNewEpoch && compareStates(state, before) < 0) return;
    if (!isNewEpoch && isSameConfiguration(state.target, before.target)) return;
    this.#reported = state;
    this.#slowChangeTimer?.cancel();
    if (isNewEpoch) this.#awaitLinks();
    // Only the voters in force know which holders have not acknowledged the proposal (rule 12.11).
    if (state.target !== null && mesh.options.voters.includes(options.id)) {
      // Warn before the voters abandon a change whose target is unresponsive (rule 12.12).
      const ms = Math.min(mesh.options.leaseMs, state.target.leaseMs) / 4;
      this.#slowChangeTimer = runtime.setTimer(ms, () => {
        this.#report(
          'warn',
          ' The configuration change is taking longer than expected. Check the peers that it ' +
            'is waiting for.',
        );
      });
    }
    if (isNewEpoch) this.#report('info', changeSummary);
    else if (state.target !== null) this.#report('info');
    else
      this.#report(
        'warn',
        ' A configuration change was abandoned. Check that the new voters are reachable.',
      );
  }

  /** Called after the core is replaced. Discovery may have moved it to a new mesh, or to none. */
  onRestarted(): void {
    const { mesh } = this.#context;
    if (mesh.bootstrapOrigin === undefined) return;
    this.close();
    this.#reported = mesh.state;
    if (mesh.bootstrapOrigin !== 0) this.#report('info');
  }

  onQuorum(isPresent: boolean): void {
    const { state } = this.#context.mesh;
    // A state loaded from the state file does not trigger `onState`.
    if (state.foundedAt) this.#lastBootstrapped ??= state;
    this.#isQuorumMissing = !isPresent;
    // A missing quorum is reported only once this peer has had time to link.
    if (isPresent || !this.isLinking) this.#listener.onQuorum(isPresent);
  }

  close(): void {
    this.#slowChangeTimer?.cancel();
    this.#linking?.cancel();
    this.#linking = undefined;
  }

  /** Starts the grace period but never extends it, so repeated changes cannot hide quorum loss. */
  #awaitLinks(): void {
    this.#linking ??= this.#context.runtime.setTimer(linkingMs, () => {
      this.#linking = undefined;
      if (this.#isQuorumMissing) this.#listener.onQuorum(false);
    });
  }

  #report(level: 'info' | 'warn', suffix = ''): void {
    const { emitter, log, mesh } = this.#context;
    const { epoch } = mesh.state;
    const event = { epoch, voters: [...mesh.options.voters], change: this.#listener.change() };
    log.write(level, describeConfiguration(event) + suffix, event);
    emitter.emit('configuration', event);
  }
}

/** Tells the operator which options a new epoch changed, and which fixed voters can be stopped. */
function describeEpochChange(
  before: MeshState | null,
  { configuration, epoch, target }: MeshState,
): string {
  if (before === null || epoch <= before.epoch || target !== null) return '';
  const options = differencesOf(configuration, before.configuration)
    .filter(({ name }) => name !== 'voters')
    .map(({ name, here }) => ` The "${name}" option is now ${here}.`);
  const removed = before.configuration.voters.filter((id) => !configuration.voters.includes(id));
  return options.join('') + (removed.length > 0 ? ` You can stop ${removed.join(', ')}.` : '');
}
