/**
 * The only file that finds a cause in a sentence. It reads only text that comes from outside: the
 * errors of Node and ws, the reasons that other peers send, and the reports of older peers.
 */

import type { Cause, FaultCode, FaultFacts } from './cause.ts';

/** No text may give `connection-refused`, because a founder takes that for the end of a peer. */
const patterns: readonly (readonly [RegExp, FaultCode])[] = [
  [/ENOTFOUND|EAI_[A-Z]+/, 'unresolved'],
  [/EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|EADDRNOTAVAIL/, 'no-route'],
  [/ETIMEDOUT|timed out|(^|: )silent$/, 'timeout'],
  [/ahead of the wall clock|clock-ahead$/, 'clock-ahead'],
  [/Unexpected server response|Parse Error|Invalid \S+ header/, 'other-service'],
  [/certificate|SSL|TLS|EPROTO/, 'tls'],
];

/** Reads an error of the network, or the reason with which the peer `there` closed a link. */
export function readCause(text: string, there: string | null = null): Cause {
  const code = patterns.find(([pattern]) => pattern.test(text))?.[1] ?? 'closed';
  return { code, ...readFacts(text, there) };
}

/**
 * Reads a reason in the words of any release.
 *
 * @param there the other peer; `null` if its id is unknown. A refusal names its sender first.
 */
export function readFacts(reason: string, there: string | null): FaultFacts {
  // The time of these searches grows faster than the text.
  const text = reason.slice(0, 2_000);
  const [, name, first = '', firstPeer, second = ''] =
    /the option (\w+) is (.+?) on (\S+) and (.+?) on \S+, but/.exec(text) ??
    /(\w+) must be equal, and is (.+?) at (\S+), (.+) at \S+$/.exec(text) ??
    [];
  const [, speaker, one, other] =
    /(\S+) speaks [\w ]+ to (\d{1,9}), \S+ speaks [\w ]+ to (\d{1,9})/.exec(text) ?? [];
  const [, id, ...addresses] = /use the id (\S+)\. .* at (\S+) and (\S+)\. /.exec(text) ?? [];
  const [, ahead, ms] = /clock of (\S+) is (\d{1,15}) ms ahead/.exec(text) ?? [];
  const [, status] = /(?:HTTP|server response:) (\d{3})/.exec(text) ?? [];
  // OpenSSL puts its reason between codes and the name of a source file.
  const [, ofOpenSsl] = /SSL routines:\w*:([^:]+)/.exec(text) ?? [];
  const sides = <T>(owner: string | undefined, its: T, others: T): { here: T; there: T } => {
    return owner === (there ?? owner) ? { here: others, there: its } : { here: its, there: others };
  };
  return {
    detail: ofOpenSsl ? `TLS error: ${ofOpenSsl}` : text.replace(/^[a-z ]+ \([a-z-]+\): /, ''),
    ...(name && { option: { name, ...sides(firstPeer, first, second) } }),
    ...(speaker && { versions: sides(speaker, Number(one), Number(other)) }),
    ...(id && { duplicate: { id, addresses } }),
    ...(ahead && { aheadMs: ahead === there ? Number(ms) : -Number(ms) }),
    ...(status && { httpStatus: Number(status) }),
  };
}

/** Finds the cause in the fault of an older peer's state file. */
export function readWriteError(fault: string, path: string): string {
  return (
    fault
      .split(`${path}: `)
      .at(-1)
      ?.split(/\.(?: |$)/)[0] ?? fault
  );
}
