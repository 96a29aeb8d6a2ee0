/** Gives each IP address and port one spelling, so that peers can compare addresses as text. */

import { isIPv4, isIPv6, SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';

/** `10.0.0.1:7400` or `[fd00::1]:7400`; `null` if other peers cannot dial this. */
export function addressOf(ip: string, port: number): string | null {
  if (!(port >= 1 && port <= 65_535)) return null;
  if (isIPv4(ip)) return ip === '0.0.0.0' ? null : `${ip}:${port}`;
  // A url cannot name an interface, as in fe80::1%eth0.
  if (!isIPv6(ip) || ip.includes('%')) return null;
  const { address } = new SocketAddress({ address: ip, family: 'ipv6' });
  const mapped = address.replace(/^::ffff:/, '');
  if (isIPv4(mapped)) return addressOf(mapped, port);
  return address === '::' ? null : `[${address}]:${port}`;
}

/** Reads `ip:port` or `[ipv6]:port`; `null` for any other text. */
export function parseAddress(text: string): string | null {
  const [, v4, v6, port] = /^(?:([\d.]{7,15})|\[([\da-f:.]{2,45})\]):(\d{1,5})$/i.exec(text) ?? [];
  return addressOf(v4 ?? v6 ?? '', Number(port));
}

/**
 * The addresses at which a listener accepts connections (rule 13.6).
 *
 * @param url has the host `localhost` if the listener is on all addresses
 * @param host the option `listen.host`
 */
export function ownAddresses(url: string, host: string | undefined): readonly string[] {
  const only = parseAddress(url.replace(/^wss?:\/\//, ''));
  if (only !== null) return [only];
  const port = Number(url.split(':').at(-1));
  const ips = interfaceIps().filter((ip) => host !== '0.0.0.0' || isIPv4(ip));
  return [...new Set(ips.flatMap((ip) => addressOf(ip, port) ?? []))];
}

function interfaceIps(): readonly string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address));
  } catch {
    // A sandbox may deny this call. The peer then reports that it is not listed.
    return [];
  }
}
