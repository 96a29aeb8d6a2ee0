/** Describes a peer's discovery source and addresses, for `lockmesh status` and the dashboard. */

import { printable } from '../../peer/api/printable.ts';
import type { AddressStatus } from '../../peer/api/status.ts';
import { describeMs } from '../../peer/api/words.ts';
import type { MeshReport } from '../observer/report.ts';
import { unresponsiveAddresses } from './absences.ts';
import { askedStatus } from './findings-model.ts';
import { formatCount, formatTime } from './text.ts';

/** One row of the address table. All strings are escaped for display. */
export interface AddressRow {
  readonly address: string;
  readonly result: AddressStatus['result'];
  /** The peer's ID, or the reason why the address is unresponsive. */
  readonly detail: string;
}

/** Describes the discovery source and the bootstrap time. Returns `null` for fixed voters. */
export function describeDiscovery(report: MeshReport): string | null {
  const discovery = askedStatus(report)?.discovery;
  if (!discovery) return null;
  const { foundedAt, list, source } = discovery;
  const count = formatCount(list.length, 'address', 'addresses');
  const listed = `Discovery: ${printable(source)} lists ${count}.`;
  if (foundedAt === null) return listed;
  const age = describeMs(report.at - foundedAt);
  return `${listed} The mesh was bootstrapped ${age} ago, at ${formatTime(foundedAt)}.`;
}

const order = ['silent', 'refuses', 'unasked', 'answers'];

/**
 * Returns the addresses known to the queried peer, plus those that a voter finds unresponsive.
 * Addresses with problems come first.
 */
export function addressRows(report: MeshReport): AddressRow[] {
  const ids = new Map(
    report.peers.map((peer) => [peer.report?.status.discovery?.address, peer.id]),
  );
  const all = [
    ...(askedStatus(report)?.discovery?.addresses ?? []),
    ...unresponsiveAddresses(report),
  ];
  return [...new Map(all.map((each) => [each.address, each])).values()]
    .map(({ address, result, detail }): AddressRow => {
      const id = ids.get(address);
      const row = { address: printable(address), result, detail: printable(detail ?? '') };
      return id === undefined ? row : { ...row, result: 'answers', detail: printable(id) };
    })
    .sort((one, other) => order.indexOf(one.result) - order.indexOf(other.result));
}
