/** Builds the discovery section of `peer.status()`. */

import type { Contact } from '../../protocol/discovery/contacts.ts';
import type { Discovery } from '../../protocol/discovery/discovery.ts';
import type { Wait } from '../../protocol/discovery/report.ts';
import { printable } from '../api/printable.ts';
import type { AddressStatus, DiscoveryStatus } from '../api/status.ts';
import { describeSource } from '../options/resolve-discovery.ts';
import { describeWait, type WaitContext } from './explanations.ts';

export interface DiscoveryView extends Omit<WaitContext, 'list' | 'unanswered'> {
  readonly id: string;
  readonly nowMs: number;
  readonly zone: string;
  readonly foundedAt: number | null;
  /** IDs of the linked peers, by address. */
  readonly peers: ReadonlyMap<string | null | undefined, string>;
}

/**
 * Age at which a query result is outdated. A peer that is still polling an address queries it again
 * before the result reaches this age.
 */
const outdatedMs = 10_000;

/** How long the address of a peer that has shut down may accept connections and then close them. */
const exitMs = 10_000;

export function describeDiscovery(discovery: Discovery, view: DiscoveryView): DiscoveryStatus {
  const { address, lookUpResult, contacts } = discovery;
  const stopped = new Set(lookUpResult.podFacts?.stopped);
  // Ignore an outdated wait: discovery learns of a quorum only at the end of the turn.
  const wait = view.hasQuorum && !isAboutList(discovery.wait) ? null : discovery.wait;
  const list = [...contacts.list, ...stopped].sort();
  const unanswered: string[] = [];
  const addresses = contacts.all
    .filter((contact) => {
      // A stopped container is expected to be unresponsive (rule 13.19).
      if (stopped.has(contact.address)) return contact.result?.kind !== 'silent';
      return contact.report !== null || !contacts.isExtra(contact, view.nowMs);
    })
    .map((contact) => {
      const status = describeAddress(contact, wait, view);
      const isAwaited = status.result === 'unasked' && contact.question !== null;
      if (isAwaited || status.result === 'refuses') unanswered.push(status.address);
      return status;
    });
  return {
    source: describeSource(view.source),
    address,
    zone: view.zone,
    list,
    addresses: addresses.sort((one, other) => (one.address < other.address ? -1 : 1)),
    foundedAt: view.foundedAt,
    waiting: wait && {
      code: wait.code,
      message: `${printable(describeWait(wait, { ...view, list, unanswered }))}.`,
    },
  };
}

function isAboutList(wait: Wait | null): boolean {
  if (wait?.code === 'not-listed') return (wait.obstacle ?? wait.twin) !== undefined;
  return wait?.code === 'no-list';
}

function describeAddress(contact: Contact, wait: Wait | null, view: DiscoveryView): AddressStatus {
  const { address, report, result } = contact;
  // A query received from the address since its last result also shows that a peer runs there.
  const known = view.addresses.includes(address)
    ? view.id
    : (view.peers.get(address) ?? report?.id);
  if (known !== undefined) return { address, result: 'answers', detail: known };
  const isOutdated = view.nowMs - contact.askedAt > outdatedMs;
  const hangsUp = result?.kind === 'silent' && result.cause === 'closed';
  const mayBeExiting = hangsUp && view.hasQuorum && contact.askedAt - result.since < exitMs;
  const own = isOutdated || mayBeExiting ? null : result;
  // If this peer follows the bootstrapping peer, it queries only that peer, and learns the blocking
  // address from that peer's report.
  const reported = wait?.code === 'silent-address' && wait.address === address ? wait : null;
  const unresponsive = own?.kind === 'silent' ? own : reported;
  if (unresponsive === null) return { address, result: own?.kind ?? 'unasked', detail: null };
  const { cause, detail } = unresponsive;
  return { address, result: 'silent', detail, ...(cause && { cause }) };
}
