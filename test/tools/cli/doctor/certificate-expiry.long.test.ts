/** `doctor` reports the expiring certificates of real peers. */

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { observePeer } from '../../../../src/tools/observer/index.ts';
import { run } from '../../../support/command.ts';
import { eventually } from '../../../support/eventually.ts';
import { freePorts } from '../../../support/free-ports.ts';
import { issueCertificate } from '../../../support/issue-certificate.ts';
import { createTestPeer, secret, untilSettled } from '../../../support/real-peers.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const host = '127.0.0.1';
const day = 86_400_000;
const now = Math.floor(Date.now() / 1_000) * 1_000;
const issuer = issueCertificate({ name: 'ca', from: now - 900 * day, to: now + 900 * day });

function validFor(days: number) {
  const { tls } = issueCertificate({ issuer, from: now - 100 * day, to: now + days * day });
  return { ...tls, ca: issuer.tls.cert };
}

function fileOf(text: string): string {
  const path = join(temporaryFolder(), 'tls.pem');
  writeFileSync(path, text);
  return path;
}

test('doctor reports a shared certificate once, until its peers have renewed it', async () => {
  const ports = await freePorts(3);
  const ids = ['a', 'b', 'c'];
  const voters = Object.fromEntries(ids.map((id, at) => [id, `wss://${host}:${ports[at]}`]));
  const fresh = validFor(90);
  const expiring = validFor(10);
  const peers = await Promise.all(
    ids.map((id, at) => {
      const listen = { host, port: Number(ports[at]) };
      return createTestPeer({ id, voters, listen, tls: id === 'a' ? fresh : expiring });
    }),
  );
  await untilSettled(peers);
  const doctor = async () => {
    const { stdout } = await run(['doctor', '--json', '--url', String(voters.a)], {
      LOCKMESH_TLS_CA_FILE: fileOf(fresh.ca),
      LOCKMESH_TLS_CERT_FILE: fileOf(fresh.cert),
      LOCKMESH_TLS_KEY_FILE: fileOf(fresh.key),
    });
    // On a busy machine, a probe can time out and add an unrelated finding.
    const faults: readonly { code: string }[] = JSON.parse(stdout).faults;
    return faults.filter(({ code }) => code === 'certificate-expiry');
  };
  const finding = (urgent: boolean, what: string) => ({
    urgent,
    what: expect.stringContaining(what),
  });
  const untilFound = (...findings: readonly object[]) =>
    eventually(async () => expect(await doctor()).toMatchObject(findings));
  await untilFound(finding(false, 'on b and c expires at'));
  peers[2]?.setSecureContext(validFor(-1));
  await untilFound(finding(true, 'on c expired at'), finding(false, 'on b expires at'));
  for (const peer of peers) peer.setSecureContext(fresh);
  await untilFound();
});

test("a peer reports the expiry of a shared server's PFX file, until it is renewed", async () => {
  const pfxFor = (days: number) => {
    const { cert, key } = validFor(days);
    const args = ['pkcs12', '-export', '-in', fileOf(key + cert), '-passout', 'pass:test'];
    return { pfx: execFileSync('openssl', args), passphrase: 'test' };
  };
  const server = createServer(pfxFor(10));
  const peer = await createTestPeer({ id: 'a', voters: { a: '' }, listen: { server }, secret });
  const reported = async () => (await observePeer(peer).report()).peers[0]?.report;
  expect(await reported()).toMatchObject({
    expiringCertificate: { option: 'listen.server', expiresAt: now + 10 * day, ca: null },
  });
  server.setSecureContext(pfxFor(90));
  expect(await reported()).not.toHaveProperty('expiringCertificate');
});
