/** `doctor --discover` examines real peers. It finds each fault, and none in a healthy mesh. */

import { describe, expect, test } from 'vitest';
import type { PeerOptions } from '../../../../src/peer/index.ts';
import { doctorWithDiscovery } from '../../../../src/tools/cli/doctor-discover.ts';
import { setupOf } from '../../../../src/tools/observer/create-observer.ts';
import type { Finding } from '../../../../src/tools/report/findings.ts';
import { eventually } from '../../../support/eventually.ts';
import { Service, secret, startPeer, untilSettled } from '../../../support/real-peers.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

async function examine(discover: PeerOptions['discover'], options: object = { secret }) {
  const setup = setupOf({ discover, timeout: 2_000, ...options });
  if (!('source' in setup)) throw new Error('no source');
  const { exitCode, json, lines } = await doctorWithDiscovery(setup);
  const text = lines.map((line) => (typeof line === 'string' ? line : line.text)).join('\n');
  const { faults } = json as { faults: readonly Finding[] };
  return {
    exitCode,
    text,
    codes: faults.map(({ urgent, code }) => `${urgent ? '✕' : '!'} ${code}`),
  };
}

/** Waits until one report has exactly the `wanted` findings, and its text matches `words`. */
function finds(discover: PeerOptions['discover'], wanted: string[], words: string | RegExp = '') {
  return eventually(async () => {
    const { codes, exitCode, text } = await examine(discover);
    expect(codes, text).toEqual(wanted);
    expect(exitCode).toBe(wanted.length === 0 ? 0 : 1);
    expect(text).not.toMatch(
      new RegExp(
        'state ?file|stop all peers|in (the )?"?voters|' +
          'the "?voters"? option|its "?voters|its own id|\\bid"? option',
        'i',
      ),
    );
    expect(text).toMatch(words);
  });
}

