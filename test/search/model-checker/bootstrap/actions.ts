/** Everything that can happen during a bootstrap. */

import type { Result } from '../../../../src/protocol/discovery/report.ts';
import type { Step } from '../traverse.ts';
import { type Peer, stages } from './peer.ts';
import { type Budget, budgetNames } from './scope.ts';
import type { World } from './world.ts';

interface Action extends Step {
  readonly spends?: Budget;
}

/** The actions of the scope. Each one checks and spends its budget. */
export function actionsOf(world: World): readonly Step[] {
  const actions = [beatOf(world)];
  for (const peer of world.peers) {
    actions.push(...processActions(world, peer), ...coreActions(world, peer));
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
        if (peer.get('lookUp') === stages.requested) pending += 1;
        for (const stage of peer.stages) if (stage === stages.requested) pending += 1;
      }
      return pending <= (world.scope.slowMax ?? 0);
    },
    take() {
      const running = world.peers.filter((peer) => peer.has('isRunning'));
      for (const peer of running) {
        if (peer.get('listingDeadline') === world.now) world.publish(peer);
        if (peer.get('lockDeadline') !== world.now) continue;
        if (world.isServed(peer)) world.grant(peer);
        else {
          peer.dropLock();
          world.reached.add('lock expires');
        }
      }
      for (const peer of running) world.wake(peer);
      if (running.filter((peer) => world.isAnnounced(peer)).length > 1) {
        world.reached.add('rival announcements');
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
      isPossible: () => peer.has('listingDeadline'),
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
      name: `unlist ${peer.id}`,
      isPossible: () => !peer.has('isRunning') && peer.has('isListed'),
      take: () => peer.set('isListed', 0),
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
      isPossible: () => peer.has('hasQuorum'),
      take: () => world.setQuorum(peer, false),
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
      isPossible: () => from.isVoter && to.has('isRunning') && !shareMesh(),
      take: () => world.hear(to, world.reportOf(from), true),
    },
    {
      name: `vote ${pair}`,
      spends: 'moves',
      isPossible: () => from.isVoter && shareMesh(),
      take() {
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
  const read = (): number =>
    world.peers.reduce((bits, it) => (it.has('isListed') ? bits | it.bit : bits), 0);
  return [
    {
      name: `delay-list ${peer.id}`,
      spends: 'delays',
      isPossible: () => peer.get('lookUp') === stages.requested,
      take() {
        peer.set('lookUp', stages.answered);
        peer.set('list', read());
      },
    },
    {
      name: `list ${peer.id}`,
      isPossible: () => peer.has('lookUp'),
      take() {
        const bits = peer.get('lookUp') === stages.answered ? peer.get('list') : read();
        peer.set('lookUp', stages.none);
        peer.set('list', 0);
        world.step(peer, `listed ${bits}`, () => ({ type: 'listed', list: world.idsIn(bits) }));
      },
    },
  ];
}

/** `ask` is a whole exchange. A delayed one takes three actions: `send`, `question`, `answer`. */
function questionActions(world: World, from: Peer, to: Peer): readonly Action[] {
  const pair = `${from.id}>${to.id}`;
  const { index } = to;
  const isAt = (stage: number): boolean => from.stages[index] === stage;
  const finish = (key: string, result: Result): void => {
    from.endQuestion(index);
    if (!from.has('isRunning')) return;
    world.step(from, `${pair} ${key}`, () => ({ type: 'result', address: to.id, result }));
  };
  const timeOut = (): void => finish('silent', { kind: 'silent', detail: 'no answer' });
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
        if (!to.has('isRunning')) return finish('refuses', { kind: 'refuses' });
        send();
        deliverQuestion();
        deliverAnswer();
      },
    },
    {
      name: `send ${pair}`,
      spends: 'delays',
      isPossible: () => isAt(stages.requested) && to.has('isRunning'),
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
