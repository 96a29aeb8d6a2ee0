/**
 * One instance of a service. It provides a global `peer` to the compiled snippets in its working
 * directory. The order `MODULE/NAME` calls that export.
 */

import { pathToFileURL } from 'node:url';
import { createPeer } from 'lockmesh';
import { serveOrders } from '../../../support/parent.ts';

Object.assign(globalThis, { peer: await createPeer(JSON.parse(process.argv[2] ?? '')) });

serveOrders(async (order, args) => {
  const [module, name = ''] = order.split('/');
  const exports = await import(pathToFileURL(`${module}.js`).href);
  return exports[name](...args);
});
