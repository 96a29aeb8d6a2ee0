/**
 * The systems by name, in the order in which they are measured and shown.
 */

const names = [
  'floor-one',
  'floor-two',
  'floor-four',
  'floor-batched',
  'central',
  'lockmesh-1',
  'lockmesh-3',
  'lockmesh-5',
  'lockmesh-7',
  'lockmesh-member',
  'lockmesh-sealed',
  'redis',
  'redis-pipelined',
  'redlock-3',
] as const;

export type SystemName = (typeof names)[number];

export const systemNames: readonly SystemName[] = names;
