/**
 * The tags of messages. On the wire, a frame is nested arrays of integers and strings:
 *
 *     [sequence, stamp, echo, clock, [[tag, field, …], …]]
 */

/** Never reuse a tag for another message. */
export const tags = {
  hello: 1,
  settled: 2,
  recovered: 3,
  live: 4,
  prepare: 5,
  vote: 6,
  refuse: 7,
  queued: 8,
  inquire: 9,
  yield: 10,
  commit: 11,
  abort: 12,
  release: 13,
  contended: 14,
  watch: 15,
  look: 16,
  view: 17,
  revoke: 18,
  observe: 19,
  leader: 20,
  probe: 21,
  chase: 22,
  state: 23,
  read: 24,
  write: 25,
  record: 26,
  offer: 27,
  fetch: 28,
  copy: 29,
  copied: 30,
} as const;

/** The number of values in each message, including the tag. The index is the tag. */
export const lengths: readonly number[] = Object.freeze([
  0, 4, 2, 1, 4, 8, 6, 4, 5, 3, 3, 3, 2, 3, 2, 3, 3, 4, 3, 3, 4, 7, 8, 9, 4, 4, 5, 2, 1, 3, 1,
]);
