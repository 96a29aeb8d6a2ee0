/** Knows for which due times a missing record proves that the run has not started (rule 15.29). */

import type { BootstrappedMesh } from '../../../protocol/discovery/report.ts';
import type { PeerContext } from '../../driver/peer-context.ts';
import { listedName } from '../records/record-names.ts';
import { graceMs } from './next-step.ts';
import { ShutdownNote } from './shutdown-note.ts';
import type { NoteContent } from './shutdown-note-format.ts';

export class RunHistory {
  /** `null` unless the peer is in single-host mode. */
  readonly note: ShutdownNote | null;
  readonly #context: PeerContext;
  readonly #startedAt: number;
  /**
   * When the mesh formed. Fixed voters never know: if a quorum of them restarts, they continue with
   * the outdated records of the others, and a peer that starts later cannot tell.
   */
  #formedAt = Infinity;

  constructor(context: PeerContext) {
    const { options, runtime } = context;
    const directory = options.discovery && runtime.runDirectory;
    this.note = directory ? new ShutdownNote(context, directory) : null;
    this.#context = context;
    this.#startedAt = runtime.wall();
  }

  /** @param mesh `null` if the peer has resigned */
  onMesh(mesh: BootstrappedMesh | null): void {
    this.#formedAt = mesh?.foundedAt ?? Infinity;
    if (mesh !== null) this.note?.onMesh(mesh);
  }

  /** Returns whether the voters would have a record of this run if it had started. */
  covers(job: string, due: number): boolean {
    const note = this.note?.content ?? null;
    const started = note?.jobs.get(listedName(job))?.started ?? -Infinity;
    return due > Math.max(this.#completeSince(note), started);
  }

  /** Returns whether a cold start may have erased the history of this due time. */
  mayHaveForgotten(due: number): boolean {
    const { discovery, isAlone } = this.#context.options;
    // Later due times are unknown too, until the application has started up and scheduled its jobs.
    if (discovery === null) return !isAlone && due < this.#startedAt + graceMs;
    return due <= (this.note?.content?.since ?? this.#formedAt + graceMs);
  }

  /** Passes the history on to the next mesh, if this peer is one of the last voters on its host. */
  writeNote(): Promise<void> | undefined {
    if (this.#formedAt === Infinity || this.#context.lifecycle.failure !== undefined) return;
    return this.note?.write((inherited) => this.#completeSince(inherited));
  }

  #completeSince(note: NoteContent | null): number {
    return note?.since ?? this.#formedAt;
  }
}
