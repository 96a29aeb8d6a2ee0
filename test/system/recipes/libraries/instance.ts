/**
 * One instance of a service. It gives the compiled snippets of its working folder a global `peer`.
 * A request for `/MODULE/NAME` calls that export of the module, with the arguments in its body.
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
