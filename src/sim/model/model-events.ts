/** The events of the model. They are sent in order, before the outputs of a step take effect. */

import type { ReadRecord, WriteRecord } from '../../protocol/model/input.ts';
import type { Message } from '../../protocol/model/message.ts';
import type { Failed, Granted, Lost, Output, Unlink } from '../../protocol/model/output.ts';
import type { SeenStep } from '../world/world.ts';
import type { Claim, CoreView, LinkView } from './core-view.ts';
import type { KeptEntry, VoteBefore } from './kept-entry.ts';
import type { KnownState } from './mesh-facts.ts';

type Listeners<About extends readonly unknown[]> = ((...about: About) => void)[];

export abstract class ModelEvents {
  /** A core has begun. */
  readonly begun: Listeners<[core: CoreView]> = [];
  /** A core is no more: its process has ended, or another core has taken its place. */
  readonly gone: Listeners<[core: CoreView]> = [];
  /** A claim is asked for; so many on its names had ended before. */
  readonly asked: Listeners<[claim: Claim]> = [];
  readonly granted: Listeners<[claim: Claim, output: Granted]> = [];
  readonly failed: Listeners<[claim: Claim, output: Failed]> = [];
  readonly lost: Listeners<[claim: Claim, output: Lost]> = [];
  /** What an application holds exclusively is shared from now on. */
  readonly shared: Listeners<[claim: Claim]> = [];
  /** An application is done with a claim, whether it waited or was held. */
  readonly released: Listeners<[claim: Claim]> = [];
  /** An application reads or writes a record. */
  readonly recording: Listeners<[core: CoreView, call: ReadRecord | WriteRecord]> = [];
  /** An answer about a claim that waits for none. */
  readonly unasked: Listeners<[core: CoreView, output: Granted | Failed | Lost]> = [];
  /** A core is about to adopt this newer state (rule 12.2). */
  readonly adopting: Listeners<[core: CoreView, state: KnownState]> = [];
  /** A core that is in recovery or in joint may act on what it knows now. Several in each step. */
  readonly considering: Listeners<[core: CoreView]> = [];
  /** What a `save` asked for is durable (rule 16.9). */
  readonly saved: Listeners<[core: CoreView, number: number]> = [];
  readonly linked: Listeners<[core: CoreView, link: LinkView]> = [];
  /** A core has given up a link. */
  readonly unlinked: Listeners<[core: CoreView, output: Unlink]> = [];
  /** A frame was taken in that is not the next of its link. */
  readonly skipped: Listeners<[core: CoreView, link: LinkView, sequence: number]> = [];
  /** A message was taken in. */
  readonly received: Listeners<[core: CoreView, link: LinkView, message: Message]> = [];
  /** A message leaves. What a core says to itself is not seen. */
  readonly sent: Listeners<[core: CoreView, link: LinkView, message: Message]> = [];
  /** A vote leaves, and is in its entry; before it was another, or generation 0. */
  readonly voted: Listeners<[core: CoreView, entry: KeptEntry, before: VoteBefore]> = [];
  /** A session with entries has expired at this voter. */
  readonly expired: Listeners<[core: CoreView]> = [];
  /** A frame without messages leaves. */
  readonly keptAlive: Listeners<[core: CoreView, link: LinkView]> = [];
  /** A core tells something else. */
  readonly emitted: Listeners<[core: CoreView, output: Output]> = [];
  readonly stepped: Listeners<[core: CoreView, seen: SeenStep]> = [];
  /** A turn is over. */
  readonly turned: Listeners<[]> = [];
  /** The scenario says that all faults and claims have ended. */
  readonly rested: Listeners<[]> = [];
}
