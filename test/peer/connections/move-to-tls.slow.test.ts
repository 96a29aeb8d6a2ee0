/** Fixed voters with state files move from `ws://` and a secret to TLS (rules 16.3 and 16.13). */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { eventually } from '../../support/eventually.ts';
import { freePorts } from '../../support/free-ports.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { secret, startPeer, untilSettled } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const dayMs = 86_400_000;
const { tls } = issueCertificate({ from: Date.now() - dayMs, to: Date.now() + 90 * dayMs });
const mtls = { ...tls, ca: tls.cert };

/** Three voters on new ports. */
async function listOf(scheme: string, directory: string, common: object) {
  const ports = await freePorts(3);
  const portOf = (id: string) => ports['abc'.indexOf(id)];
  const voters = Object.fromEntries(
    [...'abc'].map((id) => [id, `${scheme}://127.0.0.1:${portOf(id)}`]),
  );
  const start = (id: string) => {
    const own = { listen: { host: '127.0.0.1', port: portOf(id) }, stateFile: join(directory, id) };
    return startPeer({ id, voters, ...common, ...(id in voters && own) });
  };
  return { ports, start, voters };
}

test.for([false, true])(
  'after a move to mTLS with members: %s, nobody dials the old ports, and they are forgotten',
  { timeout: 60_000 },
  async (members) => {
    const directory = temporaryFolder();
    const before = await listOf('ws', directory, { members, secret });
    const old = await Promise.all([...'abc'].map(before.start));
    await untilSettled(old);
    const { token } = await old[0].acquire('x');
    await Promise.all(old.map((peer) => peer.close()));

    let plainDials = 0;
    for (const port of before.ports) {
      const server = createServer((socket) => {
        plainDials += 1;
        socket.destroy();
      });
      await once(server.listen(port, '127.0.0.1'), 'listening');
      onTestFinished(() => void server.close());
    }
    // Without c, the configuration cannot change, and each dial to c fails.
    const after = await listOf('wss', directory, { members, tls: mtls });
    const peers = await Promise.all([...(members ? 'abm' : 'ab')].map(after.start));
    await using lock = await peers.at(-1).acquire('x');
    expect(lock.token).toBeGreaterThan(token);
    await using observer = await createObserver({ url: after.voters.a, tls: mtls });
    await observer.report({ probe: true });
    const saved = () => [...'abc'].map((id) => readFileSync(join(directory, id), 'latin1'));
    for (const text of saved()) expect(text).toContain('ws://');

    await after.start('c');
    await eventually(() => expect(saved().join()).not.toContain('ws://'));
    expect({ plainDials, held: lock.held }).toEqual({ plainDials: 0, held: true });
  },
);
