/** Lists all faults that a swarm can draw. Reordering them changes the faults of every seed. */

import { type Mishap, mishaps } from '../world/link.ts';
import { driftPpmMax } from '../world/machine-clock.ts';
import type { Fault, FaultKind, Shape } from './fault.ts';
import type { FaultSampler, Target } from './fault-sampler.ts';

/** One way to draw a fault. A fault kind has one variant for each distinct effect. */
export interface FaultVariant {
  readonly kind: FaultKind;
  /** Returns `null` if the fault does not apply to the mesh. */
  draw(sampler: FaultSampler, target: Target): Fault | null;
}

function variant(kind: FaultKind, draw: FaultVariant['draw']): FaultVariant {
  return { kind, draw };
}

type Crash = Fault & { do: 'crash' };

const hostFaults: readonly FaultVariant[] = [
  crash({ network: 'reset' }),
  crash({ network: 'reset, tail lost' }),
  crash({ network: 'silent' }),
  crash({ disk: 'last write lost' }),
  variant('stop', (sampler, { host }) => ({
    do: 'stop',
    host,
    drainMs: 0,
    forMs: sampler.downTime(),
  })),
  variant('stop', (sampler, { host }) => {
    return { do: 'stop', host, drainMs: 1 + sampler.leases(0, 0.5), forMs: sampler.downTime() };
  }),
  variant('pause', (sampler, { host }) => ({ do: 'pause', host, forMs: sampler.duration() })),
  // A suspension voids the guarantees if a wall clock is also set back (rule 6.7).
  variant('suspend', (sampler, { host }) => {
    if (sampler.wallClocks.mayGoBack) return null;
    const isLong = sampler.random.chance(0.2);
    return { do: 'suspend', host, forMs: isLong ? sampler.leases(2, 6) : sampler.duration() };
  }),
  variant('slow', (sampler, { host }) => {
    const turnUs = sampler.random.between(50, sampler.mesh.leaseMs * 5);
    return { do: 'slow', host, turnUs, forMs: sampler.duration() };
  }),
  jump((ms) => ms > 0),
  jump((ms) => ms < 0),
  variant('strobe', (sampler, { host }) => {
    const ms = sampler.wallClocks.mayGoBack ? sampler.wallClocks.jump(host, sampler.random) : null;
    if (ms === null) return null;
    return {
      do: 'strobe',
      host,
      ms,
      everyMs: sampler.leases(0.05, 0.5),
      forMs: sampler.duration(),
    };
  }),
  variant('drift', ({ random }, { host }) => {
    const isExtreme = random.chance(0.5);
    const ppm = isExtreme ? driftPpmMax : random.between(0, driftPpmMax);
    return { do: 'drift', host, ppm: random.pick([0 - ppm, ppm]) };
  }),
  variant('disk', (sampler, { host }) => disk(sampler, { host, extraMs: 0, fails: true })),
  variant('disk', (sampler, { host }) => {
    return disk(sampler, { host, extraMs: 1 + sampler.leases(0, 0.5), fails: false });
  }),
];

function crash(how: Partial<Pick<Crash, 'network' | 'disk'>>): FaultVariant {
  return variant('crash', (sampler, { host }) => {
    const { random, mesh } = sampler;
    if (how.disk !== undefined && !mesh.hasDisk) return null;
    const network = random.pick(['reset', 'reset', 'reset, tail lost', 'silent'] as const);
    const last = random.pick(['last write kept', 'last write lost'] as const);
    const diskOutcome = mesh.hasDisk ? last : 'last write kept';
    return { do: 'crash', host, network, disk: diskOutcome, ...how, forMs: sampler.downTime() };
  });
}

function jump(accepts: (ms: number) => boolean): FaultVariant {
  return variant('jump', ({ wallClocks, random }, { host }) => {
    const ms = wallClocks.jump(host, random, accepts);
    return ms === null ? null : { do: 'jump', host, ms };
  });
}

function disk(
  sampler: FaultSampler,
  how: { readonly host: number; readonly extraMs: number; readonly fails: boolean },
): Fault | null {
  // Members keep nothing on disk.
  if (!sampler.mesh.hasDisk || how.host >= sampler.mesh.voters) return null;
  return { do: 'disk', ...how, forMs: sampler.duration() };
}

export const shapes: readonly Shape[] = [
  'halves',
  'isolate',
  'minority',
  'bridge',
  'ring',
  'one-way',
  'swizzle',
];

