/**
 * Defines message delay distributions. They avoid `Math.log`, whose results may differ between
 * machines.
 */

/** The distribution of one-way network delays. All values are in microseconds. */
export type Latency =
  | { readonly kind: 'constant'; readonly us: number }
  | { readonly kind: 'uniform'; readonly leastUs: number; readonly mostUs: number }
  /** `leastUs` plus an exponentially distributed delay with the mean `meanUs`. */
  | { readonly kind: 'exponential'; readonly leastUs: number; readonly meanUs: number }
  /**
   * A long-tailed distribution with the median `medianUs`. About one delay in 40 is more than four
   * times the median.
   */
  | { readonly kind: 'log-normal'; readonly medianUs: number }
  /** Most messages take `usualUs`, but one in a thousand takes `rareUs`. */
  | { readonly kind: 'bimodal'; readonly usualUs: number; readonly rareUs: number };

/** Latency presets for typical networks. */
export const latencies: Readonly<
  Record<'loopback' | 'local' | 'region' | 'world' | 'jittery', Latency>
> = Object.freeze({
  /** One machine. */
  loopback: { kind: 'constant', us: 50 },
  /** One data center. */
  local: { kind: 'exponential', leastUs: 200, meanUs: 100 },
  /** Data centers in one region. */
  region: { kind: 'log-normal', medianUs: 1_500 },
  /** Data centers on different continents. */
  world: { kind: 'uniform', leastUs: 40_000, mostUs: 120_000 },
  /** A fast network with rare, very long delays. */
  jittery: { kind: 'bimodal', usualUs: 500, rareUs: 200_000 },
});

/** Maximum value of each field of a latency: one minute. */
const delayUsMax = 60_000_000;

/** The numeric fields of each kind of latency. */
const latencyKeys: {
  readonly [Each in Latency as Each['kind']]: readonly (keyof Each)[];
} = {
  constant: ['us'],
  uniform: ['leastUs', 'mostUs'],
  exponential: ['leastUs', 'meanUs'],
  'log-normal': ['medianUs'],
  bimodal: ['usualUs', 'rareUs'],
};

/** Validates a latency for the `network` option. Extra fields are allowed. */
export function isLatency(value: unknown): value is Latency {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return false;
  const keys = Object.entries(latencyKeys).find(([kind]) => kind === value.kind)?.[1];
  const isDelay = (key: string): boolean => {
    const us = Reflect.get(value, key);
    return Number.isInteger(us) && us >= 0 && us <= delayUsMax;
  };
  return keys?.every(isDelay) ?? false;
}

/** Maps a random 32-bit value to a delay, in whole microseconds. */
export function delayUs(latency: Latency, draw: number): number {
  switch (latency.kind) {
    case 'constant':
      return latency.us;
    case 'uniform': {
      const span = latency.mostUs - latency.leastUs + 1;
      return latency.leastUs + scaled(draw, span);
    }
    case 'exponential':
      return latency.leastUs + Math.floor((latency.meanUs * Math.LN2 * halvings(draw)) / 65_536);
    case 'log-normal':
      return timesPowerOfTwo(latency.medianUs, normal(draw));
    case 'bimodal':
      return scaled(draw, 1_000) === 0 ? latency.rareUs : latency.usualUs;
  }
}

/** Maps a random 32-bit value to an integer below `bound`. */
function scaled(draw: number, bound: number): number {
  return Math.floor((draw / 0x1_0000_0000) * bound);
}

/** Returns −log2(draw / 2^32) in units of 1/65,536, linear between powers of two. */
function halvings(draw: number): number {
  const zeros = Math.clz32(draw);
  const mantissa = zeros >= 31 ? 0 : ((draw << (zeros + 1)) >>> 16) & 0xffff;
  return (zeros + 1) * 65_536 - mantissa;
}

/**
 * Returns an approximately normal value with a standard deviation of 65,536, by summing the four
 * bytes of `draw` (central limit theorem).
 */
function normal(draw: number): number {
  const sum = (draw & 0xff) + ((draw >>> 8) & 0xff) + ((draw >>> 16) & 0xff) + (draw >>> 24);
  return Math.floor(((sum - 510) * 65_536) / 148);
}

/** Returns `us` × 2^(`exponent` / 65,536), interpolating linearly between powers of two. */
function timesPowerOfTwo(us: number, exponent: number): number {
  const whole = Math.floor(exponent / 65_536);
  const rest = exponent - whole * 65_536;
  return Math.max(1, Math.floor(us * 2 ** whole * (1 + rest / 65_536)));
}
