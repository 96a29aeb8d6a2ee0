/** Everything that can happen during a bootstrap. */

import type { Result } from '../../../../src/protocol/discovery/report.ts';
import type { Step } from '../traverse.ts';
import { type Peer, stages } from './peer.ts';
import { type Budget, budgetNames } from './scope.ts';
import { statuses } from './source.ts';
import type { World } from './world.ts';

interface Action extends Step {
  readonly spends?: Budget;
}

/** The actions of the scope. Each one checks and spends its budget. */
export function actionsOf(world: World): readonly Step[] {
  const actions = [beatOf(world), partitionOf(world)];
  for (const peer of world.peers) {
    actions.push(...processActions(world, peer), ...coreActions(world, peer));
    if (world.scope.platform === 'kubernetes') actions.push(...podActions(world, peer));
    if (peer.isActive) actions.push(...lookUpActions(world, peer));
    for (const other of world.peers.filter((it) => it !== peer)) {
      actions.push(...meshActions(world, peer, other));
      if (peer.isActive) actions.push(...questionActions(world, peer, other));
    }
  }
  return actions.flatMap(({ name, spends, isPossible, take }) => {
    if (spends === undefined) return { name, isPossible, take };
    const budget = world.scope.budgets[spends];
    if (budget === undefined) return [];
    const index = budgetNames.indexOf(spends);
    const spent = (): number => world.spent[index] ?? 0;
    return {
      name,
      isPossible: () => spent() < budget && isPossible(),
      take() {
        world.spent[index] = spent() + 1;
        take();
      },
    };
  });
}

function beatOf(world: World): Action {
  return {
    name: 'beat',
    spends: 'beats',
    isPossible() {
      let pending = 0;
      for (const peer of world.peers) {
        // The budget is not spent yet, so `now` is the time before this beat.
        if (peer.has('lookUpDeadline') && peer.get('lookUpDeadline') === world.now) return false;
        if (peer.get('lookUp') === stages.requested) pending += 1;
        const mayHang = world.scope.hanging?.includes(peer.id);
        for (const to of world.peers) {
          if (mayHang && !peer.reaches(to)) continue;
          if (peer.stages[to.index] === stages.requested) pending += 1;
        }
      }
      return pending <= (world.scope.slowMax ?? 0);
    },
    take() {
      const running = world.peers.filter((peer) => peer.has('isRunning'));
      for (const peer of running) {
        if (peer.get('listingDeadline') === world.now) world.publish(peer);
        if (!peer.has('lockDeadline')) continue;
        if (world.isServed(peer)) world.grant(peer);
        else if (peer.get('lockDeadline') === world.now) {
          peer.dropLock();
          world.reached.add('lock expires');
        }
      }
      for (const peer of running) world.wake(peer);
      if (running.filter((peer) => world.isAnnounced(peer)).length > 1) {
        world.reached.add('rival announcements');
      }
      if (running.some((peer) => peer.has('lock') && world.isAnnounced(peer))) {
        world.reached.add('announcement by a holder');
      }
      if (world.scope.apart !== undefined) noteHiddenVoters(world, running);
    },
  };
}

function noteHiddenVoters(world: World, running: readonly Peer[]): void {
  for (const peer of running.filter(({ isActive }) => isActive)) {
    if (!running.some((other) => other.isVoter && !peer.reaches(other))) continue;
    if (world.isAnnounced(peer)) world.reached.add('announcement beside a hidden voter');
    if (world.isBlocked(peer)) world.reached.add(`${peer.id} waits for a hidden voter`);
  }
}

function partitionOf({ peers, scope }: World): Action {
  return {
    name: 'partition',
    spends: 'partitions',
    isPossible: () => true,
    take() {
      const affected = peers.filter(({ id }) => !scope.bridges?.includes(id));
      const isApart = ({ id }: Peer): boolean => scope.apart?.includes(id) === true;
      for (const peer of affected) {
        const others = affected.filter((other) => isApart(other) !== isApart(peer));
        peer.set(
          'cutOffFrom',
          others.reduce((bits, { bit }) => bits | bit, 0),
        );
      }
    },
  };
}

