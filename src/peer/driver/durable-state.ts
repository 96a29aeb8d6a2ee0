/**
 * Stores the values that a peer keeps across restarts: its incarnation and, for a voter, the
 * high-water mark of its tokens (rule 7.5) and its Paxos state (rule 16.9). Without storage, the
 * peer relies on the wall clock and on other peers.
 *
 * A failed save is safe, and is retried: the core casts no vote that needs an unsaved mark, and
 * counts no Paxos step until it is saved.
 */

import { createHash } from 'node:crypto';
import { greater, noStamp } from '../../protocol/model/clock.ts';
import type { AgreementState } from '../../protocol/model/configuration.ts';
import { type Incarnation, incarnation, type Stamp, stamp } from '../../protocol/model/ids.ts';
import type { Persisted, Saved } from '../../protocol/model/input.ts';
import type { Persist, Save } from '../../protocol/model/output.ts';
import { ConfigError } from '../api/errors.ts';
import { isError, messageOf } from '../api/thrown-values.ts';
import { decode, encode } from '../codec/codec.ts';
import { isCount, isRecord } from '../codec/shapes.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Runtime, Storage } from '../runtime/runtime.ts';

/** Version of the file format. A file with a different version is rejected. */
const contentVersion = 1;

const retryMs = 1_000;

/**
 * The saves that one core is waiting for. Each core has its own object, so that it is never
 * notified of another core's saves.
 */
export interface Unsaved {
  /** Greatest mark that is not part of a write yet. */
  mark?: Stamp | undefined;
  /** Number of the latest `save` output that is not part of a write yet. */
  number?: number | undefined;
  /** Time at which a failed write is retried. New values are not written until then. */
  retryAtMs?: number | undefined;
  readonly clock: Pick<Runtime, 'monotonic'>;
  /** Neither callback is called synchronously from `save` or `retry`. They must not throw. */
  onSaved(input: Persisted | Saved): void;
  onFailed(error: unknown): void;
}

export class DurableState {
  /** Paxos state that the next core starts with. Every write includes it. */
  kept: AgreementState | undefined;
  readonly #storage: Storage | null;
  readonly #owner: string;
  #incarnation: Incarnation;
  #mark: Stamp;
  #setBackFrom: Stamp | undefined;
  #writeQueue: Promise<void> = Promise.resolve();
  #fault: Error | null = null;
  /** Called when saves start failing, and when they succeed again. */
  onFault: () => void = () => {};

  private constructor(storage: Storage | null, peer: Identity, last: Content) {
    this.#storage = storage;
    this.#owner = ownerOf(peer);
    // A saved state without any of this peer's voters belongs to a different mesh (rule 16.9).
    const { configuration, target } = last.kept?.state ?? {};
    const voters = [...(configuration?.voters ?? []), ...(target?.voters ?? [])];
    this.kept = voters.some((voter) => peer.mesh.voters.includes(voter)) ? last.kept : undefined;
    this.#incarnation = last.incarnation;
    this.#mark = last.mark;
  }

  /**
   * Reads the state that the previous start saved.
   *
   * @throws {ConfigError} if the file is unreadable or belongs to a different peer. Starting
   * without the state could let tokens decrease
   */
  static async load(storage: Storage | null, peer: Identity): Promise<DurableState> {
    if (storage === null) return new DurableState(storage, peer, emptyContent);
    try {
      return new DurableState(storage, peer, await read(storage, ownerOf(peer)));
    } catch (error) {
      storage.close?.();
      throw error;
    }
  }

  /** Incarnation of the latest start, or 0 if unknown. */
  get incarnation(): Incarnation {
    return this.#incarnation;
  }

  /**
   * Initial mark for the next core: the saved mark, or `noStamp` if the hybrid clock was set back.
   * `null` without storage.
   */
  get mark(): Stamp | null {
    if (this.#storage === null) return null;
    return this.#setBackFrom === undefined ? this.#mark : noStamp;
  }

  /** The value of the hybrid clock before it was set back, if it was. */
  get setBackFrom(): Stamp | undefined {
    return this.#setBackFrom;
  }

  /**
   * Makes the next core in this process ignore the saved mark, and start its hybrid clock from the
   * wall clock time (rule 7.6). The file keeps the old mark until the recovered voter saves a new
   * mark, so a crash before then loses nothing.
   */
  setBack(from: Stamp): void {
    this.#setBackFrom = greater(greater(from, this.#mark), this.#setBackFrom ?? noStamp);
  }

  /** Error of the last save, or `null` if it did not fail. */
  get fault(): (Error & { readonly detail?: string }) | null {
    return this.#fault;
  }

  /** Saves a new incarnation. */
  begin(next: Incarnation): Promise<void> {
    return this.#enqueue(() => this.#write({ incarnation: next }));
  }

  /** Saves a new high-water mark, which must be greater than the current mark. */
  raise(mark: Stamp): Promise<void> {
    return this.#enqueue(() => this.#write({ mark }));
  }

  /** Executes a core's `persist` or `save` output. All queued outputs share one write. */
  save(output: Persist | Save, unsaved: Unsaved): void {
    const isQueued = unsaved.mark !== undefined || unsaved.number !== undefined;
    if (output.type === 'persist') unsaved.mark = output.mark;
    else {
      this.kept = output.kept;
      // The core does not wait for a save with number 0, so it needs no write of its own.
      if (output.number === 0) return;
      unsaved.number = output.number;
    }
    if (!isQueued) void this.#enqueue(() => this.#writeUnsaved(unsaved));
  }

  /** Retries a failed write if the retry is due. Early or repeated calls are harmless. */
  retry(unsaved: Unsaved): void {
    if (unsaved.retryAtMs === undefined || unsaved.retryAtMs > unsaved.clock.monotonic()) return;
    unsaved.retryAtMs = undefined;
    void this.#enqueue(() => this.#writeUnsaved(unsaved));
  }

  async #writeUnsaved(unsaved: Unsaved): Promise<void> {
    const { mark, number, retryAtMs } = unsaved;
    if (retryAtMs !== undefined) return;
    unsaved.mark = undefined;
    unsaved.number = undefined;
    try {
      await this.#write(mark === undefined ? {} : { mark });
      if (mark !== undefined) unsaved.onSaved({ type: 'persisted', mark });
      if (number !== undefined) unsaved.onSaved({ type: 'saved', number });
    } catch (error) {
      unsaved.mark ??= mark;
      unsaved.number ??= number;
      unsaved.retryAtMs = unsaved.clock.monotonic() + retryMs;
      unsaved.onFailed(error);
    }
  }

