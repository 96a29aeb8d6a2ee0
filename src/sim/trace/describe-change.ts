/** Formats configurations and configuration change state as text, for describe.ts. */

import {
  type Configuration,
  isSameOptions,
  type MeshState,
} from '../../protocol/model/configuration.ts';
import type { State } from '../../protocol/model/message.ts';
import type { Save } from '../../protocol/model/output.ts';

/**
 * Formats a configuration, as in `[a,b,c lease=10000]`. Omits `replicas` if it equals the number of
 * voters, and `quorum` if it is a simple majority.
 */
export function describeConfiguration(configuration: Configuration, hasFixedIds = false): string {
  const { members, voters, quorum, replicas, leaseMs } = configuration;
  const groups = replicas < voters.length ? ` replicas=${replicas}` : '';
  const votes = quorum > Math.floor(replicas / 2) + 1 ? ` quorum=${quorum}` : '';
  // Show `members` only with fixed voters, because only such a mesh turns that option on and off
  // (rule 16.10).
  const open = hasFixedIds && members ? ' members' : '';
  return `[${voters.join(',')}${groups}${votes} lease=${leaseMs}${open}]`;
}

export function describeMeshState(state: Omit<MeshState, 'origin'>): string {
  const { epoch, configuration, ballot, target, foundedAt } = state;
  const describe = (it: Configuration) => describeConfiguration(it, foundedAt !== undefined);
  const bootstrap = foundedAt === undefined ? '' : ` founded=${foundedAt}`;
  const proposal = ballot === 0 ? '' : ` ballot=${ballot}`;
  const next = target === null ? '' : ` to ${describe(target)}`;
  return `epoch=${epoch} ${describe(configuration)}${proposal}${next}${bootstrap}`;
}

/** Formats a `save` output. `later` means that the write waits for the next high-water mark. */
export function describeSave({ kept, number }: Save): string {
  const { state, promised, isBound } = kept;
  const marks = [
    number > 0 ? `number=${number}` : 'later',
    `epoch=${state.epoch} ballot=${state.ballot}`,
    promised > state.ballot && `promised=${promised}`,
    isBound && 'bound',
  ];
  return ['save', ...marks.filter((mark) => mark !== false)].join(' ');
}

/**
 * Formats a STATE message. Configurations are omitted, because the `configuration` output shows
 * them for each epoch and ballot.
 */
export function describeState(state: State): string {
  const { epoch, ballot, promised, session } = state;
  const marks = [
    promised > ballot && `promised=${promised}`,
    state.hasAcknowledged && 'acknowledged',
    state.hasAccepted ? 'accepted' : state.isBound && 'bound',
    ...fixedVoterLabels(state),
  ];
  const head = `state epoch=${epoch} ballot=${ballot} session=${session}`;
  return [head, ...marks.filter((mark) => mark !== false)].join(' ');
}

/**
 * Returns the labels that apply only with fixed voters (protocol section 16). Normally, no label
 * applies once the voter has saved its state and its desired configuration is in force.
 */
function fixedVoterLabels({ configuration, fixed, foundedAt }: State): readonly (string | false)[] {
  if (fixed === undefined) return [];
  const desiredDiffers = !isSameOptions(fixed.wish, configuration);
  return [
    foundedAt === 0 && 'unfounded',
    fixed.isStranded ? 'stranded' : fixed.isRecovering && 'recovering',
    !fixed.isSaved && 'unsaved',
    fixed.isDrained && 'drained',
    (desiredDiffers || foundedAt === 0) && `wish=${describeConfiguration(fixed.wish, true)}`,
  ];
}