describe('a healthy mesh', { timeout: 120_000 }, () => {
  test.each([1, 2, 3, 30])('of %i peers has no findings and no open questions', async (count) => {
    const service = new Service();
    await service.startSettled(count, count > 3 ? { lease: 10_000 } : {});
    const { codes, text } = await examine(service.discover, { secret, timeout: 40_000 });
    expect(codes, text).toEqual([]);
    expect(text).toMatch(new RegExp(`^No problems found. ${count} of ${count} peers? responded`));
    const oneVoter = /^\? \S+ is the only voter/m;
    expect(oneVoter.test(text)).toBe(count === 2);
    expect(text.replace(oneVoter, '')).not.toMatch(/^\?|state ?file|its "?voters/im);
  });

  test('in single-host mode has no findings, although it has one zone', async () => {
    const discover = temporaryFolder();
    await untilSettled(await Promise.all([1, 2, 3].map(() => startPeer({ discover }))));
    expect(await examine(discover, { timeout: 40_000 })).toMatchObject({ codes: [], exitCode: 0 });
  });

  test('has no findings after a scale-down, while a stopped instance is still listed', async () => {
    const service = new Service();
    const [first, ...others] = await service.startSettled(4);
    await first?.close();
    await untilSettled(others);
    const words = '? These addresses refuse connections (normal during startup or shutdown)';
    await finds(service.discover, [], words);
  });
});

describe('without a mesh, doctor reports', () => {
  test('what a bootstrap is waiting for', async () => {
    const service = new Service();
    await service.start({ discoveryDelay: 60_000 });
    await service.start({ discoveryDelay: 60_000 });
    const words = /2 of 2 peers responded.*\(see the discoveryDelay option\).*Wait, then run this/s;
    await finds(service.discover, ['✕ no-quorum'], words);
  });

  test('an address list that omits the instance', async () => {
    const service = new Service();
    await service.start({ discover: () => [] });
    await finds(
      service.discover,
      ['✕ no-quorum', '✕ not-listed'],
      'Make the discovery function return the address and listen.port of every instance',
    );
  });

  test('an unresponsive address', async () => {
    const service = new Service();
    const port = await service.addSilent();
    await service.start();
    const words = `Could not reach a peer at 127.0.0.1:${port}`;
    await finds(service.discover, ['✕ no-quorum', '✕ silent-address'], words);
  });

  test('addresses that refuse connections', async () => {
    const service = new Service();
    await service.addPort();
    await service.addPort();
    expect(await examine(service.discover)).toMatchObject({
      codes: ['✕ refusing-addresses'],
      exitCode: 3,
    });
    await service.start();
    const words = '2 of 3 listed addresses';
    await finds(service.discover, ['✕ no-quorum', '✕ refusing-addresses'], words);
  });

  test('a discovery source that fails, for the peers or for the command', async () => {
    const service = new Service();
    const discover = () => Promise.reject(new Error('the registry is down'));
    await service.start({ discover });
    await finds(service.discover, ['✕ no-quorum', '✕ no-list'], 'registry is down');
    expect(await examine(discover)).toMatchObject({ codes: ['✕ no-list'], exitCode: 3 });
  });

  test('a peer with fixed voters, and does not call it unresponsive', async () => {
    const service = new Service();
    const listen = { host: '127.0.0.1', port: await service.addPort() };
    await startPeer({ id: 'old', voters: { old: `ws://${service.list[0]}` }, listen, secret });
    const peer = await service.start();
    await eventually(() => expect(peer.status().discovery?.waiting?.code).toBe('silent-address'));
    const words = `old at ${service.list[0]} uses fixed voters`;
    await finds(service.discover, ['✕ no-quorum', '✕ fixed-voters'], words);
  });
});

describe('with a running mesh, doctor reports', () => {
  test('a wrong secret on one instance, but fails if its own secret is wrong', async () => {
    const service = new Service();
    await service.startSettled(2);
    const { id } = await service.start({ secret: 'a wrong secret' });
    await finds(service.discover, ['✕ secret'], `${id} at ${service.list[2]} does not use`);
    const beside = await examine(service.discover, { secret, timeout: 40_000 });
    expect(beside.text).toMatch(
      /2 of 3 peers responded.* and \S+ are granting locks without that peer/s,
    );
    const { text } = await examine(service.discover, { secret: 'a wrong secret', timeout: 40_000 });
    expect(text).toMatch('1 of 3 peers responded');
    expect(text).toMatch(
      `${id} accepts connections from this command but cannot grant locks, ` +
        'possibly because of a configuration error',
    );
    expect(text).not.toMatch(/restart|other side/i);
    const asking = examine(service.discover, { secret: 'a third secret', timeout: 40_000 });
    await expect(asking).rejects.toMatchObject({ code: 'secret' });
  });

  test('an instance of a different service', async () => {
    const service = new Service();
    await service.startSettled(2);
    await service.start({ mesh: 'shop' });
    await finds(service.discover, ['✕ options'], 'mesh shop');
  });

  test('an unresponsive address as not urgent', async () => {
    const service = new Service();
    await service.startSettled(1);
    await service.addSilent();
    await finds(service.discover, ['! silent-address']);
  });

  test('voters in one zone', async () => {
    const service = new Service();
    await service.startSettled(3, { zone: 'rack 1' });
    await finds(service.discover, ['! one-zone'], '3 of 3 voters');
  });

  test('an instance whose port is in use', async () => {
    const service = new Service();
    const [first] = await service.startSettled(1);
    const listen = { host: '127.0.0.1', port: Number(new URL(first?.url ?? '').port) };
    const second = await service.start({ listen });
    await second.ready();
    await finds(service.discover, ['! port-in-use'], second.id);
  });

  test('split brain, both while it lasts and after the meshes have merged', async () => {
    const [one, other] = [new Service(), new Service()];
    const peers = [...(await one.startSettled(1)), ...(await other.startSettled(1))];
    const all = [...one.list, ...other.list];
    await finds(() => all, ['✕ two-meshes'], '2 meshes are granting locks');
    one.list = all;
    other.list = all;
    await untilSettled(peers);
    await finds(() => all, ['! two-meshes'], 'Split brain: two meshes were running');
  });
});
