/**
 * Detects multiple standalone peers (with neither `voters` nor `discover`) in one process. Each is
 * a separate mesh, so their locks do not exclude each other. The broadcast channel reaches all
 * worker threads, and all copies of this module that a bundler or test runner has loaded. A
 * node:cluster worker simply assumes that other workers are running.
 *
 *     new peer ──ask──▶ earlier peers ──answer──▶ new peer, which warns
 */

import { BroadcastChannel, threadId } from 'node:worker_threads';
import { isRecord } from '../options/checks.ts';
import { isClusterWorker } from '../options/cluster-worker.ts';
import type { LonePeers } from './runtime.ts';

const channelName = 'lockmesh: peers without voters';

/** A clock that all threads of a process share. */
const { bigint: now } = process.hrtime;

/** A message on the channel. The sender may run a different version of this module. */
interface Note {
  readonly type: 'ask' | 'answer';
  readonly mesh: string;
  /** The time at which the new peer joined. It identifies that peer and orders the peers. */
  readonly at: bigint;
  readonly thread: number;
}

export const lonePeers: LonePeers = {
  join: (mesh, onOther) => {
    const at = now();
    const channel = new BroadcastChannel(channelName);
    channel.unref();
    let isTold = isClusterWorker();
    if (isTold) onOther('worker');
    channel.onmessage = ({ data }) => {
      const note = noteIn(data);
      if (note?.mesh !== mesh) return;
      if (note.type === 'ask') {
        if (at < note.at) channel.postMessage({ ...note, type: 'answer', thread: threadId });
      } else if (note.at === at && !isTold) {
        isTold = true;
        onOther(note.thread === threadId ? 'this-thread' : 'thread');
      }
    };
    channel.postMessage({ type: 'ask', mesh, at, thread: threadId } satisfies Note);
    return () => channel.close();
  },
};

function noteIn(data: unknown): Note | null {
  if (!isRecord(data)) return null;
  const { at, mesh, thread, type } = data;
  if (type !== 'ask' && type !== 'answer') return null;
  if (typeof at !== 'bigint' || typeof mesh !== 'string' || typeof thread !== 'number') return null;
  return { type, mesh, at, thread };
}
