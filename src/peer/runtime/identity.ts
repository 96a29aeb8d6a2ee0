/** Generates the peer id and the default zone for a process with `discover`. */

import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { peerId } from '../../protocol/model/ids.ts';
import type { Identity } from '../options/resolve-discovery.ts';
import { ignoreErrors } from './ignore-errors.ts';
import { randomHex } from './node-runtime.ts';

/**
 * Returns a new id (rule 13.1) and a zone. The zone is the kernel's boot id if available, which all
 * containers on a host share.
 */
export function newIdentity(): Identity {
  const host =
    hostname()
      .replaceAll(/[^\w.-]/g, '-')
      .slice(0, 48) || 'peer';
  const bootId = ignoreErrors(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8'));
  return { id: peerId(`${host}-${randomHex(5)}`), zone: bootId?.trim() || host };
}
