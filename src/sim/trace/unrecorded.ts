/** Finds processes that took part in a run, but whose records are missing from its trace. */

import type { TimedEvent } from './replayed-core.ts';

/**
 * A killed process may lose the records of its last moments. Frames that arrive within this time
 * after its last record therefore do not count as evidence of missing records.
 */
const lastMomentsMs = 1_000;

/**
 * Returns one `unjudged` entry for each peer with missing records. The evidence is a received frame
 * that has no matching send event.
 */
export function findUnrecorded(events: readonly TimedEvent[]): readonly string[] {
  // Index by peer as well as by incarnation, because a trace that starts late has no `link-up`
  // events for its first links.
  const lastEvents = new Map<string, TimedEvent>();
  for (const event of events) {
    lastEvents.set(event.peer, event).set(`${event.peer} ${event.incarnation}`, event);
  }
  const linked = new Map<string, string>();
  const missing = new Map<string, string>();
  for (const event of events) {
    if (event.type !== 'step') continue;
    const { input, process, id, at, cause } = event;
    if (input.type === 'link-up') {
      linked.set(`${process} ${input.peer}`, `${input.peer} ${input.incarnation}`);
    }
    if (input.type !== 'frame' || cause !== null || missing.has(input.peer)) continue;
    const last = lastEvents.get(linked.get(`${process} ${input.peer}`) ?? input.peer);
    if (last === undefined) {
      missing.set(
        input.peer,
        `peer ${input.peer}. Its trace file is missing, but event ${id} shows that it was running`,
      );
    } else if (at > last.at + lastMomentsMs) {
      const why = `Its trace ends there, but event ${id} shows that the process kept running`;
      missing.set(input.peer, `process ${last.process} after event ${last.id}. ${why}`);
    }
  }
  return [...missing.values()];
}
