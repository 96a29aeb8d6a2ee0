/** Starts the package in the argument, shows who answers a request, and then runs the service. */

import http from 'node:http';

const url = 'http://127.0.0.1:7000';
const interceptors = {
  'global-agent': async () => (await import('global-agent')).bootstrap(),
  async msw() {
    const handler = (await import('msw')).http.get(url, () => new Response('', { status: 418 }));
    (await import('msw/node')).setupServer(handler).listen();
  },
  nock: async () => (await import('nock')).default(url).get('/').reply(418),
};

await interceptors[process.argv[2]]?.();
const outcome = await new Promise((resolve) => {
  http.get(url, (response) => resolve(response.resume().statusCode)).on('error', resolve);
});
console.log(`A request gets ${outcome}`);
await import('./main.mjs');
