/** All faults that a swarm can draw. Their order decides the faults of each seed. */

import type { Mishap } from '../world/link.ts';
import { driftPpmMax } from '../world/machine-clock.ts';
import type { Fault, FaultKind, Shape } from './fault.ts';
import type { Scene, Target } from './fault-sampler.ts';

/** One way to draw a fault. A kind has several variants if they have different effects. */
export interface FaultVariant {
  readonly kind: FaultKind;
  /** Returns `null` if the fault does not apply to the mesh. */
  draw(scene: Scene, target: Target): Fault | null;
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
  variant('stop', (scene, { host }) => ({ do: 'stop', host, drainMs: 0, forMs: scene.downTime() })),
  variant('stop', (scene, { host }) => {
    return { do: 'stop', host, drainMs: 1 + scene.leases(0, 0.5), forMs: scene.downTime() };
  }),
  variant('pause', (scene, { host }) => ({ do: 'pause', host, forMs: scene.spell() })),
  // Where clocks are set back, too, nothing is promised: see assumptions.ts.
  variant('suspend', (scene, { host }) => {
    if (scene.wallClocks.mayGoBack) return null;
    const isLong = scene.chance.chance(0.2);
    return { do: 'suspend', host, forMs: isLong ? scene.leases(2, 6) : scene.spell() };
  }),
  variant('slow', (scene, { host }) => {
    const turnUs = scene.chance.between(50, scene.mesh.leaseMs * 5);
    return { do: 'slow', host, turnUs, forMs: scene.spell() };
  }),
  jump((ms) => ms > 0),
  jump((ms) => ms < 0),
  variant('strobe', (scene, { host }) => {
    const ms = scene.wallClocks.mayGoBack ? scene.wallClocks.jump(host, scene.chance) : null;
    if (ms === null) return null;
    return { do: 'strobe', host, ms, everyMs: scene.leases(0.05, 0.5), forMs: scene.spell() };
  }),
  variant('drift', ({ chance }, { host }) => {
    const isExtreme = chance.chance(0.5);
    const ppm = isExtreme ? driftPpmMax : chance.between(0, driftPpmMax);
    return { do: 'drift', host, ppm: chance.pick([0 - ppm, ppm]) };
  }),
  variant('disk', (scene, { host }) => disk(scene, { host, extraMs: 0, fails: true })),
  variant('disk', (scene, { host }) => {
    return disk(scene, { host, extraMs: 1 + scene.leases(0, 0.5), fails: false });
  }),
];

function crash(how: Partial<Pick<Crash, 'network' | 'disk'>>): FaultVariant {
  return variant('crash', (scene, { host }) => {
    const { chance, mesh } = scene;
    if (how.disk !== undefined && !mesh.hasDisk) return null;
    const network = chance.pick(['reset', 'reset', 'reset, tail lost', 'silent'] as const);
    const last = chance.pick(['last write kept', 'last write lost'] as const);
    const lost = mesh.hasDisk ? last : 'last write kept';
    return { do: 'crash', host, network, disk: lost, ...how, forMs: scene.downTime() };
  });
}

function jump(isSuch: (ms: number) => boolean): FaultVariant {
  return variant('jump', ({ wallClocks, chance }, { host }) => {
    const ms = wallClocks.jump(host, chance, isSuch);
    return ms === null ? null : { do: 'jump', host, ms };
  });
}

function disk(
  scene: Scene,
  how: { readonly host: number; readonly extraMs: number; readonly fails: boolean },
): Fault | null {
  // Members keep nothing on disk.
  if (!scene.mesh.hasDisk || how.host >= scene.mesh.voters) return null;
  return { do: 'disk', ...how, forMs: scene.spell() };
}

const mishaps: readonly Mishap[] = [
  'lost',
  'repeated',
  'reordered',
  'corrupted',
  'truncated',
  'oversized',
  'replayed',
];

/** All shapes of partitions. */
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
  variant('hold', (scene, { host, other }) => {
    const [from, to] = scene.chance.shuffled([host, other]);
    if (from === undefined || to === undefined) return null;
    return { do: 'hold', from, to, forMs: scene.spell() };
  }),
  variant('reset', (_, { host, other }) => ({ do: 'reset', a: host, b: other, toldMs: [0, 0] })),
  variant('reset', (scene, { host, other }) => {
    const late = 1 + scene.leases(0, 0.6);
    const toldMs = scene.chance.chance(0.5) ? ([0, late] as const) : ([late, 0] as const);
    return { do: 'reset', a: host, b: other, toldMs };
  }),
  variant('half-open', (_, { host, other }) => ({
    do: 'half-open',
    a: host,
    b: other,
    told: 'none',
  })),
  variant('half-open', ({ chance }, { host, other }) => {
    return { do: 'half-open', a: host, b: other, told: chance.pick(['a', 'b']) };
  }),
  variant('storm', (_, { host }) => ({ do: 'storm', host })),
  variant('refuse', (scene, { host, other }) => ({
    do: 'refuse',
    a: host,
    b: other,
    forMs: scene.spell(),
  })),
  variant('lag', (scene, { host, other }) => {
    const factor = scene.chance.pick([2, 10, 100, 1_000]);
    return { ...lag(scene, host, other), factor };
  }),
  variant('lag', (scene, { host, other }) => {
    return { ...lag(scene, host, other), extraMs: 1 + scene.leases(0, 0.45) };
  }),
  ...mishaps.map(hostile),
  ...shapes.map(partition),
  variant('partition', (scene) => ({
    ...divide(scene, scene.chance.pick(shapes.filter((shape) => shape !== 'swizzle'))),
    periodMs: 1 + scene.leases(0.05, 1),
    forMs: scene.leases(1, 4),
  })),
  variant('partition', (scene) => ({ ...divide(scene, scene.chance.pick(shapes)), breaks: true })),
];

function lag(scene: Scene, host: number, other: number): Fault & { do: 'lag' } {
  const isBack = scene.chance.chance(0.5);
  const [from, to] = isBack ? [other, host] : [host, other];
  return { do: 'lag', from, to, factor: 1, extraMs: 0, forMs: scene.spell() + scene.spell() };
}

function hostile(mishap: Mishap): FaultVariant {
  return variant('hostile', (scene, { host, other }) => {
    const ppm = scene.chance.pick([10_000, 50_000, 200_000]);
    const isBack = scene.chance.chance(0.5);
    const [from, to] = isBack ? [other, host] : [host, other];
    return { do: 'hostile', from, to, mishap, ppm, forMs: scene.spell() + scene.spell() };
  });
}

function partition(shape: Shape): FaultVariant {
  return variant('partition', (scene) => divide(scene, shape));
}

function divide(scene: Scene, shape: Shape): Fault & { do: 'partition' } {
  const order = scene.chance.shuffled(scene.hosts());
  const breaks = scene.chance.chance(0.3);
  return { do: 'partition', shape, order, breaks, periodMs: 0, forMs: scene.spell() };
}

const guestFaults: readonly FaultVariant[] = [
  variant('duplicate', (scene, { host }) => ({
    do: 'duplicate',
    host,
    forMs: scene.leases(0.3, 3),
  })),
  joiner('close'),
  joiner('crash'),
  variant('misfit', (scene) => ({ do: 'misfit', forMs: scene.leases(0.3, 2) })),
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

function joiner(leaves: 'close' | 'crash'): FaultVariant {
  return variant('join', (scene) => {
    if (scene.mesh.members === 0) return null;
    return { do: 'join', leaves, forMs: scene.leases(0.5, 3) };
  });
}
