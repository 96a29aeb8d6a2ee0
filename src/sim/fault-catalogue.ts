/**
 * All kinds of faults that a swarm draws from. Each can be written into a plan by hand, too.
 */

import type { FaultVariant } from './fault-kinds.ts';
import { hostFaults } from './faults-of-hosts.ts';
import { linkFaults } from './faults-of-links.ts';
import type { FaultKind } from './plan.ts';

const guestFaults: readonly FaultVariant[] = [
  {
    name: 'second process with the same id',
    kind: 'duplicate',
    draw: (scene, { host }) => ({ do: 'duplicate', host, forMs: scene.leases(0.3, 3) }),
  },
  joiner('close', 'member joins and leaves'),
  joiner('crash', 'member joins and crashes'),
  {
    name: 'peer of another mesh knocks',
    kind: 'misfit',
    draw: (scene) => ({ do: 'misfit', forMs: scene.leases(0.3, 2) }),
  },
];

/** In the order in which they are drawn. */
export const faultCatalogue: readonly FaultVariant[] = Object.freeze([
  ...hostFaults,
  ...linkFaults,
  ...guestFaults,
]);

/** Kinds that divide the mesh in no way: with these only, a second process is always noticed. */
export const quietKinds: ReadonlySet<FaultKind> = new Set([
  'disk',
  'drift',
  'duplicate',
  'join',
  'jump',
  'misfit',
  'strobe',
]);

function joiner(leaves: 'close' | 'crash', name: string): FaultVariant {
  return {
    name,
    kind: 'join',
    is: (fault) => fault.do === 'join' && fault.leaves === leaves,
    draw: (scene) => {
      if (scene.mesh.members === 0) return null;
      return { do: 'join', leaves, forMs: scene.leases(0.5, 3) };
    },
  };
}
