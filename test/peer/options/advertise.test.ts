/** The `advertise` option sets the address of a peer behind NAT or a mapped port (rule 13.2). */

import { afterEach, expect, test, vi } from 'vitest';
import { sourceOf } from '../../../src/peer/options/resolve-discovery.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { openSource } from '../../../src/peer/sources/open-source.ts';
import { readOptions } from '../../../src/tools/cli/run/run-options.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';

afterEach(() => vi.unstubAllEnvs());

test.each([
  [undefined, '10.0.0.1:7400', 'used with the "discover" option'],
  ['~/locks', '10.0.0.1:7400', 'omitted when "discover" is a directory'],
  ['peers:7400', '10.0.0.1:7401', 'the same port as the "discover" option (7400)'],
  ['peers:7400', '10.0.0.1', 'IP address and port'],
  ['peers:7400', '0.0.0.0:7400', 'IP address and port'],
  ['peers:7400', 'web-1:7400', 'IP address and port'],
  ['peers:7400', 7400, 'IP address and port'],
  ['peers:7400', 'ws://user:password@10.0.0.1:7400', 'received a URL'],
])('discover %s rejects advertise %s', (discover, advertise, words) => {
  expect(() => resolveOptions({ discover, advertise, insecure: true })).toThrow(
    expect.objectContaining({ field: 'advertise', message: expect.stringContaining(words) }),
  );
});

test('the peer uses only the advertised address, normalized like a listed address', async () => {
  const discover = () => ['[fd00::1]:24001'];
  const given = { discover, advertise: '[FD00:0::1]:24001', listen: { port: 7400 } };
  const options = resolveOptions({ ...given, insecure: true });
  const { discovery } = openSource(sourceOf(discover), {}, options.discovery?.advertise);
  expect(discovery.addressesOf('ws://localhost:7400')).toEqual(discover());
  expect(await discovery.list()).toEqual({ list: discover() });
});

test('an instance may listen on a mapped port, and lockmesh run ignores that address', () => {
  const env = {
    LOCKMESH_DISCOVER: 'peers:7400',
    LOCKMESH_ADVERTISE: '10.0.0.1:7400',
    LOCKMESH_LISTEN_PORT: '8400',
    LOCKMESH_INSECURE: 'true',
  };
  const own = { advertise: '10.0.0.1:7400', listen: { port: 8400 } };
  expect(optionsFromEnv({}, env)).toMatchObject(own);
  for (const [name, text] of Object.entries(env)) vi.stubEnv(name, text);
  expect(readOptions({})).toEqual({ discover: 'peers:7400', insecure: true, logger: false });
});
