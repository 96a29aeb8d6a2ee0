/**
 * Decides whether a peer is listed, and what it may do while it is not (rule 13.22). The answers
 * depend on the discovery source: see name-listing.ts and pod-listing.ts.
 *
 * A bootstrapping peer, the *rival*, cannot find an unlisted voter. That voter therefore reports
 * itself as draining, so that any other candidate replaces it. If none does, it resigns before the
 * rival can open a mesh. The deadline counts from the last *safe moment*, before which no rival can
 * have begun its wait. It does not count from the moment at which the voter notices, because the
 * voter may be busy.
 *
 *     listed ──▶ unlisted: hands off its vote ──deadline──▶ resigns
 *        ▲──────────────────── listed again ──────────────────┘
 */

import type { Contact, Contacts } from './contacts.ts';
import type { LookUps } from './look-ups.ts';
import type { LookUpResult, OwnState } from './own-state.ts';
import { pollMs } from './platform.ts';
import type { ListingNote } from './report.ts';

/** Time for a handoff, which takes milliseconds on a healthy network. */
export const handoffMs = 1_000;

export interface ListingView {
  readonly own: OwnState;
  readonly contacts: Pick<Contacts, 'ensure' | 'list'>;
  readonly lookUps: Pick<LookUps, 'answeredAt' | 'isSourceDown'>;
  /** Whether this peer is a voter of the configuration in force or of its target. */
  readonly isVoter: boolean;
  /** Whether the address list contains this peer. Outside Kubernetes, it includes shared lists. */
  readonly isListed: boolean;
  readonly leaseMs: number;
}

export interface Listing {
  /** Time from which this peer counts as unlisted. It may be in the future, or `Infinity`. */
  readonly unlistedAt: number;
  /** While this peer is unlisted, whether a lookup has shown that a cache is not the cause. */
  readonly isConfirmed: boolean;
  /** Time at which this peer resigns, unless it is listed or loses its vote first. */
  readonly resignAt: number;
  /**
   * Only a peer that has been linked since this time may get the vote. While a rival may be
   * running, a later peer could be one that the rival has cleared or has not listed (rule 13.6).
   */
  readonly successorsLinkedBy: number;
  /** Time from which this peer's lookups as a member back off. */
  readonly seeksSince: number;
  /** Whether this peer offers an address, and so can get a vote, before it is listed. */
  readonly offersUnlistedAddress: boolean;
  /** Whether an operator has unlisted this peer, and may list it again at any time. */
  readonly wasRemoved: boolean;
  /**
   * What this peer tells its linked peers, or `null` in Kubernetes and single-host mode, where
   * every candidate is listed.
   */
  readonly note: ListingNote | null;
  /** Returns whether one of this peer's addresses counts as listed. */
  lists(address: string, contacts: Contacts, now: number): boolean;
  /** Given the listed address as `known`, returns the addresses that this peer may offer. */
  allowedAddresses(choice: AddressChoice, own: OwnState): AddressChoice;
  /** Returns whether a closing voter must query this contact before it leaves (rule 13.12). */
  mayBeSuccessor(contact: Contact): boolean;
  /** Returns whether the peer must stay unready, so that its rolling update stalls (rule 13.18). */
  blocksReadiness(answer: LookUpResult, address: string | null): boolean;
  /** Records the result of this peer's own lookup. */
  onList(list: OwnList, own: OwnState): void;
  review(view: ListingView): void;
}

/** The addresses that a peer could offer for voting (rule 13.2). */
export interface AddressChoice {
  /** An address that is known to be the right one. */
  readonly known: string | undefined;
  /** The address that the peer has offered so far. */
  readonly kept: string | undefined;
  readonly guessed?: string | undefined;
}

export interface OwnList {
  readonly askedAt: number;
  /** The addresses that count as listed. */
  readonly listed: readonly string[];
  readonly extra: readonly string[];
}

/** Returns whether every quorum contains a listed voter, which a rival must find. */
export function needsListedVoter({ mesh }: OwnState, list: readonly string[]): boolean {
  if (mesh === null) return false;
  const { configuration, target } = mesh.state;
  return [configuration, target ?? configuration].every(({ addresses, quorum }) => {
    return addresses.filter((url) => !list.includes(url.replace(/^wss?:\/\//, ''))).length < quorum;
  });
}

export function mayHaveRival({ contacts, own }: ListingView): boolean {
  return contacts.list.some((address) => mayHideRival(contacts.ensure(address), own));
}

/** Returns whether an unlinked address has neither responded nor refused promptly. */
function mayHideRival({ address, askedAt, question, result }: Contact, own: OwnState): boolean {
  if (own.linked.has(address)) return false;
  const isSlow = question !== null && own.now - askedAt >= pollMs;
  return result === null || result.kind === 'silent' || isSlow;
}
