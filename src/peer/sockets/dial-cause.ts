/** Says why a dial has failed. No other file may find that an address refuses. */

import { messageOf } from '../api/words.ts';
import type { Cause } from '../runtime/cause.ts';
import { readCause } from '../runtime/foreign-text.ts';
import { isOldBun } from '../runtime/other-runtimes.ts';

type SocketError = NodeJS.ErrnoException & {
  readonly address?: string;
  readonly errors?: readonly SocketError[];
};

/** @param error of the peer's own socket, or of its upgrade */
export function causeOfDial(error: SocketError): Cause {
  // A dial to several addresses fails with several errors and no message of its own.
  const errors = error.errors ?? [error];
  const cause = readCause(errors.map(messageOf).join('; '));
  const tried = errors.filter((it) => !lacksFamily(it));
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
 * A founder takes a refusal for the end of a peer. So only the kernel's answer to `connect` counts,
 * and neither a text nor the refusal of a name server. A socket file that is gone counts too.
 */
function isRefusal({ code, syscall }: SocketError): boolean {
  return !isOldBun && syscall === 'connect' && (code === 'ECONNREFUSED' || code === 'ENOENT');
}

/** A name such as `localhost` has an IPv6 address also on a machine without IPv6. */
function lacksFamily({ address, code }: SocketError): boolean {
  if (!address?.includes(':')) return false;
  return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT' || code === 'ENETUNREACH';
}

/** The error of a dial to a peer whose held file is free. */
export function refusalBy(name: string): Error {
  const error = new Error(`connect ECONNREFUSED ${name}`);
  return Object.assign(error, { code: 'ECONNREFUSED', syscall: 'connect' });
}

/** The dialled peer still holds its file, so the error of the dial must not count as a refusal. */
export function asRunning(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ECONNREFUSED' && error.code !== 'ENOENT') return;
  error.code = 'EAGAIN';
  error.message = 'the process is running but not accepting connections';
}
