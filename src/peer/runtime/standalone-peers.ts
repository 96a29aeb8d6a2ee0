/**
 * Detects multiple standalone peers (with neither `voters` nor `discover`) in one process. Each is
 * a separate mesh, so their locks do not exclude each other. The broadcast channel reaches all
 * worker threads, and all copies of this module that a bundler or test runner has loaded.
 *
 *     new peer ──ask──▶ earlier peers ──answer──▶ new peer, which warns
 */

import { BroadcastChannel, threadId } from 'node:worker_threads';
import { isRecord } from '../codec/shapes.ts';
import type { StandalonePeers } from './runtime.ts';

const channelName = 'lockmesh: peers without voters';

/** A clock that all threads of a process share. */
const { bigint: now } = process.hrtime;

/** A message on the channel. The sender may run a different version of this module. */
interface ChannelMessage {
  readonly type: 'ask' | 'answer';
  readonly mesh: string;
  /** The time at which the new peer joined. It identifies that peer and orders the peers. */
  readonly at: bigint;
  readonly thread: number;
}

export const standalonePeers: StandalonePeers = {
  join: (mesh, onOther) => {
    const at = now();
    const channel = new BroadcastChannel(channelName);
    channel.unref();
    let isNotified = false;
    channel.onmessage = ({ data }) => {
      const message = messageIn(data);
      if (message?.mesh !== mesh) return;
      if (message.type === 'ask') {
        if (at < message.at) channel.postMessage({ ...message, type: 'answer', thread: threadId });
      } else if (message.at === at && !isNotified) {
        isNotified = true;
        onOther(message.thread === threadId ? 'this-thread' : 'thread');
      }
    };
    channel.postMessage({ type: 'ask', mesh, at, thread: threadId } satisfies ChannelMessage);
    return () => channel.close();
  },
};

function messageIn(data: unknown): ChannelMessage | null {
  if (!isRecord(data)) return null;
  const { at, mesh, thread, type } = data;
  if (type !== 'ask' && type !== 'answer') return null;
  if (typeof at !== 'bigint' || typeof mesh !== 'string' || typeof thread !== 'number') return null;
  return { type, mesh, at, thread };
}
