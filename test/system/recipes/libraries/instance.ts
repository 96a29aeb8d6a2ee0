/**
 * One instance of a service. It provides a global `peer` to the compiled snippets in its working
 * directory. A request for `/MODULE/NAME` calls that export, with the arguments in the request
 * body.
 */

import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { createPeer } from 'lockmesh';

const [, , port, options = ''] = process.argv;
Object.assign(globalThis, { peer: await createPeer(JSON.parse(options)) });

createServer(async (request, response) => {
  const [, module, name = ''] = (request.url ?? '').split('/');
  try {
    const args = (await json(request)) as unknown[];
    const exports = await import(pathToFileURL(`${module}.js`).href);
    response.end(JSON.stringify({ value: await exports[name](...args) }));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    response.end(JSON.stringify({ error: { code, message } }));
  }
}).listen(Number(port), '127.0.0.1');