const linkFaults: readonly FaultVariant[] = [
  variant('hold', (sampler, { host, other }) => {
    const [from, to] = sampler.random.shuffled([host, other]);
    if (from === undefined || to === undefined) return null;
    return { do: 'hold', from, to, forMs: sampler.duration() };
  }),
  variant('reset', (_, { host, other }) => ({ do: 'reset', a: host, b: other, toldMs: [0, 0] })),
  variant('reset', (sampler, { host, other }) => {
    const late = 1 + sampler.leases(0, 0.6);
    const toldMs = sampler.random.chance(0.5) ? ([0, late] as const) : ([late, 0] as const);
    return { do: 'reset', a: host, b: other, toldMs };
  }),
  variant('half-open', (_, { host, other }) => ({
    do: 'half-open',
    a: host,
    b: other,
    told: 'none',
  })),
  variant('half-open', ({ random }, { host, other }) => {
    return { do: 'half-open', a: host, b: other, told: random.pick(['a', 'b']) };
  }),
  variant('storm', (_, { host }) => ({ do: 'storm', host })),
  variant('refuse', (sampler, { host, other }) => ({
    do: 'refuse',
    a: host,
    b: other,
    forMs: sampler.duration(),
  })),
  variant('lag', (sampler, { host, other }) => {
    const factor = sampler.random.pick([2, 10, 100, 1_000]);
    return { ...lag(sampler, host, other), factor };
  }),
  variant('lag', (sampler, { host, other }) => {
    return { ...lag(sampler, host, other), extraMs: 1 + sampler.leases(0, 0.45) };
  }),
  ...mishaps.map(hostile),
  ...shapes.map(partition),
  variant('partition', (sampler) => ({
    ...drawPartition(sampler, sampler.random.pick(shapes.filter((shape) => shape !== 'swizzle'))),
    periodMs: 1 + sampler.leases(0.05, 1),
    forMs: sampler.leases(1, 4),
  })),
  variant('partition', (sampler) => ({
    ...drawPartition(sampler, sampler.random.pick(shapes)),
    breaks: true,
  })),
];

function lag(sampler: FaultSampler, host: number, other: number): Fault & { do: 'lag' } {
  const isBack = sampler.random.chance(0.5);
  const [from, to] = isBack ? [other, host] : [host, other];
  return {
    do: 'lag',
    from,
    to,
    factor: 1,
    extraMs: 0,
    forMs: sampler.duration() + sampler.duration(),
  };
}

function hostile(mishap: Mishap): FaultVariant {
  return variant('hostile', (sampler, { host, other }) => {
    const ppm = sampler.random.pick([10_000, 50_000, 200_000]);
    const isBack = sampler.random.chance(0.5);
    const [from, to] = isBack ? [other, host] : [host, other];
    return { do: 'hostile', from, to, mishap, ppm, forMs: sampler.duration() + sampler.duration() };
  });
}

function partition(shape: Shape): FaultVariant {
  return variant('partition', (sampler) => drawPartition(sampler, shape));
}

function drawPartition(sampler: FaultSampler, shape: Shape): Fault & { do: 'partition' } {
  const order = sampler.random.shuffled(sampler.hosts());
  const breaks = sampler.random.chance(0.3);
  return { do: 'partition', shape, order, breaks, periodMs: 0, forMs: sampler.duration() };
}

const guestFaults: readonly FaultVariant[] = [
  variant('duplicate', (sampler, { host }) => ({
    do: 'duplicate',
    host,
    forMs: sampler.leases(0.3, 3),
  })),
  joiner('close'),
  joiner('crash'),
  variant('misfit', (sampler) => ({ do: 'misfit', forMs: sampler.leases(0.3, 2) })),
];

/** All fault variants, in the order in which a menu draws their weights. */
export const faultCatalogue: readonly FaultVariant[] = Object.freeze([
  ...hostFaults,
  ...linkFaults,
  ...guestFaults,
]);

/** The fault kinds that never partition the mesh, so that a duplicate id is always detected. */
export const nonPartitioningKinds: ReadonlySet<FaultKind> = new Set([
  'disk',
  'drift',
  'duplicate',
  'join',
  'jump',
  'misfit',
  'strobe',
]);

function joiner(leaves: 'close' | 'crash'): FaultVariant {
  return variant('join', (sampler) => {
    if (sampler.mesh.members === 0) return null;
    return { do: 'join', leaves, forMs: sampler.leases(0.5, 3) };
  });
}
