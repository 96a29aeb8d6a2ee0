/**
 * Who can open a dashboard that has no password. The cases do not use Vitest, so that the mutation
 * runner can run them too.
 */

import { strictEqual } from 'node:assert';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { type Access, Guard } from '../../../src/tools/page/access.ts';
import { failureIn } from '../../search/mutation/search.ts';

/** Makes a request that looks local. */
function responds(access: Access, status: number): () => Promise<void> {
  return async () => {
    const socket = Object.defineProperty(new Socket(), 'remoteAddress', { value: '127.0.0.1' });
    const request = new IncomingMessage(socket);
    request.headers.host = 'localhost';
    const guard = new Guard(access);
    const refusal = await guard.refusalOf(request, new ServerResponse(request));
    strictEqual(refusal?.status ?? 200, status);
  };
}

export const accessCases: Readonly<Record<string, () => Promise<void>>> = {
  'a dashboard without a password refuses a local request': responds({}, 403),
  'trustLoopback allows a local request': responds({ trustLoopback: true }, 200),
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(accessCases);
