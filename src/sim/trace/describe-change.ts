/** Formats configurations and the state of their change, for describe.ts. */

import {
  type Configuration,
  isSameOptions,
  type MeshState,
} from '../../protocol/model/configuration.ts';
import type { State } from '../../protocol/model/message.ts';
import type { Save } from '../../protocol/model/output.ts';

/** For example `[a,b,c lease=10000]`. A majority of all voters needs no word. */
export function describeConfiguration(configuration: Configuration, hasFixedIds = false): string {
  const { members, voters, quorum, replicas, leaseMs } = configuration;
  const groups = replicas < voters.length ? ` replicas=${replicas}` : '';
  const votes = quorum > Math.floor(replicas / 2) + 1 ? ` quorum=${quorum}` : '';
  // Only fixed voters turn `members` on and off (rule 16.10).
  const open = hasFixedIds && members ? ' members' : '';
  return `[${voters.join(',')}${groups}${votes} lease=${leaseMs}${open}]`;
}

export function describeMeshState(state: Omit<MeshState, 'origin'>): string {
  const { epoch, configuration, ballot, target, foundedAt } = state;
  const describe = (it: Configuration) => describeConfiguration(it, foundedAt !== undefined);
  const founding = foundedAt === undefined ? '' : ` founded=${foundedAt}`;
  const proposal = ballot === 0 ? '' : ` ballot=${ballot}`;
  const next = target === null ? '' : ` to ${describe(target)}`;
  return `epoch=${epoch} ${describe(configuration)}${proposal}${next}${founding}`;
}

/** Without a number, the state is written with the next mark. */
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

/** The output `configuration` shows what the epoch and the ballot stand for. */
export function describeState(state: State): string {
  const { epoch, ballot, promised, session } = state;
  const marks = [
    promised > ballot && `promised=${promised}`,
    state.hasAcknowledged && 'acknowledged',
    state.hasAccepted ? 'accepted' : state.isBound && 'bound',
    ...fixedMarksOf(state),
  ];
  const head = `state epoch=${epoch} ballot=${ballot} session=${session}`;
  return [head, ...marks.filter((mark) => mark !== false)].join(' ');
}

/** A voter with the options in force, and nothing to write, needs no word (section 16). */
function fixedMarksOf({ configuration, fixed, foundedAt }: State): readonly (string | false)[] {
  if (fixed === undefined) return [];
  const hasOtherWish = !isSameOptions(fixed.wish, configuration);
  return [
    foundedAt === 0 && 'unfounded',
    fixed.isStranded ? 'stranded' : fixed.isRecovering && 'recovering',
    !fixed.isSaved && 'unsaved',
    fixed.isDrained && 'drained',
    (hasOtherWish || foundedAt === 0) && `wish=${describeConfiguration(fixed.wish, true)}`,
  ];
}