  /**
   * Runs one save at a time. Each save writes all values, so overlapping saves could overwrite a
   * new value with an outdated value.
   */
  #enqueue(change: () => Promise<void>): Promise<void> {
    const done = this.#writeQueue.then(change);
    this.#writeQueue = done.catch(() => {});
    return done;
  }

  /** Writes the file. New values take effect only once they are durable. */
  async #write(change: Partial<Pick<Content, 'incarnation' | 'mark'>>): Promise<void> {
    const content = { incarnation: this.#incarnation, mark: this.#mark, ...change };
    try {
      await this.#storage?.save(this.#encode(content));
      this.#noteFault(null);
    } catch (error) {
      this.#noteFault(isError(error) ? error : new Error(String(error)));
      throw error;
    }
    this.#incarnation = content.incarnation;
    this.#mark = content.mark;
    if (change.mark !== undefined) this.#setBackFrom = undefined;
  }

  #encode(content: Content): Uint8Array {
    const owner = this.#owner;
    const checksum = checksumOf(content, owner);
    // Earlier releases verify `checksum` and ignore unknown fields, so `kept` has its own checksum.
    const kept = JSON.stringify(this.kept ?? null);
    const fields = { ...content, owner, checksum, kept, keptChecksum: hashOf(kept) };
    return encode({ version: contentVersion, ...fields });
  }

  #noteFault(fault: Error | null): void {
    const isChange = (fault === null) !== (this.#fault === null);
    this.#fault = fault;
    if (isChange) this.onFault();
  }
}

interface Content {
  readonly incarnation: Incarnation;
  readonly mark: Stamp;
  /** Absent in a new file, and in a file written by an earlier release. */
  readonly kept?: AgreementState | undefined;
}

type Identity = Pick<ResolvedOptions, 'id' | 'mesh'>;

/** Returns the file's owner field. Do not change the wording: existing state files contain it. */
function ownerOf({ id, mesh }: Identity): string {
  return `peer ${id} of mesh ${mesh.name}`;
}

const emptyContent: Content = { incarnation: incarnation(0), mark: stamp(0) };

async function read(storage: Storage, owner: string): Promise<Content> {
  const bytes = await storage.load().catch((error: unknown) => {
    const why = messageOf(error);
    throw new ConfigError(`Cannot create peer: ${why}`, { field: 'stateFile', cause: error });
  });
  if (bytes === undefined) return emptyContent;
  if (bytes.length === 0) {
    return refuseContent(
      'an empty file. If you mounted the file into a container, mount its directory instead',
    );
  }
  const decoded = decode(bytes);
  if (!decoded.ok) return refuseContent(`a corrupt file (${decoded.error})`);
  return contentOf(decoded.value, owner);
}

function contentOf(value: unknown, owner: string): Content {
  const unknown = 'a file that this lockmesh version does not recognize as a state file';
  if (!isRecord(value) || value.version !== contentVersion) return refuseContent(unknown);
  if (!isCount(value.incarnation) || !isCount(value.mark)) return refuseContent(unknown);
  const kept = keptOf(value);
  const content = { incarnation: incarnation(value.incarnation), mark: stamp(value.mark), kept };
  // Version 0.1.0 (`7da2199`) wrote neither field.
  if (value.owner === undefined && value.checksum === undefined) return content;
  if (value.checksum !== checksumOf(content, value.owner)) {
    return refuseContent('a corrupt file (checksum mismatch)');
  }
  if (value.owner === owner) return content;
  throw new ConfigError(
    `Cannot create peer: the state file belongs to ${value.owner}, but this is ${owner}. ` +
      'Give each peer its own file. If you renamed the peer or the mesh, delete the file',
    { field: 'stateFile' },
  );
}

function keptOf({ kept, keptChecksum }: Record<string, unknown>): AgreementState | undefined {
  // Treat the file as written by an earlier release only if both fields are missing. If only one is
  // missing, the file is corrupt.
  if (kept === undefined && keptChecksum === undefined) return undefined;
  if (typeof kept === 'string' && keptChecksum === hashOf(kept))
    return JSON.parse(kept) ?? undefined;
  return refuseContent('a corrupt file (checksum mismatch)');
}

/** Hashes the values as JSON, because a different codec version may encode them differently. */
function checksumOf({ incarnation, mark }: Content, owner: unknown): string {
  return hashOf(JSON.stringify([incarnation, mark, owner]));
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('base64');
}

function refuseContent(received: string): never {
  throw new ConfigError(
    `Cannot create peer: stateFile points to ${received}. If the path is correct, you can ` +
      'delete the file. Fencing tokens will then depend on the system clocks, so first make ' +
      'sure that the clock on every host is accurate',
    { field: 'stateFile' },
  );
}
