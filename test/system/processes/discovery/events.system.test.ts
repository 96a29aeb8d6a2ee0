/** Events that affect a service's instances. Each case has its own fleet. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { test, vi } from 'vitest';
import { isFull } from '../settings.ts';
import { Fleet, first, times } from './fleet.ts';
import { lastingFaultCases } from './lasting-faults.ts';
import type { Page } from './logbook.ts';
import { lostVoterJobCases } from './lost-voter-jobs.ts';
import { mistakes } from './mistakes.ts';
import { registryCases } from './registry.ts';

// The cases mostly wait for leases, but each needs about 15% of a core.
vi.setConfig({ maxConcurrency: 8 });

const plan = { times: isFull ? times.defaults : times.short };

/** These start first, because they take the longest. */
const longCases = { ...registryCases(plan), ...lostVoterJobCases, ...lastingFaultCases(plan) };

const cases: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'partitions by drop': (fleet) => partitions(fleet, 'drop'),
  'partitions by reject': (fleet) => partitions(fleet, 'reject'),
  'a majority behind an ICMP reject': rejectedMajority,
  'restarts beside two closed ports': twoClosedPorts,
  'two voters hang, and one stays down': hungVoters,
  'an ICMP reject beside two paused voters': (fleet) => rejectedWhilePaused(fleet, 'ICMP reject'),
  'a TCP reject beside two paused voters': (fleet) => rejectedWhilePaused(fleet, 'reject'),
  'two new instances cannot open connections': noEgress,
  "a crash of the only voter beside a member's closed port": refusingMember,
  'a restart beside lockmesh run': restartBesideRun,
  kills,
  pauses,
  'DNS down': dnsDown,
  ...mistakes,
};

for (const [name, run] of Object.entries(longCases)) test.concurrent(name, run);

test.concurrent('rolling updates', { tags: ['smoke'] }, () => Fleet.run(plan, rollingUpdates));

for (const [name, play] of Object.entries(cases))
  test.concurrent(name, () => Fleet.run(plan, play));

test.concurrent('IPv6 only', () => Fleet.run({ ...plan, isIpv6: true }, ipv6));

test.concurrent('the DNS omits a running voter behind a partition', async () => {
  await assert.rejects(Fleet.run(plan, twoMeshes), /The verdict on the history is illegal/);
});

// Ten instances that start at once saturate the CPU, so this case runs alone.
test('scaling', () => Fleet.run(plan, scaling));

async function scaling(fleet: Fleet): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(1);
  await logbook.runStep('1 → 2 instances', 'nothing', () => fleet.grow(1));
  await logbook.runStep('2 → 12 instances', 'nothing', () => fleet.grow(10));
  await logbook.runStep('12 → 1 instances, all voters stop at once', 'nothing', async () => {
    await fleet.stop(...logbook.voters(), ...logbook.members().slice(1));
    await logbook.settled(1);
  });
}

async function rollingUpdates(fleet: Fleet): Promise<void> {
  const { logbook, times } = fleet;
  await fleet.coldStart(3);
  await logbook.runStep('an update of 3 instances', 'nothing', () => fleet.roll());
  await logbook.runStep('an update of 3 instances to a longer lease', 'nothing', async () => {
    fleet.options = { ...fleet.options, lease: 2 * times.lease };
    await fleet.roll();
    await logbook.until('each lock lasts longer than the old lease', () => {
      return logbook.running().every(({ home }) => home.leftMs > times.lease);
    });
  });
  await logbook.runStep('3 → 1 instances, and an update of the last', 'nothing', async () => {
    await fleet.stop(...logbook.running().slice(1));
    await fleet.roll();
  });
}

async function kills(fleet: Fleet): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(4);
  await logbook.runStep('the host of one of three voters fails', 'some locks', async () => {
    const voter = first(logbook.voters());
    await fleet.cutOff([voter], 'drop');
    fleet.discard(await fleet.end(voter, 'SIGKILL'));
    await logbook.settled(3);
    return { losers: [voter] }; // on a slow machine, its lease ends before the kill
  });
  await logbook.runStep('one of three voters is killed', 'some locks', async () => {
    const killed = await fleet.end(first(logbook.voters()), 'SIGKILL');
    await logbook.settled(2);
    fleet.discard(killed);
  });
  await logbook.runStep('the only voter is killed, and restarts', 'the mesh', async () => {
    await fleet.restartVoter();
    await logbook.settled(2);
  });
}

async function pauses(fleet: Fleet): Promise<void> {
  const { logbook, times } = fleet;
  await fleet.coldStart(3);
  await logbook.runStep(
    'one of three voters is paused until it is replaced',
    'some locks',
    async () => {
      const voter = first(logbook.voters());
      fleet.instance(voter).child.kill('SIGSTOP');
      await logbook.settled(2, [voter]);
      fleet.instance(voter).child.kill('SIGCONT');
      await logbook.settled(3);
      return { losers: [voter] };
    },
  );
  await fleet.stop(first(logbook.voters()));
  await logbook.settled(2);
  await logbook.runStep(
    'the only voter is paused for longer than a bootstrap',
    'the mesh',
    async () => {
      const { child } = fleet.instance(first(logbook.voters()));
      child.kill('SIGSTOP');
      await staysBlocked(fleet, logbook.members(), times.lease);
      child.kill('SIGCONT');
      await logbook.settled(2);
    },
  );
}