function processActions(world: World, peer: Peer): readonly Action[] {
  return [
    {
      name: `start ${peer.id}`,
      isPossible: () => !peer.has('hasStarted'),
      take: () => world.start(peer),
    },
    {
      name: `publish ${peer.id}`,
      isPossible() {
        if (world.scope.platform !== 'kubernetes') return peer.has('listingDeadline');
        // A pod may be listed before its peer listens, or arbitrarily late.
        return !peer.has('isListed') && !peer.has('isOmitted') && !peer.hasExited;
      },
      take: () => world.publish(peer),
    },
    {
      name: `crash ${peer.id}`,
      spends: 'crashes',
      // Section 13 assumes that no vote passes through a peer that is never listed.
      isPossible: () => isVictim(world, peer) && peer.has('isRunning') && peer.has('isListed'),
      take: () => peer.crash(),
    },
    {
      name: `restart ${peer.id}`,
      isPossible() {
        if (!world.scope.restartable?.includes(peer.id)) return false;
        return peer.hasExited && peer.has('isListed');
      },
      take() {
        world.start(peer);
        world.publish(peer);
      },
    },
    {
      name: `unlist ${peer.id}`,
      isPossible: () => peer.hasExited && peer.has('isListed'),
      take: () => peer.set('isListed', 0),
    },
  ];
}

function podActions(world: World, peer: Peer): readonly Action[] {
  const { sidecars = '', unlabeled = '' } = world.scope;
  return [
    {
      name: `status ${peer.id}`,
      isPossible() {
        const status = peer.get('status');
        if (!peer.has('isListed') || status === statuses.stopped) return false;
        return status !== statuses.runs || peer.hasExited || sidecars.includes(peer.id);
      },
      take() {
        const status = peer.get('status') + 1;
        peer.set('status', status);
        if (status !== statuses.runs && peer.has('isRunning')) {
          world.reached.add(`${peer.id} is reported as stopped while it runs`);
        }
        world.onPodChange(peer);
      },
    },
    {
      name: `unlabel ${peer.id}`,
      isPossible: () => unlabeled.includes(peer.id) && peer.has('isListed'),
      take() {
        peer.set('isListed', 0);
        peer.set('isOmitted', 1);
      },
    },
    {
      name: `dead-pod ${peer.id}`,
      isPossible: () => peer.has('deadPod'),
      take: () => peer.set('deadPod', peer.get('deadPod') - 1),
    },
  ];
}

function coreActions(world: World, peer: Peer): readonly Action[] {
  return [
    {
      name: `quorum ${peer.id}`,
      spends: 'quorums',
      isPossible: () => !peer.has('hasQuorum') && world.isServed(peer),
      take: () => world.setQuorum(peer, true),
    },
    {
      name: `no-quorum ${peer.id}`,
      isPossible() {
        // No one queries a passive peer that is never listed, so its quorum does not matter.
        if (!peer.has('hasQuorum') || (peer.has('isOmitted') && !peer.isActive)) return false;
        return !world.scope.isHealthy || !world.isServed(peer);
      },
      take: () => world.setQuorum(peer, false),
    },
    {
      name: `release ${peer.id}`,
      isPossible: () => peer.has('lock') && world.scope.releasing?.includes(peer.id) === true,
      take: () => peer.dropLock(),
    },
    {
      name: `lock ${peer.id}`,
      spends: 'locks',
      isPossible: () => !peer.has('lock') && world.isServed(peer),
      take() {
        world.grant(peer);
        world.setQuorum(peer, true);
      },
    },
  ];
}

