/** Builds a peer's `Calls` for tests that supply their own fake core. */

import type { Driver } from '../../../src/peer/driver/driver.ts';
import { Lifecycle } from '../../../src/peer/driver/lifecycle.ts';
import { Emitter } from '../../../src/peer/events/emitter.ts';
import { Log } from '../../../src/peer/events/log.ts';
import { Warnings } from '../../../src/peer/events/warnings.ts';
import { Calls } from '../../../src/peer/locks/calls.ts';
import { CurrentMesh } from '../../../src/peer/options/current-mesh.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { timeMs, wallMs } from '../../../src/protocol/model/ids.ts';
import { World } from '../../support/world.ts';

/** @param tell receives the inputs for the core */
export function callsOn(dispatch: Driver['dispatch']): Calls {
  const log = new Log(false, {});
  const emitter = new Emitter({ emit: () => false }, log);
  const driver = {
    dispatch,
    time: { now: timeMs(1), wall: wallMs(1) },
    interruption: null,
    announced: null,
    sent: () => Promise.resolve(),
    holds: () => true,
    validForMs: () => 1,
    node: { tables: { claims: { isBlocked: () => false, waitReportOf: () => undefined } } },
  };
  return new Calls(
    {
      options: resolveOptions({}),
      mesh: new CurrentMesh(resolveOptions({})),
      runtime: new World().runtime('local'),
      log,
      warnings: new Warnings(log, emitter, () => 1),
      lifecycle: new Lifecycle(),
      core: { driver },
      emitter,
    } as never,
    () => ({ voters: [], whyNoMesh: null }),
  );
}