async function partitions(fleet: Fleet, how: 'drop' | 'reject'): Promise<void> {
  const { logbook } = fleet;
  // Behind a firewall that resets connections, more than half of the instances would bootstrap.
  const [count, cut] = how === 'drop' ? [5, 3] : [4, 2];
  await fleet.coldStart(count);
  const name = `${how} cuts off ${cut} of ${count} instances, with one voter`;
  await logbook.runStep(name, 'some locks', async () => {
    const away = [first(logbook.voters()), ...logbook.members()];
    const heal = await fleet.cutOff(away, how);
    await logbook.settled(count - cut, away);
    await staysBlocked(fleet, away);
    await heal();
    await logbook.settled(count);
    return { losers: away };
  });
}

/** The voters' links time out, so the majority does not take their refusals for exits. */
async function rejectedMajority(fleet: Fleet): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(5);
  await logbook.runStep('ICMP reject cuts off 3 of 5 instances', 'some locks', async () => {
    const away = [first(logbook.voters()), ...logbook.members()];
    const heal = await fleet.cutOff(away, 'ICMP reject');
    await logbook.settled(2, away);
    await staysBlocked(fleet, away);
    const advice = /link timed out, and its address now refuses.*open the port in the firewall/;
    // Linux limits the rate of ICMP errors, so some queries time out instead of being refused.
    let report = '';
    for (let attempt = 0; attempt < 10 && !advice.test(report); attempt++) {
      const { exitCode, output } = await fleet.doctor(first(away));
      assert.equal(exitCode, 1);
      assert.match(output, /open the port in the firewall/i);
      report = output;
    }
    assert.match(report, advice);
    await logbook.until('a blocked peer says what to do', () => {
      const warnings = away.flatMap((it) => it.incidents).filter(({ type }) => type === 'warning');
      return warnings.some(({ message }) => advice.test(message));
    });
    await heal();
    await logbook.settled(5);
    return { losers: away };
  });
}

/**
 * Two hosts take each other's refusals for exits, and only the third can tell the younger one about
 * the older one's mesh. After each restart, the third host has yet to hear of that mesh.
 */
async function twoClosedPorts(fleet: Fleet): Promise<void> {
  const { logbook, site, times } = fleet;
  const [oldest, openOldest] = await fleet.addBehindClosedPort('ICMP reject');
  const [, openMiddle] = await fleet.addBehindClosedPort('ICMP reject');
  let youngest = await fleet.addOne();
  await logbook.ready(oldest);
  await logbook.runStep('the host with the open port restarts 3 times', 'the mesh', async () => {
    for (let restart = 0; restart < 3; restart++) {
      await sleep(2_000);
      const { host } = await fleet.end(youngest, 'SIGKILL');
      await sleep(times.lease + 1_000); // a rival's wait for old locks would end meanwhile
      // Both hosts query the third once a second. Let the rival's query arrive first.
      const heal = await site.partition([fleet.instance(oldest).host], [host], 'ICMP reject');
      youngest = await fleet.started(fleet.start(host));
      await sleep(1_500);
      await heal();
      logbook.judge();
    }
  });
  await logbook.runStep('both ports are opened', 'the mesh', async () => {
    await Promise.all([openOldest(), openMiddle()]);
    await logbook.settled(3);
  });
}

/** The kills reset the connections that the kernels had accepted, so the refusals show exits. */
async function hungVoters(fleet: Fleet): Promise<void> {
  const { logbook, times } = fleet;
  await fleet.coldStart(3);
  await logbook.runStep('two voters hang, and only one restarts', 'the mesh', async () => {
    const victims = logbook.voters().slice(0, 2);
    for (const victim of victims) fleet.instance(victim).child.kill('SIGSTOP');
    await sleep(1.5 * times.lease);
    const killed = await Promise.all(victims.map((victim) => fleet.end(victim, 'SIGKILL')));
    await fleet.started(fleet.start(first(killed).host));
    await logbook.settled(2);
  });
}

/** The kernels of the paused voters accept connections, but nothing resets them. */
async function rejectedWhilePaused(fleet: Fleet, how: 'ICMP reject' | 'reject'): Promise<void> {
  const { logbook, times } = fleet;
  await fleet.coldStart(5);
  await logbook.runStep('two paused voters are cut off', 'the mesh', async () => {
    const paused = logbook.voters().slice(0, 2);
    const away = [...logbook.voters().slice(2), ...logbook.members()];
    for (const voter of paused) fleet.instance(voter).child.kill('SIGSTOP');
    await sleep(1.5 * times.lease);
    const heal = await fleet.cutOff(away, how);
    for (const voter of paused) fleet.instance(voter).child.kill('SIGCONT');
    await staysBlocked(fleet, away, times.lease);
    await heal();
    await logbook.settled(5);
  });
}

