/** Explains a denial by Node's permission model, which changing file permissions cannot fix. */

import { isRecord } from '../codec/shapes.ts';

/**
 * Returns the cause and its fix, without a final period, or `undefined` for any other error.
 *
 * @param place what the flags must allow, such as `that file`
 */
export function describeDenial(
  error: unknown,
  use: 'read' | 'write',
  place: string,
): string | undefined {
  if (!isRecord(error) || error.code !== 'ERR_ACCESS_DENIED') return undefined;
  const flags = use === 'read' ? '--allow-fs-read' : '--allow-fs-read and --allow-fs-write';
  // A socket file also requires the network permission.
  const isNetwork = error.permission === 'Net' || String(error.message).includes('--allow-net');
  const requiredFlags = isNetwork ? '--allow-net' : `${flags} for ${place}`;
  return `Node's permission model denied access. Start Node with ${requiredFlags}`;
}
