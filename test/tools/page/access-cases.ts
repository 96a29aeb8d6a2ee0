/**
 * Who can open a dashboard that has no password. The cases do not use Vitest, so that the mutation
 * runner can run them too.
 */

import { strictEqual } from 'node:assert';
import { createServer, IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { Guard } from '../../../src/tools/page/access.ts';
import { failureIn } from '../../search/mutation/search.ts';

function dashboard(): void {}
function application(): void {}

/** Makes a request that looks local to a server that was created for `listener`. */
function responds(listener: () => void, status: number): () => Promise<void> {
  return async () => {
    const socket = Object.defineProperties(new Socket(), {
      remoteAddress: { value: '127.0.0.1' },
      server: { value: createServer(listener) },
    });
    const request = new IncomingMessage(socket);
    request.headers.host = 'localhost';
    const guard = new Guard({ handler: dashboard });
    const refusal = await guard.refusalOf(request, new ServerResponse(request));
    strictEqual(refusal?.status ?? 200, status);
  };
}

export const accessCases: Readonly<Record<string, () => Promise<void>>> = {
  'a mounted dashboard refuses a request that looks local': responds(application, 403),
  'a dashboard with its own server accepts a local request': responds(dashboard, 200),
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(accessCases);