/** A faulty release must stall its rollout, however many of its instances start. */
async function noEgress(fleet: Fleet): Promise<void> {
  const { dns, logbook, site, times } = fleet;
  await fleet.coldStart(1);
  const chain = 'type filter hook output priority 0; tcp dport 7400 reject with tcp reset;';
  const faulty: Page[] = [];
  for (const host of [await site.addHost(), await site.addHost()]) {
    await site.run(host, ['nft', `table inet egress { chain output { ${chain} }; }`]);
    dns.list(host.address);
    faulty.push(await fleet.started(fleet.start(host)));
  }
  await sleep(4 * times.lease);
  await logbook.settled(1, faulty);
  for (const { grants, readyAt } of faulty) assert.deepEqual([grants, readyAt], [[], Infinity]);
}

/** The member's queries show that it runs, while its address refuses as if it had exited. */
async function refusingMember(fleet: Fleet): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(2);
  const [member] = await fleet.addBehindClosedPort('reject');
  await logbook.ready(member);
  await logbook.runStep('the only voter is killed, and restarts', 'the mesh', async () => {
    const restarted = await fleet.restartVoter();
    await logbook.ready(restarted);
    const readyAt = restarted.readyAt;
    await logbook.until('the member gets locks', () => member.grants.some((at) => at > readyAt));
  });
}

/** The command outlasts the restart, and must leave the port and the vote to the instance. */
async function restartBesideRun(fleet: Fleet): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(3);
  const instance = fleet.instance(first(logbook.voters()));
  const command = fleet.startCli(instance, ['run', 'backup', '--', 'sh', '-c', 'echo; cat']);
  await once(command.stdout ?? command, 'data');
  await fleet.end(instance, 'SIGTERM');
  await sleep(4_000);
  const restarted = await fleet.started(fleet.start(instance.host));
  await logbook.until('the new instance votes', () => logbook.voters().includes(restarted));
  const { exitCode, output } = await fleet.doctor(restarted);
  assert.equal(exitCode, 0, output);
  command.stdin?.end();
  assert.deepEqual(await once(command, 'exit'), [0, null]);
}

async function dnsDown(fleet: Fleet): Promise<void> {
  const { logbook } = fleet;
  await fleet.coldStart(4);
  const resume = fleet.dns.stop();
  await logbook.runStep('DNS is down, and a voter stops', 'nothing', async () => {
    await logbook.until('a voter notices', () => {
      return logbook.voters().some(({ view }) => view?.waiting === 'no-list');
    });
    const stopped = fleet.stop(first(logbook.voters())); // a look-up delays its exit
    await Promise.all([stopped, logbook.settled(3)]);
    return { warnings: ['no-list'] };
  });
  await logbook.runStep('DNS returns after the start of an instance', 'nothing', async () => {
    const { pid } = first(await fleet.add(1));
    await logbook.until('it has started', () => logbook.page(pid)?.view);
    resume();
    await logbook.settled(4);
    return { warnings: ['no-list'] };
  });
}

async function ipv6(fleet: Fleet): Promise<void> {
  await fleet.coldStart(2);
  await fleet.logbook.runStep('an update of 2 instances over IPv6', 'nothing', () => fleet.roll());
}

/** The assumption of discovery is false here. So this case also shows that the checks can fail. */
async function twoMeshes(fleet: Fleet): Promise<void> {
  const { dns, logbook } = fleet;
  await fleet.coldStart(2);
  const [voter, member] = [first(logbook.voters()), first(logbook.members())];
  const heal = await fleet.cutOff([voter], 'drop');
  dns.unlist(fleet.instance(voter).host.address);
  await logbook.settled(1, [voter]);
  await sleep(1_000); // each instance tries the home lock of the other
  await heal();
  await logbook.settled(2);
  assert.deepEqual(logbook.voters(), [member], 'The newer mesh must remain');
  for (const { incidents } of [voter, member]) {
    assert(
      incidents.some(({ code }) => code === 'two-meshes'),
      'An instance did not warn',
    );
  }
}

/** These instances lose their quorum, and have none after the time that a bootstrap takes. */
async function staysBlocked(fleet: Fleet, pages: readonly Page[], extraMs = 0): Promise<void> {
  const isBlocked = (): boolean => pages.every(({ view }) => view?.state !== 'ready');
  await fleet.logbook.until('the quorum is lost', isBlocked);
  await sleep(fleet.foundingMs + extraMs);
  await fleet.logbook.until('they report a fault', () => {
    assert(isBlocked(), 'An instance is ready without its voters');
    return pages.every(({ view }) => /^(silent|refusing)-address/.test(view?.waiting ?? ''));
  });
}
