/** Compares two sets of mesh options, and reports the differences by their public option names. */

import type { MeshOptions } from '../../protocol/model/configuration.ts';
import type { OptionDifference } from './status.ts';

/**
 * Returns the options that differ. Omits `quorum` and `replicas` if they differ only as a result of
 * the number of voters.
 */
export function differencesOf(ours: MeshOptions, theirs: MeshOptions): OptionDifference[] {
  const inBoth = (test: (options: MeshOptions) => boolean): boolean => test(ours) && test(theirs);
  const isImplied: Record<string, boolean> = {
    replicas: inBoth(({ replicas, voters }) => replicas === voters.length),
    quorum:
      inBoth(({ quorum, replicas }) => quorum === Math.floor(replicas / 2) + 1) ||
      inBoth(({ quorum, replicas }) => quorum === replicas),
  };
  return optionFields
    .map(([name, read]) => ({ name, here: read(ours), there: read(theirs) }))
    .filter(({ name, here, there }) => here !== there && !isImplied[name]);
}

/** Public name and value formatter of each mesh option that can change. */
export const optionFields: readonly (readonly [string, (options: MeshOptions) => string])[] = [
  ['voters', (options) => options.voters.join(' ')],
  ['replicas', (options) => String(options.replicas)],
  ['quorum', (options) => String(options.quorum)],
  ['lease', (options) => String(options.leaseMs)],
  ['maxClockDrift', (options) => String(options.maxClockDrift)],
  ['members', (options) => String(options.members)],
  ['allowSteal', (options) => String(options.allowSteal)],
];
