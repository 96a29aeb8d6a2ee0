/** Names a process with `discover`, and its machine. */

import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { peerId } from '../../protocol/model/ids.ts';
import type { Identity } from '../options/resolve-discovery.ts';
import { randomHex } from './node-runtime.ts';

/** A new id (rule 13.1). Containers on one host share the boot id of its kernel. */
export function newIdentity(): Identity {
  const host =
    hostname()
      .replaceAll(/[^\w.-]/g, '-')
      .slice(0, 48) || 'peer';
  return { id: peerId(`${host}-${randomHex(5)}`), zone: bootId() || host };
}

function bootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    return '';
  }
}
