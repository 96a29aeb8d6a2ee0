/** Builds the VIEW messages that list a voter's entries in reply to a query (rule 10.5). */

import { isAdoptionMarker, vanishedHolderOf } from '../model/adoption.ts';
import { incarnation, roundNumber, type TimeMs } from '../model/ids.ts';
import type { Look, RoundInfo, View } from '../model/message.ts';
import { type Entry, isStealing } from './entry.ts';

/** Maximum number of resource names in a reply. */
const namesMax = 10_000;

/** Maximum estimated size in bytes of one VIEW, and of the whole reply. */
const viewBytesMax = 64 * 1_024;
const allBytesMax = 4 * 1_024 * 1_024;

/** Every voter adopts a vanished peer's locks. One round number makes a query merge the copies. */
const adopted = { incarnation: incarnation(1), round: roundNumber(2 ** 52) };

/** Splits the entries into one or more VIEW messages, and truncates the reply at the limits. */
export function viewsOf(entries: Iterable<Entry>, query: Look, now: TimeMs): readonly View[] {
  const batches: RoundInfo[][] = [];
  let names = 0;
  let bytes = 0;
  let room = 0;
  let isCut = false;
  for (const entry of entries) {
    const info = infoOf(entry, query, now);
    const infoBytes = bytesOfRoundInfo(info);
    names += info.resources.length;
    bytes += infoBytes;
    isCut = names > namesMax || bytes > allBytesMax;
    if (isCut) break;
    if (infoBytes > room) {
      batches.push([]);
      room = viewBytesMax;
    }
    batches.at(-1)?.push(info);
    room -= infoBytes;
  }
  if (batches.length === 0) batches.push([]);
  return batches.map((sights, at) => {
    const isLast = at === batches.length - 1;
    return { type: 'view', look: query.look, sights, isLast, isCut: isLast && isCut };
  });
}

/** Returns an upper estimate of a round's encoded size in a VIEW, in bytes. */
export function bytesOfRoundInfo({ resources }: RoundInfo): number {
  return resources.reduce((sum, { name }) => sum + 3 * name.length + 6, 128);
}

function infoOf(entry: Entry, { name: wanted }: Look, now: TimeMs): RoundInfo {
  const { committedAt, resources, ticket, token } = entry;
  const vanished = vanishedHolderOf(resources);
  const { incarnation, peer, round } = vanished === null ? entry : { ...adopted, peer: vanished };
  return {
    peer,
    incarnation,
    round,
    resources: resources.filter(({ name }) => {
      return wanted === null ? vanished === null || !isAdoptionMarker(name) : name === wanted;
    }),
    heldForMs: committedAt === null ? null : Math.max(0, now - committedAt),
    ticket,
    token,
    isStealing: isStealing(entry),
  };
}
