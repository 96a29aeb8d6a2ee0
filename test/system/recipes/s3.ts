/** examples/libraries/s3.ts runs with the real SDK, against a bucket on loopback. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { freePorts } from '../../support/free-ports.ts';
import { compileFolder } from './frameworks.ts';
import { libraryExample, Recipes } from './recipes.ts';

const stale = 5;
const later = 7;

const holder = `
import { pay } from './s3.js';
process.on('uncaughtException', (error) => console.log(error.Code ?? error.message));
console.log('found', await pay(Number(process.argv[2])));`;

/** Has one object. As in S3, the `ETag` is a hash of the content alone. */
class Bucket {
  content = '{"state":"open"}';
  requests = 0;
  /** How many more writes get the status 409. */
  conflicts = 0;
  /** Delays a request, by its number from 1. */
  before: (request: number) => Promise<void> = async () => {};

  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await text(request);
    await this.before(++this.requests);
    const ETag = `"${createHash('md5').update(this.content).digest('hex')}"`;
    const refuse = (status: number, code: string): void => {
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    };
    if (request.method === 'GET') return void response.writeHead(200, { ETag }).end(this.content);
    if (this.conflicts-- > 0) return refuse(409, 'ConditionalRequestConflict');
    if ((request.headers['if-match'] ?? ETag) !== ETag) return refuse(412, 'PreconditionFailed');
    this.content = body;
    response.end();
  }
}

/** Runs the recipe with a token. Returns what the process printed. */
type Hold = (token: number) => Promise<string>;

export function withS3(): Promise<void> {
  return Recipes.use(['@aws-sdk/client-s3@3.1194.0'], async (recipes) => {
    const [port] = await freePorts(1);
    let bucket = new Bucket();
    const renew = (): Bucket => {
      bucket = new Bucket();
      return bucket;
    };
    const server = createServer((request, response) => bucket.serve(request, response));
    await once(server.listen(port, '127.0.0.1'), 'listening');
    try {
      const hold = await holderOf(recipes, `http://127.0.0.1:${port}`);
      await overlap(renew, hold);
      await conflict(renew, hold);
    } finally {
      server.close();
    }
  });
}

/** One holder is paused before one of its four requests. Meanwhile, the other holder runs. */
async function overlap(renew: () => Bucket, hold: Hold): Promise<void> {
  const refused = 'A later holder has the lock';
  for (const [paused, pausedAt, staleSays, laterSays] of [
    [stale, 1, refused, 'found open'],
    [stale, 2, refused, 'found open'],
    [stale, 3, refused, 'found open'],
    [stale, 4, refused, 'found open'],
    [later, 2, 'found open', 'found paid'],
    [later, 3, refused, 'found open'],
  ] as const) {
    const bucket = renew();
    const other = paused === stale ? later : stale;
    const said = new Map<number, string>();
    bucket.before = async (request) => {
      if (request === pausedAt) said.set(other, await hold(other));
    };
    said.set(paused, await hold(paused));
    assert.deepEqual(
      [paused, pausedAt, said.get(stale), said.get(later), JSON.parse(bucket.content)],
      [paused, pausedAt, staleSays, laterSays, { state: 'paid', fence: later }],
    );
  }
}

async function conflict(renew: () => Bucket, hold: Hold): Promise<void> {
  renew().conflicts = 2;
  assert.equal(await hold(later), 'found open');
  renew().conflicts = Infinity;
  assert.equal(await hold(later), 'ConditionalRequestConflict');
}

async function holderOf(recipes: Recipes, endpoint: string): Promise<Hold> {
  recipes.write('s3.ts', libraryExample('s3.ts'));
  recipes.write('holder.mjs', holder);
  await compileFolder(recipes);
  // The SDK finds all that it needs here, so it asks no other address and reads no user's files.
  const env = {
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: 'us-east-1',
    HOME: recipes.folder,
    NODE_NO_WARNINGS: '1',
  };
  return async (token) => {
    const { stdout } = recipes.start(['holder.mjs', `${token}`], env);
    assert.ok(stdout);
    return (await text(stdout)).trim();
  };
}
