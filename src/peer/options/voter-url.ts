/**
 * Validates and redacts voter URLs, for the `voters` option and for observers.
 */

import { describeValue } from '../api/words.ts';
import { throwInvalidOption } from './checks.ts';

/** Returns the URL with its scheme in lower case. */
export function voterUrlOf(field: string, value: unknown): string {
  const url = typeof value === 'string' ? value.trim() : '';
  if (isList(url)) {
    const wanted = 'a single URL without backslashes';
    return throwInvalidOption(field, wanted, describeUrl(value));
  }
  if (isWebSocketUrl(url)) return url.replace(/^wss?/i, (scheme) => scheme.toLowerCase());
  return throwInvalidOption(field, 'a URL such as ws://10.0.0.1:7400', describeUrl(value));
}

/** Removes the user, password and query from a valid URL, as they may contain proxy credentials. */
export function redactUrl(url: string): string {
  return url.replace(/\?.*/s, '').replace(/^(\w+:\/*)[^/]*@/, '$1');
}

/**
 * Redacts a URL for an error message. Unlike `redactUrl`, it also accepts an invalid URL, whose
 * password may contain any character.
 */
export function describeUrl(url: unknown): string {
  if (typeof url !== 'string') return describeValue(url);
  const [scheme = ''] = /^\w+:\/\//.exec(url) ?? [];
  const start = Math.max(scheme.length, url.lastIndexOf('@') + 1);
  const query = url.indexOf('?');
  return describeValue(scheme + (query === -1 ? url.slice(start) : `${url.slice(start, query)}?…`));
}

/**
 * Returns whether `url` is really a voter list with the wrong separator. `URL` would parse the
 * other voters as a path, leaving the first voter as a mesh of one. A URL within a proxy's query,
 * as in `?to=ws://b`, is allowed.
 */
export function isList(url: string): boolean {
  const [beforeQuery = ''] = url.split('?', 1);
  const hasPair = /=(wss?:\/\/|[\w.-]+:\d)/i.test(beforeQuery);
  return hasPair || /[^:\\]\\|[\s,;|]([\w.-]+=)?wss?:\/\//i.test(url);
}

export function isWebSocketUrl(url: string): boolean {
  if (!URL.canParse(url)) return false;
  const { protocol, hostname, hash } = new URL(url);
  // `URL` also accepts hosts that cannot exist, such as `a;b` and `$HOST`.
  return /^wss?:$/.test(protocol) && /^([\w.-]+|\[.+\])$/.test(hostname) && hash === '';
}
