/** Real HTTP frameworks and clients work on simulated TCP. */

import axios from 'axios';
import express from 'express';
import Fastify from 'fastify';
import Koa from 'koa';
import supertest from 'supertest';
import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

test.each([
  [
    'Express',
    ({ id }) =>
      express()
        .use((_request, response) => response.send(id))
        .listen(3000),
  ],
  [
    'Fastify',
    ({ id }) =>
      Fastify()
        .get('/', () => id)
        .listen({ port: 3000 }),
  ],
  [
    'Koa',
    ({ id }) => new Koa().use((context) => Object.assign(context, { body: id })).listen(3000),
  ],
])('%s serves fetch, axios and supertest', (_name, serve) =>
  runSim({ twice: true }, async (sim) => {
    for (const node of sim.nodes) await node.run(serve);
    const ask = async () => [
      await (await fetch('http://a:3000')).text(),
      (await axios.get('http://b:3000', { proxy: false, timeout: 1_000 })).data,
      (await supertest('http://c:3000').get('/')).text,
    ];
    expect(await ask()).toEqual(['a', 'b', 'c']);
    expect(await sim.node('a').run(ask)).toEqual(['a', 'b', 'c']);
  }),
);
