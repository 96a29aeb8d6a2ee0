/** Explains why a dial failed. Only this file may classify a failure as a refused connection. */

import { messageOf } from '../api/thrown-values.ts';
import type { Cause } from '../runtime/cause.ts';
import { readCause } from '../runtime/foreign-text.ts';

type SocketError = NodeJS.ErrnoException & {
  readonly address?: string;
  readonly errors?: readonly SocketError[];
};

/** @param error an error from the peer's own socket or from the WebSocket upgrade */
export function causeOfDial(error: SocketError): Cause {
  // A dial to several addresses fails with several errors and no message of its own.
  const errors = error.errors ?? [error];
  const cause = readCause(errors.map(messageOf).join('; '));
  const tried = errors.filter((it) => !isIpv6Unavailable(it));
  if (tried.length > 0 && tried.every(isRefusal)) return { ...cause, code: 'connection-refused' };
  const { httpStatus: status } = cause;
  if (status === undefined) return cause;
  const what = status === 404 ? 'path' : 'URL';
  return {
    ...cause,
    detail: `a different service responded with HTTP ${status}; check the ${what}`,
  };
}

/**
 * Returns whether the kernel refused `connect`, or the socket file is missing. A bootstrapping peer
 * treats a refusal as proof that no peer runs there, so neither an error's message text nor a name
 * server's refusal counts.
 */
function isRefusal({ code, syscall }: SocketError): boolean {
  return syscall === 'connect' && (code === 'ECONNREFUSED' || code === 'ENOENT');
}

/**
 * Returns whether the dial failed because IPv6 is unavailable. A name such as `localhost` has an
 * IPv6 address even on a machine without IPv6.
 */
function isIpv6Unavailable({ address, code }: SocketError): boolean {
  if (!address?.includes(':')) return false;
  return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT' || code === 'ENETUNREACH';
}

/** Creates the refusal error for a peer whose liveness file is not locked. */
export function refusalErrorFor(name: string): Error {
  const error = new Error(`connect ECONNREFUSED ${name}`);
  return Object.assign(error, { code: 'ECONNREFUSED', syscall: 'connect' });
}

/**
 * Rewrites a dial error so that it does not count as a refusal. Use it if the dialed peer's
 * liveness file is still locked.
 */
export function markAsRunning(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ECONNREFUSED' && error.code !== 'ENOENT') return;
  error.code = 'EAGAIN';
  error.message = 'the process is running but not accepting connections';
}
