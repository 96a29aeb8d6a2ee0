/**
 * The systems by name, in the order in which they are measured and shown.
 */

const names = [
  'floor-two',
  'lockmesh-3',
  'lockmesh-5',
  'lockmesh-sealed',
  'redis',
  'redis-pipelined',
  'redlock-3',
] as const;

export type SystemName = (typeof names)[number];

export const systemNames: readonly SystemName[] = names;
