/**
 * Says why a peer's mesh options are not in force, and what to do. The log, the errors, the
 * commands and the page all use these sentences.
 */

import type { OptionDifference, RolloutCode, RolloutStatus } from './status.ts';
import { describeList } from './words.ts';

export interface RolloutCase extends Omit<RolloutStatus, 'message'> {
  /** The peers that have these options. */
  readonly peers: readonly string[];
  /** The voters in force. */
  readonly inForce: readonly string[];
}

/** Each text has whole sentences. */
export interface RolloutText {
  readonly what: string;
  readonly why: string;
  readonly mend: string;
}

/** A case, with its lists as parts of a sentence. */
interface Words extends RolloutCase {
  readonly who: string;
  readonly awaited: string;
  /** The way back, without a full stop. */
  readonly undo: string;
}

type Describer = (words: Words) => Omit<RolloutText, 'what'> & Partial<RolloutText>;

const inTwoSteps =
  'To replace all voters, take two steps, so that each list shares a voter with the list ' +
  'before. Or stop all peers, then start the new voters.';

const describers: Record<RolloutCode, Describer> = {
  'old-voters': (words) => {
    const { inForce, peers, undo, waitingFor, who } = words;
    const isMember = peers.every((peer) => !inForce.includes(peer));
    const role = isMember ? `${who} ${verb(peers, 'is a member', 'are members')}. ` : '';
    return {
      why: role + describeCount(inForce, waitingFor, 'voter'),
      mend: `To change the mesh, ${describeSteps(words)} To give up the change, ${undo}.`,
    };
  },
  'new-voters': ({ inForce, undo, voters, waitingFor }) => {
    const [running, added] = split(waitingFor, inForce);
    const steps = [
      added.length > 0 && `start ${listOf(added)} with them`,
      running.length > 0 && describeRestarts(running, 'them'),
    ];
    const todo = steps.filter(Boolean).join('. Then ');
    return {
      why: describeCount(voters, waitingFor, 'new voter'),
      mend: `To change the mesh, ${todo}. To give up the change, ${undo}.`,
    };
  },
  absent: ({ awaited, undo }) => ({
    why: `The mesh changes once all new voters run. It waits for ${awaited}.`,
    mend: `Start ${awaited}, or check the urls in voters. To give up the change, ${undo}.`,
  }),
  recovering: ({ awaited }) => ({
    why: `The mesh changes once all new voters have ended their start. It waits for ${awaited}.`,
    mend: `If that takes longer than two leases, read the log of ${awaited}.`,
  }),
  'old-version': ({ awaited, blocking, who }) => ({
    why:
      `${blocking ? `${who} can take no lock. ` : ''}The mesh cannot change while an older ` +
      `lockmesh runs on ${awaited}.`,
    mend: `Upgrade lockmesh on ${awaited} first, with the options in force.`,
  }),
  'two-steps': ({ undo }) => ({
    why: 'One change needs a voter that is in both lists, and at most 32 voters in all.',
    mend: `Change the voters in two steps, by way of a list in between. First ${undo}.`,
  }),
  pending: () => ({
    why: 'Enough voters have these options, so the mesh tries to change within 8 leases.',
    mend: 'If this stays, check the state files, and that all voters reach the new voters.',
  }),
  outdated: ({ peers, who }) => ({
    why: `The mesh has changed, and ${who} ${verb(peers, 'follows', 'follow')} it.`,
    mend: `Restart ${who} with the options in force.`,
  }),
  removed: ({ peers, who }) => ({
    what: `${who} ${verb(peers, 'is no longer a voter', 'are no longer voters')}.`,
    why: 'A removed voter takes locks as a member while it runs.',
    mend: `You can stop ${who}.`,
  }),
  outsiders: ({ awaited, waitingFor }) => ({
    what: `${awaited} ${verb(waitingFor, 'is', 'are')} not among the voters.`,
    why: `The mesh has members: true while ${awaited} ${verb(waitingFor, 'runs', 'run')}.`,
    mend:
      'To add a voter, restart the voters that stay with the new list, one at a time. ' +
      `Otherwise, stop ${awaited}.`,
  }),
  'not-admitted': (words) => {
    const { awaited, inForce, voters, waitingFor, who } = words;
    const running = inForce.filter((voter) => !waitingFor.includes(voter));
    // The change needs all new voters, and more than half of the voters in force (rule 16.3).
    const canChange =
      !waitingFor.some((voter) => voters.includes(voter)) && 2 * running.length > inForce.length;
    const other = canChange ? ` Or ${describeRoll(running, 'the new list', words)}` : '';
    return {
      why: `${who} can take no lock: a mesh without members admits a peer only if all voters run.`,
      mend: `Start ${awaited}.${other}`,
    };
  },
  'mixed-start': ({ awaited, differences, waitingFor, who }) => ({
    what: describeDifferences(differences, who, `on ${waitingFor[0]}`),
    why: `No mesh can form, because the options of ${who} differ from those of ${awaited}.`,
    mend: 'Restart the voters with the same options.',
  }),
  'start-quorum': ({ awaited, undo, who }) => ({
    why: `${who} cannot vote, because too few of the voters in these options answer.`,
    mend: `Start ${awaited}, or ${undo}.`,
  }),
  'lost-voters': ({ awaited, voters, who }) => ({
    why: `${who} cannot vote, because too few of the voters in force answer.`,
    mend:
      `${awaited && `Start ${awaited}. `}After a full stop, run ${listOf(voters)} with the same ` +
      'options: they form a new mesh after one lease.',
  }),
  'running-voters': ({ awaited, voters, waitingFor, who }) => {
    const [staying, leaving] = split(waitingFor, voters);
    const steps = [
      leaving.length > 0 && `stop ${listOf(leaving)}`,
      staying.length > 0 && `restart ${listOf(staying)} with these options`,
    ];
    const todo = steps.filter(Boolean).join(', and ');
    return {
      why:
        `${who} cannot vote: too few of the voters in force answer, but ${awaited} still ` +
        `${verb(waitingFor, 'votes', 'vote')}.`,
      mend: `Start the missing voters. If they are gone, ${todo}.`,
    };
  },
};

