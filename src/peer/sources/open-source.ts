/** Turns the option `discover` into a list of addresses, and a transport that dials them. */

import { X509Certificate } from 'node:crypto';
import type { TlsOptions } from '../api/options.ts';
import {
  describeSource,
  type KubernetesSource,
  type Source,
} from '../options/resolve-discovery.ts';
import type { DiscoverySource } from '../runtime/discovery-source.ts';
import { nodeTimers } from '../runtime/node-timers.ts';
import { checkTls } from '../sockets/secure-options.ts';
import {
  WebSocketTransport,
  type WebSocketTransportOptions,
} from '../sockets/websocket-transport.ts';
import { listName } from './dns-name.ts';
import { callList } from './list-function.ts';
import { OwnAddresses } from './own-addresses.ts';
import { findServiceAccount } from './service-account.ts';
import { SocketFolder } from './socket-folder.ts';

export interface OpenSource {
  readonly discovery: DiscoverySource;
  /** Dials the address A as `ws://A`, or as `wss://A` with `tls`. */
  readonly transport: WebSocketTransport;
}

/** Only `transport.listen` opens a port, or creates a folder. */
export function openSource(
  source: Source,
  options: Pick<WebSocketTransportOptions, 'limits' | 'listen' | 'tls'> = {},
  advertise?: string,
): OpenSource {
  if (source.kind === 'folder') {
    const files = new SocketFolder(source.path);
    const discovery: DiscoverySource = {
      list: (hasQuorum) => nextTurn().then(() => files.list(hasQuorum)),
      addressesOf: (url) => [url.slice('ws://'.length)],
      stayListed: (isVoter, onHidden) => files.stayListed(isVoter, onHidden),
      showsEndOf: (name) => files.showsEndOf(name),
      removeRefusing: (ageMs) => files.removeRefusing(ageMs),
      get isHidden() {
        return files.isHidden;
      },
      get showsOwnEnd() {
        return files.showsOwnEnd;
      },
    };
    return { discovery, transport: new WebSocketTransport({ ...options, files }) };
  }
  const address = options.listen && 'port' in options.listen ? options.listen : undefined;
  const servername = servernameOf(source, options.tls);
  const transport = new WebSocketTransport({
    ...options,
    // Some machines resolve localhost to ::1. One list must be right on all machines.
    ...(address?.host === 'localhost' && { listen: { ...address, host: '127.0.0.1' } }),
    ...(servername && { servername }),
  });
  const own = new OwnAddresses(address?.host, advertise);
  if (source.kind === 'kubernetes') return { discovery: openPods(source, own), transport };
  const ask = () =>
    source.kind === 'name' ? listName(source) : nextTurn().then(() => callList(source.list));
  const discovery: DiscoverySource = {
    list: async () => own.judge(await ask(), describeSource(source)),
    addressesOf: (url) => own.update(url),
  };
  return { discovery, transport };
}

function openPods(source: KubernetesSource, own: OwnAddresses): DiscoverySource {
  const account = findServiceAccount();
  return {
    namespace: account.namespace,
    async list(hasQuorum, signal) {
      // A missing token fails within one turn.
      const [{ listPods }] = await Promise.all([import('./kubernetes.ts'), nextTurn()]);
      return listPods(source, { account, own, hasQuorum, signal });
    },
    addressesOf: (url) => own.update(url),
  };
}

/** The name that the certificate of a dialled peer needs. Without one, it needs the IP address. */
function servernameOf(source: Source, tls: TlsOptions | undefined): string | undefined {
  if (source.kind === 'name') return source.name.replace(/\.$/, '');
  if (source.kind !== 'kubernetes' || tls === undefined) return undefined;
  checkTls(tls);
  // A certificate is older than the IP of a pod. So the own certificate names the service.
  const names = new X509Certificate(tls.cert).subjectAltName?.split(', ');
  return names?.find((it) => it.startsWith('DNS:') && it !== 'DNS:localhost')?.slice('DNS:'.length);
}

/**
 * A busy peer asks again as soon as it has an answer. If the answers came within one turn of the
 * event loop, the process would never read its sockets.
 */
function nextTurn(): Promise<void> {
  return new Promise((resolve) => nodeTimers.setImmediate(resolve));
}
