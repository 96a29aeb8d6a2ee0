/**
 * Parsing the Kubernetes discovery source, and deciding which sources belong to the same service.
 */

import { expect, test } from 'vitest';
import { compareServices, serviceOf } from '../../../src/peer/discovery/service.ts';
import {
  discoveryOf,
  resolveDiscoveryListen,
  sourceOf,
} from '../../../src/peer/options/resolve-discovery.ts';
import { optionsFromEnv } from '../../../src/tools/env/options-from-env.ts';
import { isDirectorySource } from '../../../src/tools/report/findings-discovery.ts';

test.each(['app=Billing', 'app.kubernetes.io/name=a', 'tier in (a, b),!job-name'])(
  'the selector %s is kept unchanged, with its port and a delay of 2 s',
  (selector) => {
    const discover = `kubernetes:${selector}:7400`;
    const { delayMs, source } = discoveryOf({ discover }, 'zone');
    expect(source).toEqual({ kind: 'kubernetes', selector, port: 7400 });
    expect([delayMs, resolveDiscoveryListen(source, {})]).toEqual([2_000, { port: 7400 }]);
    expect(isDirectorySource(discover)).toBe(false);
    const env = { LOCKMESH_DISCOVER: discover, LOCKMESH_LISTEN_HOST: '127.0.0.1' };
    expect(optionsFromEnv({}, env)).toMatchObject({ discover, listen: { port: 7400 } });
  },
);

test('kubernetes:7400 is a DNS name', () => {
  expect(sourceOf('kubernetes:7400')).toEqual({ kind: 'name', name: 'kubernetes', port: 7400 });
});

test.each(['', 'a=b', ':1', ' :1', 'a:0', 'a:65536', 'a:http', 'a&limit=1:1', 'a\n:1', 'a=$B:1'])(
  '%j after kubernetes: is rejected with an example',
  (rest) => expect(() => sourceOf(`kubernetes:${rest}`)).toThrow('kubernetes:app=billing:7400'),
);

test.each([
  ['peers:1', undefined, 'same'],
  [() => [], undefined, 'same'],
  ['kubernetes:t in (x, y), a==b:1', 'shop', 'same'],
  ['kubernetes:a=b:1', 'shop', 'same'],
  ['kubernetes:a=b,t in (x,y),!job:1', 'shop', 'same'],
  ['kubernetes:a=b,t in (x,z,y):1', 'shop', 'unclear'],
  ['kubernetes:a=b,!job:1', 'shop', 'unclear'],
  ['kubernetes:a=bc:1', 'shop', 'unclear'],
  ['kubernetes:a=b:2', 'shop', 'unclear'],
  ['kubernetes:a=b,t in (x,y):1', 'staging', 'unclear'],
])('compared with "a=b,t in (x,y)" in shop, %s in %s is %s', (text, namespace, result) => {
  const one = serviceOf('m', sourceOf('kubernetes:a=b,t in (x,y):1'), 'shop');
  const other = serviceOf('m', sourceOf(text), namespace);
  expect([compareServices(one, other), compareServices(other, one)]).toEqual([result, result]);
});
