/** Creates the dashboard handler for `peer.page()`, which loads this file on its first request. */

import type { RequestListener } from 'node:http';
import type { Peer } from '../../peer/api/peer.ts';
import { observePeer } from '../observer/observe-peer.ts';
import type { Access } from './access.ts';
import { pageHandler } from './handler.ts';

export function peerPage(peer: Peer, access: Access): RequestListener {
  return pageHandler(observePeer(peer), access);
}
