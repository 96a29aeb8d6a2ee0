/** A service that passes possibly undefined values as options. */

import { createPeer, type Lock, LockTimeoutError, type Peer } from 'lockmesh';
import type { SimOptions } from 'lockmesh/sim';

interface Job {
  readonly name: string;
  readonly patience?: number;
  readonly signal?: AbortSignal;
}

export const simulation = (seeds: number | undefined): SimOptions => ({ seeds });

export async function start(): Promise<Peer> {
  return await createPeer({
    id: 'a',
    listen: { port: 7400 },
    voters: { a: 'ws://10.0.0.1:7400' },
    secret: process.env.MESH_SECRET,
  });
}

export async function run(
  peer: Peer,
  job: Job,
  work: (lock: Lock) => Promise<void>,
): Promise<boolean> {
  try {
    await peer.locks.request(job.name, { timeout: job.patience, signal: job.signal }, work);
    return true;
  } catch (error) {
    if (error instanceof LockTimeoutError) return false;
    throw error;
  }
}