function meshActions(world: World, from: Peer, to: Peer): readonly Action[] {
  const pair = `${from.id}>${to.id}`;
  const shareMesh = (): boolean => from.get('origin') === to.get('origin');
  return [
    {
      name: `settled ${pair}`,
      isPossible: () => to.has('isGathering') && shareMesh() && !(to.get('gathered') & from.bit),
      take() {
        to.set('gathered', to.get('gathered') | from.bit);
        if (from.has('lock')) world.grant(from);
        world.wake(to);
      },
    },
    {
      name: `late-report ${pair}`,
      spends: 'lateReports',
      isPossible: () => from.isVoter && to.has('isRunning') && !shareMesh() && from.reaches(to),
      take: () => world.hear(to, world.reportOf(from), true),
    },
    {
      name: `vote ${pair}`,
      spends: 'moves',
      isPossible() {
        if (!from.isVoter || !shareMesh() || !from.reaches(to)) return false;
        if (world.scope.successors?.includes(to.id) === false) return false;
        return !world.scope.isHealthy || (to.has('hasQuorum') && world.offersAddress(to));
      },
      take() {
        if (world.isUnlistable(from)) world.reached.add('unlisted voter hands off its vote');
        for (const peer of world.peers.filter((it) => it.isActive && it !== from && it !== to)) {
          if (world.isInDelay(peer)) world.reached.add('vote moves during the wait');
          if (world.isAnnounced(peer)) world.reached.add('vote moves after the announcement');
        }
        if (!to.has('isListed')) world.reached.add('unlisted voter');
        world.reached.add(`${to.id} gets the vote`);
        const epoch = from.get('epoch') + 1;
        for (const peer of [from, to]) {
          peer.set('epoch', epoch);
          peer.set('voter', to.index);
          world.setQuorum(peer, true);
        }
      },
    },
  ];
}

function lookUpActions(world: World, peer: Peer): readonly Action[] {
  const { lookUpMsMax } = world.scope;
  return [
    {
      name: `delay-list ${peer.id}`,
      spends: 'delays',
      isPossible: () => peer.get('lookUp') === stages.requested,
      take() {
        peer.set('lookUp', stages.answered);
        peer.set('list', world.source.read(peer, world.now));
        if (lookUpMsMax !== undefined) peer.set('lookUpDeadline', world.now + lookUpMsMax);
      },
    },
    {
      name: `list ${peer.id}`,
      isPossible: () => peer.has('lookUp'),
      take: () => world.list(peer),
    },
  ];
}

/** `ask` is a whole exchange. A delayed one takes three actions: `send`, `question`, `answer`. */
function questionActions(world: World, from: Peer, to: Peer): readonly Action[] {
  const pair = `${from.id}>${to.id}`;
  const { index } = to;
  const isAt = (stage: number): boolean => from.stages[index] === stage;
  const isPortOpen = !world.scope.closedPorts?.includes(to.id);
  const isOpen = (): boolean => isPortOpen && to.has('isRunning') && from.reaches(to);
  const finish = (key: string, result: Result): void => {
    from.endQuestion(index);
    if (!from.has('isRunning')) return;
    world.step(from, `${pair} ${key}`, () => ({ type: 'result', address: to.id, result }));
  };
  const timeOut = (): void =>
    finish('silent', { kind: 'silent', detail: 'no answer', cause: 'timeout' });
  const send = (): void => {
    from.stages[index] = stages.sent;
    from.questions[index] = world.reportOf(from);
  };
  const deliverQuestion = (): void => {
    if (!to.has('isRunning')) return timeOut();
    // A peer answers before it reads the question.
    from.stages[index] = stages.answered;
    from.answers[index] = world.reportOf(to);
    world.hear(to, from.questions[index] ?? 0);
  };
  const deliverAnswer = (): void => {
    const question = world.reports.at(from.questions[index]);
    const report = world.reports.at(from.answers[index]);
    const key = `${from.questions[index]} ${from.answers[index]}`;
    finish(key, { kind: 'answers', question, report });
  };
  return [
    {
      name: `ask ${pair}`,
      isPossible: () => isAt(stages.requested),
      take() {
        if (!from.reaches(to) && !world.scope.isFirewall) return timeOut();
        if (!isOpen()) return finish('refuses', { kind: 'refuses' });
        send();
        deliverQuestion();
        deliverAnswer();
      },
    },
    {
      name: `send ${pair}`,
      spends: 'delays',
      isPossible: () => isAt(stages.requested) && isOpen(),
      take: send,
    },
    { name: `question ${pair}`, isPossible: () => isAt(stages.sent), take: deliverQuestion },
    {
      name: `answer ${to.id}>${from.id}`,
      isPossible: () => isAt(stages.answered),
      take: deliverAnswer,
    },
    {
      name: `timeout ${pair}`,
      spends: 'timeouts',
      isPossible: () => isAt(stages.requested) && isVictim(world, to),
      take: timeOut,
    },
  ];
}

function isVictim({ scope }: World, peer: Peer): boolean {
  return scope.victims?.includes(peer.id) ?? peer.index > 0;
}
