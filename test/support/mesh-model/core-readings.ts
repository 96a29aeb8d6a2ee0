/** Reads the values that the checks need from each kind of core, beyond `WatchedCore`. */

import assert from 'node:assert/strict';
import { Driver } from '../../../src/peer/driver/driver.ts';
import type { CoreStart, WatchedCore } from '../../../src/peer/runtime/runtime.ts';
import type { Time } from '../../../src/protocol/model/input.ts';
import { RecordedCore } from '../../../src/sim/trace/recorded-core.ts';
import { ReplayedCore } from '../../../src/sim/trace/replayed-core.ts';

export type CoreReadings = Pick<Driver, 'sizes' | 'startedMs' | 'validForMs'>;

/** @param stepTime returns the time of the core's latest step */
export function readingsOf(
  core: WatchedCore,
  start: CoreStart,
  stepTime: () => Time,
): CoreReadings {
  if (core instanceof Driver) return core;
  // A trace rounds the start time, so assume the earliest possible one.
  const startedMs = start.time.now - 1;
  if (core instanceof ReplayedCore) {
    return {
      startedMs,
      get sizes() {
        return core.node.sizes;
      },
      validForMs: (claim) => core.node.validForMs(claim, stepTime()),
    };
  }
  assert(core instanceof RecordedCore);
  return {
    startedMs,
    get sizes(): never {
      throw new Error("Cannot check a peer's memory use: traces do not record it");
    },
    validForMs: (claim) => core.validForMs(claim),
  };
}
