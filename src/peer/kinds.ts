/**
 * What is built on the claims of a peer: the callback form, singletons, elections, and looks.
 */

import type { LockmeshError, PeerClosedError } from './api/errors.ts';
import type { Locks } from './api/web-locks.ts';
import type { Incarnations } from './core/core-supervisor.ts';
import type { CampaignHost } from './elections/campaign.ts';
import { Elections } from './elections/elections.ts';
import { Singletons } from './elections/singleton.ts';
import type { Log } from './events/log.ts';
import { singletonWarning, type Warner } from './events/warnings.ts';
import type { Acquisitions } from './locks/acquisitions.ts';
import { type Holder, holderOf } from './locks/callback-scope.ts';
import type { Calls } from './locks/calls.ts';
import type { Claims } from './locks/lock-manager.ts';
import { MeshLocks } from './locks/mesh-locks.ts';
import { Queries } from './locks/queries.ts';
import type { ResolvedOptions } from './options/resolve-options.ts';
import type { Runtime } from './runtime/runtime.ts';

export interface KindsSetup {
  readonly owner: Holder['owner'];
  readonly options: ResolvedOptions;
  readonly runtime: Runtime;
  readonly log: Log;
  readonly warner: Warner;
  readonly incarnations: Incarnations;
  readonly claims: Claims;
  readonly acquisitions: Acquisitions;
  readonly calls: Calls;
  readonly isOpen: () => boolean;
  /** Why a peer that is not open cannot do what `act` says. */
  readonly closedError: (act: string) => PeerClosedError;
}

export class Kinds {
  readonly holder: Holder;
  readonly locks: Locks;
  readonly elections: Elections;
  readonly queries: Queries;
  readonly singletons: Singletons;

  constructor(setup: KindsSetup) {
    const { acquisitions, incarnations, log, options, runtime } = setup;
    const holder = holderOf(setup.owner, log);
    this.holder = holder;
    const host: CampaignHost = {
      holder,
      runtime,
      obtain: (claim) => acquisitions.obtain(claim),
    };
    this.queries = new Queries({
      id: options.id,
      runtime,
      core: incarnations,
      claims: setup.claims,
      scope: options.queryScope,
      closed: () => (setup.isOpen() ? undefined : setup.closedError('Cannot query')),
    });
    this.locks = createLocks(setup, holder, this.queries);
    this.elections = new Elections({
      ...host,
      driver: incarnations,
      electionsMax: options.limits.electionsMax,
      isOpen: setup.isOpen,
      closedError: setup.closedError,
      onFault: (error) => log.write('error', 'A listener for change failed', { err: error }),
    });
    this.singletons = new Singletons({
      ...host,
      rememberMs: options.mesh.leaseMs,
      tryToObtain: (claim) => acquisitions.tryToObtain(claim),
      onFailed: (name, error) => setup.warner.warn(singletonWarning(name, error)),
    });
  }

  /** The core is a new one, which knows of nothing. */
  onRestarted(): void {
    this.queries.askAgain();
    this.elections.onRestarted();
  }

  /** What looks, or campaigns, ends with the error for what it cannot do any more. */
  close(errorFor: (act: string) => LockmeshError): void {
    this.queries.giveUp(errorFor('Cannot query'));
    this.elections.close(errorFor('Cannot lead'));
    this.singletons.close(errorFor('Cannot run'));
  }
}

function createLocks({ calls }: KindsSetup, holder: Holder, queries: Queries): Locks {
  return new MeshLocks({
    holder,
    calls,
    query: (options) => queries.query(options),
  });
}
