/** Normalizes IP addresses and ports, so that peers can compare addresses as strings. */

import { isIPv4, isIPv6, SocketAddress } from 'node:net';

/** Returns `10.0.0.1:7400` or `[fd00::1]:7400`, or `null` if other peers cannot dial it. */
export function addressOf(ip: string, port: number): string | null {
  if (!(port >= 1 && port <= 65_535)) return null;
  if (isIPv4(ip)) return ip === '0.0.0.0' ? null : `${ip}:${port}`;
  // A URL cannot specify an interface, as in fe80::1%eth0.
  if (!isIPv6(ip) || ip.includes('%')) return null;
  const { address } = new SocketAddress({ address: ip, family: 'ipv6' });
  const mapped = address.replace(/^::ffff:/, '');
  if (isIPv4(mapped)) return addressOf(mapped, port);
  return address === '::' ? null : `[${address}]:${port}`;
}

/** Parses `ip:port` or `[ipv6]:port`. Returns `null` for any other string. */
export function parseAddress(text: string): string | null {
  const [, v4, v6, port] = /^(?:([\d.]{7,15})|\[([\da-f:.]{2,45})\]):(\d{1,5})$/i.exec(text) ?? [];
  return addressOf(v4 ?? v6 ?? '', Number(port));
}

/** Returns the IP part of an address, without brackets. */
export function ipOf(address: string): string {
  return address.replace(/^\[|\]?:\d+$/g, '');
}
