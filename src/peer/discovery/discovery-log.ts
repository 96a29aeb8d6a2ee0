/** Writes the steps of discovery to the log, and warns of each fault once while it lasts. */

import type { FoundedMesh, Wait } from '../../protocol/discovery/report.ts';
import type { ResignReason } from '../../protocol/discovery/standing.ts';
import type { PeerWarning } from '../api/events.ts';
import type { SharedContext } from '../driver/core-context.ts';
import type { Source } from '../options/resolve-discovery.ts';
import { RateLimit } from '../runtime/rate-limit.ts';
import {
  hiddenWarning,
  mismatchWarning,
  oneZoneWarning,
  pauseWarning,
  portWarning,
  twoMeshesWarning,
  warningTypeOf,
} from './explanations.ts';

/** A shorter fault is normal while instances start and stop. */
const faultMsMin = 1_500;

export class DiscoveryLog {
  readonly #context: SharedContext;
  readonly #source: Source;
  readonly #limit = new RateLimit(60_000);
  #wait: { readonly code: Wait['code']; readonly sinceMs: number } | null = null;
  /** The causes of this wait that the log has. Another cause has another cure. */
  readonly #told = new Set<string | undefined>();
  #hasToldPort = false;
  #hasToldDoubt = false;

  constructor(context: SharedContext, source: Source) {
    this.#context = context;
    this.#source = source;
  }

  onWait(wait: Wait | null, describe: () => string): void {
    const { log, runtime } = this.#context;
    const now = runtime.monotonic();
    if (wait?.code !== this.#wait?.code) {
      this.#wait = wait && { code: wait.code, sinceMs: now };
      this.#told.clear();
    }
    const cause = wait?.code === 'silent-address' ? wait.cause : undefined;
    if (wait === null || this.#wait === null || this.#told.has(cause)) return;
    const type = warningTypeOf(wait);
    if (now - this.#wait.sinceMs < (type === null ? faultMsMin / 3 : faultMsMin)) return;
    this.#told.add(cause);
    if (type === null) log.write('info', describe());
    else this.#warnSeldom(`${type} ${cause}`, { type, message: describe() });
  }

  onPortInUse(): void {
    if (!this.#hasToldPort) this.#context.warner.warn(portWarning());
    this.#hasToldPort = true;
  }

  onDoubt(message: string): void {
    if (!this.#hasToldDoubt) this.#context.warner.warn({ type: 'isolated', message });
    this.#hasToldDoubt = true;
  }

  onMismatch(address: string, detail: string): void {
    this.#warnSeldom(address, mismatchWarning(address, detail));
  }

  /** All peers of a folder share one machine, and the user knows that. */
  onOneZone(): void {
    if (this.#source.kind !== 'folder') this.#warnSeldom('one-zone', oneZoneWarning());
  }

  onTwoMeshes(since: number): void {
    const lastedMs = Math.max(0, this.#context.runtime.wall() - since);
    this.#warnSeldom(`two-meshes ${since}`, twoMeshesWarning(lastedMs, this.#source), 'error');
  }

  onResign(reason: ResignReason): void {
    if (reason === 'pause') return this.#context.warner.warn(pauseWarning());
    if (reason === 'hidden') return this.#context.warner.warn(hiddenWarning(this.#source));
    const why = reason === 'founding' ? 'it has no quorum' : 'a newer mesh runs';
    this.#context.log.write('info', `Left the mesh, because ${why}`);
  }

  onJoin({ foundedAt }: FoundedMesh): void {
    this.#context.log.write('info', 'Joining a running mesh', { foundedAt });
  }

  onFound(): void {
    this.#context.log.write('info', 'Founded a new mesh, with this peer as its only voter');
  }

  #warnSeldom(kind: string, warning: PeerWarning, level?: 'error'): void {
    const { runtime, warner } = this.#context;
    if (this.#limit.pass(kind, runtime.monotonic()) !== null) warner.warn(warning, level);
  }
}
