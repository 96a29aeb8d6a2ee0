/**
 * The floor of a vote is at least the token of each ended round on its names, and of each committed
 * round ahead of it (rules 4.2, 4.6, 4.7).
 */

import { type PeerId, partsOf } from '../../protocol/model/ids.ts';
import type { CoreView } from '../model/core-view.ts';
import type { KeptEntry } from '../model/kept-entry.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeCore, describeNames } from './wording.ts';

export class Floors extends Checker {
  /** The peers whose link was full, until a flush finds no message for them (rule 3.6). */
  readonly #backlogs = new WeakMap<CoreView, readonly PeerId[]>();

  watch(model: MeshModel): void {
    model.voted.push((core, entry) => this.#check(core, entry));
    model.stepped.push((core, { step: { input, outputs } }) => {
      if (input.type !== 'flush') return;
      const draining = (this.#backlogs.get(core) ?? []).filter((peer) => {
        return outputs.some((output) => output.type === 'frame' && output.to === peer);
      });
      this.#backlogs.set(core, draining.concat(input.full ?? []));
    });
  }

  #check(core: CoreView, entry: KeptEntry): void {
    // A slow machine or a full link sends a vote long after the voter has decided it.
    if (core.wasSlow) return;
    if (this.#backlogs.get(core)?.some((peer) => peer === partsOf(entry.id).peer)) return;
    // A holder already has its token, so the floor does not matter (rule 4.10).
    if (entry.committedAt !== null) return;
    const { entries, time } = core;
    const ended = entries.ended.floorOf(entry.resources, time.now);
    if (entry.floor < ended) this.#object(core, entry, `but token ${ended} has ended`);
    for (const other of entries.aheadOf(entry, time.now)) {
      if (other.committedAt === null || other.committedAt >= time.now) continue;
      const token = other.token.before(time.now);
      if (entry.floor >= token) continue;
      this.#object(core, entry, `after ${other.id}, which is held with ${token}`);
    }
  }

  #object(core: CoreView, { id, floor, resources }: KeptEntry, why: string): void {
    const names = describeNames(resources);
    this.violate(`${describeCore(core)} votes for ${id} on ${names} with floor ${floor}, ${why}`);
  }
}