export function describeRollout(found: RolloutCase): RolloutText {
  const { differences, peers, waitingFor } = found;
  const who = listOf(peers);
  const undo = describeUndo(found);
  const text = describers[found.code]({ ...found, who, awaited: listOf(waitingFor), undo });
  return { what: describeDifferences(differences, who, 'in force'), ...text };
}

/** What to do about two peers that refuse each other for this option; `null` for the name. */
export function cureOfRefusal({ name, here, there }: OptionDifference): string | null {
  if (name === 'mesh') return null;
  const theirs = there.split(' ');
  const areDisjoint = name === 'voters' && !here.split(' ').some((id) => theirs.includes(id));
  return areDisjoint
    ? inTwoSteps
    : `To change ${name}, first upgrade each older lockmesh, with the old options. If the ` +
        'versions are equal, compare the urls in voters.';
}

/** An added voter cannot start with the options in force, because they do not list it. */
function describeUndo({ inForce, peers, voters }: RolloutCase): string {
  const [added, others] = split(peers, split(voters, inForce)[1]);
  const steps = [
    others.length > 0 && `restart ${listOf(others)} with the options in force`,
    added.length > 0 && `stop ${listOf(added)}`,
  ];
  return steps.filter(Boolean).join(', then ');
}

/** The steps until more than half of the voters in force have the options (rule 16.3). */
function describeSteps(found: RolloutCase): string {
  const { inForce, peers, voters, waitingFor } = found;
  const added = voters.filter((voter) => !inForce.includes(voter) && !peers.includes(voter));
  const [staying, leaving] = split(waitingFor, voters);
  const restarted = 2 * leaving.length < inForce.length ? staying : waitingFor;
  const [, removed] = split(inForce, voters);
  // A restarted voter votes only after it has heard a quorum of its new list (rule 16.5).
  const first = `make sure that ${listOf(added)} ${verb(added, 'runs', 'run')} with them. Then `;
  const last = removed.length > 0 ? ` Stop ${listOf(removed)} after the change.` : '';
  return `${added.length > 0 ? first : ''}${describeRoll(restarted, 'them', found)}${last}`;
}

/** A voter that leaves can start with the new list only as a member. So it comes last. */
function describeRoll(ids: readonly string[], options: string, { voters }: RolloutCase): string {
  const [staying, leaving] = split(ids, voters);
  const role = leaving.length > 0 ? ` Set members: true on ${listOf(leaving)}.` : '';
  return `${describeRestarts([...staying, ...leaving], options)}.${role}`;
}

function describeRestarts(ids: readonly string[], options: string): string {
  return `restart ${listOf(ids)} with ${options}${ids.length > 1 ? ', one at a time' : ''}`;
}

/** The ids that are in `list`, and the others. */
function split(ids: readonly string[], list: readonly string[]): [string[], string[]] {
  return [ids.filter((id) => list.includes(id)), ids.filter((id) => !list.includes(id))];
}

function describeDifferences(all: readonly OptionDifference[], who: string, where: string): string {
  const sentences = all.map(({ name, here, there }) => {
    const [ours, theirs] = name === 'voters' ? [`[${here}]`, `[${there}]`] : [here, there];
    return `The option ${name} is ${ours} on ${who}, and ${theirs} ${where}.`;
  });
  return sentences.join(' ') || 'A change of the mesh options is under way.';
}

/** More than half of the voters must have the options (rule 16.3). */
function describeCount(all: readonly string[], lacking: readonly string[], noun: string): string {
  const count = all.length - lacking.length;
  const needed = Math.floor(all.length / 2) + 1;
  const have = `${verb(all, noun, `${noun}s`)} ${count === 1 || all.length === 1 ? 'has' : 'have'}`;
  const are = needed === 1 ? 'is' : 'are';
  return `${count} of ${all.length} ${have} these options, ${needed} ${are} needed.`;
}

function verb(subjects: readonly string[], one: string, many: string): string {
  return subjects.length === 1 ? one : many;
}

/** A mesh may have hundreds of members. */
const namedMax = 7;

function listOf(ids: readonly string[]): string {
  if (ids.length <= namedMax) return describeList(ids);
  return describeList([...ids.slice(0, 5), `${ids.length - 5} more peers`]);
}
