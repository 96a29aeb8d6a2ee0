/**
 * Misconfigurations that show up only on a real network. Each must produce the right message, and
 * must not bootstrap a mesh.
 */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fleet } from './fleet.ts';
import type { Page } from './logbook.ts';

export const mistakes: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'a name that does not resolve at first': async (fleet) => {
    const { dns, logbook, site } = fleet;
    const host = await site.addHost();
    fleet.start(host);
    await warnsInVain(fleet, () => logbook.running(), 'no-list', /billing-peers/);
    await logbook.runStep('the name begins to resolve', 'the mesh', () => {
      dns.list(host.address);
      return logbook.settled(1);
    });
  },

  'a name that resolves to loopback': async (fleet) => {
    fleet.dns.list('127.0.0.1');
    const instance = fleet.start(await fleet.site.addHost());
    instance.mayEnd = true;
    await fleet.logbook.until('createPeer rejects', () => instance.child.exitCode === 1);
    await fleet.logbook.until('it says why', () => instance.errors.includes('ERR_CONFIG'));
    assert.match(instance.errors, /Cannot create peer: .*loopback/);
  },

  'a cluster IP': async (fleet) => {
    const { dns, logbook, site } = fleet;
    const hosts = [await site.addHost(), await site.addHost()];
    // As kube-proxy does, a rule sends each connection to the next instance.
    const clusterIp = '10.1.96.12';
    const targets = hosts.map(({ address }, at) => `${at} : ${address}`);
    const rule = `ip daddr ${clusterIp} dnat to numgen inc mod 2 map { ${targets} }`;
    const table = `table ip proxy { chain out { type nat hook output priority -100; ${rule}; }; }`;
    for (const host of hosts) await site.run(host, ['nft', table]);
    dns.list(clusterIp);
    for (const host of hosts) fleet.start(host);
    await logbook.until('both run', () => logbook.running().length === 2);
    await warnsInVain(fleet, () => logbook.running(), 'not-listed', /10\.1\.96\.12.*headless/);
  },

  'a wrong secret on one instance': async (fleet) => {
    const { logbook } = fleet;
    await fleet.coldStart(2);
    await logbook.runStep(
      'an instance with a wrong secret comes and goes',
      'some locks',
      async () => {
        const known = logbook.running();
        await fleet.add(1, { secret: randomUUID() });
        const stranger = () => logbook.running().filter((page) => !known.includes(page));
        await warnsInVain(fleet, stranger, 'silent-address', /secret/);
        await logbook.settled(2, stranger());
        await fleet.end(stranger()[0] ?? assert.fail(), 'SIGKILL');
      },
    );
  },
};

/** These instances warn, and get no lock in the time that a bootstrap takes. */
async function warnsInVain(
  { foundingMs, logbook }: Fleet,
  pages: () => readonly Page[],
  type: string,
  message: RegExp,
): Promise<void> {
  const warnings = () =>
    pages().map(({ incidents }) => incidents.find(({ code }) => code === type));
  await logbook.until('they run', () => pages().length > 0);
  await sleep(foundingMs);
  await logbook.until(`each warns of ${type}`, () => warnings().every(Boolean));
  for (const warning of warnings()) assert.match(warning?.message ?? '', message);
  for (const { readyAt } of pages()) assert.equal(readyAt, Infinity, 'An instance was ready');
  console.log(`${type}: ${warnings()[0]?.message}`);
}
