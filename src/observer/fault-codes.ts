/**
 * Finds the code for the reason of a fault. Links keep only the text, which also comes from Node
 * and from peers of other versions.
 */

import type { RefusalCode } from '../peer/handshake/handshake-messages.ts';
import type { FaultCode, RefusalReport } from './report.ts';

const patterns: readonly (readonly [RegExp, FaultCode])[] = [
  [/ECONNREFUSED/, 'connection-refused'],
  [/ENOTFOUND|EAI_[A-Z]+/, 'unresolved'],
  [/EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|EADDRNOTAVAIL/, 'no-route'],
  [/ETIMEDOUT|did not answer|timed out|(^|: )silent$/, 'timeout'],
  [/ahead of the wall clock|clock-ahead$/, 'clock-ahead'],
  [/another service|Parse Error|Invalid \S+ header/, 'other-service'],
  [/certificate|SSL|TLS|EPROTO/, 'tls'],
];

export function codeOfReason(reason: string): FaultCode {
  // `Remote.refused` writes this beginning, with a checked code.
  const refusal = /^(?:this peer refused it|it refused this peer) \(([a-z-]+)\)/.exec(reason)?.[1];
  if (refusal !== undefined) return codeOfRefusal(refusal as RefusalCode);
  return patterns.find(([pattern]) => pattern.test(reason))?.[1] ?? 'closed';
}

export function codeOfRefusal(code: RefusalCode): FaultCode {
  if (code === 'crossing') return 'connecting';
  return code === 'malformed' ? 'other-service' : code;
}

/** Reads the sentence of `findMeshDifference`, in today's words or those of the first release. */
export function differingOption(detail: string, byUs: boolean): RefusalReport['option'] {
  const match =
    /^the option (\w+) is (.+?) on \S+ and (.+) on \S+, but/.exec(detail) ??
    /^(\w+) must be equal, and is (.+?) at \S+, (.+) at \S+$/.exec(detail);
  if (match === null) return null;
  const [, name = '', refusing = '', refused = ''] = match;
  return byUs ? { name, here: refusing, there: refused } : { name, here: refused, there: refusing };
}
