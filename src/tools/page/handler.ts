/**
 * Handles the dashboard's HTTP requests. The data is served at the same path as the HTML, with
 * `?data`, so the dashboard needs only one route and works under any prefix.
 */

import type { IncomingMessage, OutgoingHttpHeaders, RequestListener } from 'node:http';
import { messageOf } from '../../peer/api/thrown-values.ts';
import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { MeshView } from '../observer/observer.ts';
import { type Access, Guard } from './access.ts';
import { buildDocument } from './document.ts';
import { Feed } from './feed.ts';

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly headers?: OutgoingHttpHeaders;
}

const commonHeaders = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
  'Content-Type': 'text/plain; charset=utf-8',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
};

/** Returns a handler that serves the dashboard for an observer or a peer. It needs no cleanup. */
export function pageHandler(view: MeshView, access: Access): RequestListener {
  const feed = new Feed(view);
  const guard = new Guard(access);
  return async (request, response) => {
    const { status, body, headers }: Answer =
      (await guard.refusalOf(request, response)) ??
      (await answer(request, feed).catch(describeFailure));
    // The application may already have responded, because of its own request timeout.
    if (response.headersSent) return;
    response.writeHead(status, {
      ...commonHeaders,
      ...(status === 401 && { 'WWW-Authenticate': 'Basic realm="lockmesh", charset="UTF-8"' }),
      ...headers,
    });
    response.end(request.method === 'HEAD' ? undefined : body);
  };
}

async function answer(request: IncomingMessage, feed: Feed): Promise<Answer> {
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    return {
      status: 405,
      body: 'The dashboard is read-only. Use GET.',
      headers: { Allow: 'GET, HEAD' },
    };
  }
  const query = new URLSearchParams(/\?.*/.exec(request.url ?? '')?.[0]);
  if (!query.has('data')) {
    const { html, policy } = buildDocument();
    const headers = {
      'Content-Type': 'text/html; charset=utf-8',
      'Content-Security-Policy': policy,
    };
    return { status: 200, body: html, headers };
  }
  // Reject cross-origin requests here, because the application may enable CORS on all its routes.
  if (
    request.headers.origin !== undefined ||
    /-site$/.test(`${request.headers['sec-fetch-site']}`)
  ) {
    return {
      status: 403,
      body: 'Cross-origin requests are not allowed. Open the dashboard directly.',
    };
  }
  const textOf = (field: string): string => query.get(field) ?? '';
  const viewState = {
    search: textOf('search'),
    lock: textOf('lock'),
    job: textOf('job'),
    opened: textOf('opened'),
  };
  if ([viewState.lock, viewState.opened].some((name) => Buffer.byteLength(name) > nameBytesMax)) {
    return {
      status: 400,
      body: `The lock name or job name is too long (maximum: ${nameBytesMax} bytes).`,
    };
  }
  const body = JSON.stringify(await feed.snapshot(viewState));
  return { status: 200, body, headers: { 'Content-Type': 'application/json' } };
}

function describeFailure(error: unknown): Answer {
  return { status: 503, body: messageOf(error) };
}
