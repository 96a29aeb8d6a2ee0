/** The `runOnce` snippet refreshes a token at a server whose refresh tokens work only once. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { until } from '../../../support/until.ts';
import type { Recipes } from '../recipes.ts';
import { type Files, type Instance, type Service, snippet } from './service.ts';

/** As docs/jobs.md advises. A file stands for the database. */
const refresh = `
import { readFile, writeFile } from 'node:fs/promises';
export async function refreshToken(signal: AbortSignal): Promise<string> {
  const { url, refresh } = JSON.parse(await readFile('grant.json', 'utf8'));
  const response = await fetch(url, { method: 'POST', body: refresh, signal });
  if (!response.ok) throw new Error(await response.text());
  const tokens = (await response.json()) as { access: string; refresh: string };
  await writeFile('grant.json', JSON.stringify({ url, refresh: tokens.refresh }));
  return tokens.access;
}`;

export function tokenFiles(): Files {
  const code = snippet('jobs.md', '## Sharing a result with `runOnce`');
  const token = `import { refreshToken } from './refresh.js';\n${code}`;
  // For a caller with a short `keep`, the token has expired.
  const expired = token.replace(/keep: [^}]+/, 'keep: 1');
  return { 'refresh.ts': refresh, 'token.ts': token, 'expired.ts': expired };
}

/** A result outlives its `keep` by its time in transit, and by the drift of a wait (rule 15.9). */
async function tokenAfter(old: string, instance: Instance): Promise<string> {
  let token = old;
  await until(`${old} has expired`, async () => {
    token = await instance.call<string>('expired/accessToken');
    return token !== old;
  });
  return token;
}

export async function refreshTokens(recipes: Recipes, service: Service): Promise<void> {
  const [a, b] = service;
  let refreshes = 0;
  let beforeAnswer: () => Promise<unknown> = async () => {};
  const server = createServer(async (request, response) => {
    if ((await text(request)) !== `refresh ${refreshes}`) {
      return void response.writeHead(400).end('invalid_grant');
    }
    refreshes += 1;
    await beforeAnswer().catch(() => response.writeHead(500));
    response.end(
      JSON.stringify({ access: `access ${refreshes}`, refresh: `refresh ${refreshes}` }),
    );
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  recipes.write('grant.json', JSON.stringify({ url, refresh: 'refresh 0' }));
  const allGet = async (token: string): Promise<void> => {
    const calls = [...service, ...service, ...service].map((it) => it.call('token/accessToken'));
    assert.deepEqual(new Set(await Promise.all(calls)), new Set([token]));
  };

  beforeAnswer = () =>
    until('two instances wait', async () => (await a.call('peer/waiters')) === 2);
  await allGet('access 1');
  await allGet('access 1');
  beforeAnswer = async () => {};
  for (const [index, instance] of service.entries()) {
    assert.equal(await tokenAfter(`access ${index + 1}`, instance), `access ${index + 2}`);
  }

  // The page admits this: a crash before the save loses the next refresh token.
  beforeAnswer = () => Promise.all([once(a.child, 'exit'), a.child.kill('SIGKILL')]);
  await assert.rejects(tokenAfter('access 4', a), { message: 'The instance exited' });
  await assert.rejects(tokenAfter('access 4', b), { message: 'invalid_grant' });
  server.close();
}
